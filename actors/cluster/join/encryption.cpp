#include "actors/cluster/join/registrar.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/store/interface/stores.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include <caf/actor_cast.hpp>
#include <spdlog/spdlog.h>

// Encryption of the store: which types, with which key, and the values that are still as they were.
namespace troupe::actors::join {

namespace {

namespace cluster = policies::cluster;
namespace json = api::json;
namespace mvcc = store::mvcc;

/// Values that are written anew in one step. A value has at most 1.5 MiB.
constexpr std::int64_t step_max = 50;

json::object describe(const cluster::shard_map& map) {
  json::array types;
  if (map.encrypted)
    for (auto& each : map.encrypted->types)
      types.push_back(json::value(each));
  auto key = map.encrypted ? map.encrypted->key : std::string();
  return {{"enabled", !key.empty()}, {"key", key}, {"types", std::move(types)}, {"ended", !map.encrypted}};
}

/// Control-plane nodes whose programs could not read what the others write.
std::string unable(const registry& all, const cluster::encryption& wanted) {
  std::string out;
  for (auto& n : all.nodes)
    if (!n.value.removed && n.value.control_plane && (!n.value.encryption || (wanted.needs_keyring && !n.value.keys)))
      out += (out.empty() ? "" : ", ") + n.value.name;
  return out;
}

/// One step through the values of a type.
struct step {
  json::value next; ///< null: that was the last one
  std::int64_t seen = 0, stale = 0, written = 0;
  std::size_t open = 1;
  std::string error;
};

} // namespace

void registrar_state::ask_encryption(const job_ptr& j) {
  auto& q = j->what;
  if (!config.cipher) return j->done(refusal(api::service_unavailable("the store has no encryption keys")));
  const auto o = policies::documents::read_object(q.body);
  if (q.method == "GET" && q.path == "store/encryption") return change_encryption(j, {});
  if (q.method != "POST") return j->done(refusal(api::bad_request("this endpoint requires a POST with a JSON object")));
  if (!o) return j->done(refusal(api::bad_request("the body must be a JSON object: " + o.error())));
  if (q.path == "store/encryption/step") return renew_values(j, *o);
  if (q.path != "store/encryption") return j->done(refusal(api::unknown_resource()));
  auto wanted = std::string(api::string_at(*o, {"do"}));
  if (wanted == "disable") return change_encryption(j, cluster::with_plain_values);
  if (wanted == "end") return change_encryption(j, cluster::without_encryption);
  if (wanted != "enable" && wanted != "rotate")
    return j->done(refusal(api::bad_request("\"do\" must be enable, rotate, disable or end")));
  std::set<std::string> types;
  if (auto* names = api::array_at(*o, {"types"}))
    for (auto& each : *names) {
      auto said = each.is_string() ? std::string(each.get_string()) : std::string();
      auto type = stored_type(*env->types(), said);
      if (type.empty()) return j->done(refusal(api::bad_request("there is no stored resource type \"" + said + "\"")));
      types.insert(type);
    }
  change_encryption(j, [=, this, fresh = config.cipher->new_key_id(env->random()())](cluster::shard_map map) {
    auto now = map.encrypted.value_or(cluster::encryption{});
    // What is encrypted already stays so until somebody disables it.
    now.types.insert(types.begin(), types.end());
    if (now.types.empty()) now.types.insert("secrets");
    auto key = wanted == "rotate" || now.key.empty() ? fresh : now.key;
    return cluster::with_encryption(std::move(map), key, std::move(now.types), config.cipher->is_independent(key));
  });
}

void registrar_state::change_encryption(const job_ptr& j,
                                        std::function<cluster::shard_map(cluster::shard_map)> change) {
  start_with_map(j, [this, change = std::move(change)](const job_ptr& same, const registry& all,
                                                       const shards::stored_map& stored) {
    const auto next = change ? change(stored.map) : stored.map;
    const auto finish = [same, text = json::serialize(describe(next))] { same->done({200, text}); };
    if (next == stored.map) return finish();
    if (const auto outdated = next.encrypted ? unable(all, *next.encrypted) : ""; !outdated.empty())
      return same->done(refusal(api::bad_request(
          "these control-plane nodes run a version without encryption support; upgrade them first: " + outdated)));
    const auto rollout = policies::joining::rollout_of(all.records());
    const auto* last_step = policies::joining::find_step(rollout.version.step);
    if (last_step && last_step->key == policies::joining::key_kind::encryption && !rollout.pending.empty())
      return same->done(refusal(api::bad_request(
          "not all API servers have the newest encryption secret; finish with 'troupe rotate encryption-key'")));
    if (next.encrypted)
      for (const auto& type : next.encrypted->types)
        if (const auto usable = shards::check_encryption_key(config.cipher, &next, type); !usable)
          return same->done(refusal(api::internal_error(usable.error())));
    commit(same, shards::map_update(next, stored.revision), finish);
  });
}

void registrar_state::renew_values(const job_ptr& j, const json::object& body) {
  auto type = stored_type(*env->types(), api::string_at(body, {"type"}));
  auto after = std::string(api::string_at(body, {"after"}));
  const bool write = api::bool_at(body, {"write"});
  if (type.empty() || !shards) return j->done(refusal(api::bad_request("\"type\" must be a stored resource type")));
  self->request(shards, config.timeout, read_atom::value)
      .then(
          [=, this](const shared<cluster::shard_map>& map, mvcc::revision) {
            auto role = shards::store_role(cluster::shard_of(*map, type));
            self->request(directory, config.timeout, lookup_atom::value, role)
                .then(
                    [=, this](const caf::strong_actor_ptr& player) {
                      if (!player)
                        return j->done(refusal(api::service_unavailable("the store of " + type + " is not ready")));
                      renew_some(j, {map, type, after, write, caf::actor_cast<store::store_actor>(player)});
                    },
                    [=](caf::error& e) { j->done(refusal(e)); });
          },
          [=](caf::error& e) { j->done(refusal(e)); });
}

void registrar_state::renew_some(const job_ptr& j, const renewal_step& what) {
  auto dot = what.type.find('.');
  auto prefix = api::storage_prefix({dot == what.type.npos ? "" : what.type.substr(dot + 1), what.type.substr(0, dot)});
  mvcc::range_request range;
  range.keys = mvcc::key_range::prefix(prefix);
  if (!what.after.empty()) range.keys.key = std::max(prefix, what.after + '\0');
  range.limit = step_max;
  range.skip_count = true;
  range.bytes_max = 8 << 20;
  self->request(what.in, config.timeout, list_atom::value, share(std::move(range)))
      .then(
          [=, this](const shared<mvcc::range_response>& found) {
            auto s = std::make_shared<step>();
            s->seen = static_cast<std::int64_t>(found->kvs.size());
            if (found->more && !found->kvs.empty()) s->next = json::value(found->kvs.back()->key);
            auto end = [=] {
              if (--s->open > 0) return;
              if (!s->error.empty()) return j->done(refusal(api::internal_error(s->error)));
              j->done({200, json::serialize(json::object{
                                {"next", s->next}, {"seen", s->seen}, {"stale", s->stale}, {"written", s->written}})});
            };
            for (auto& kv : found->kvs) {
              auto fresh = shards::renewed(config.cipher, *what.map, what.type, *kv);
              if (!fresh) s->error = fresh.error();
              if (!fresh || !*fresh) continue;
              ++s->stale;
              if (!what.write) continue;
              ++s->open;
              mvcc::txn_request txn;
              txn.compares.push_back({{kv->key, {}},
                                      mvcc::compare_target::mod_revision,
                                      mvcc::compare_operator::equal,
                                      kv->mod_revision,
                                      {}});
              mvcc::put_request put;
              put.key = kv->key;
              put.value = *fresh;
              put.ignore_lease = true;
              txn.success.emplace_back(std::move(put));
              // Who loses was written by somebody else meanwhile, or is looked at again by the next pass.
              self->request(what.in, config.timeout, write_atom::value, share(std::move(txn)))
                  .then(
                      [=](const shared<mvcc::txn_response>& done) {
                        s->written += done->succeeded ? 1 : 0;
                        end();
                      },
                      [=](caf::error& e) {
                        spdlog::warn("registrar: value_not_rewritten key={} error=\"{}\"", kv->key, text_of(e));
                        end();
                      });
            }
            end();
          },
          [=](caf::error& e) { j->done(refusal(e)); });
}

} // namespace troupe::actors::join
