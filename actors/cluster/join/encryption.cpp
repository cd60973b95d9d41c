#include "actors/cluster/join/services.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/store/interface/stores.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include "policies/framework/settings_objects.hpp"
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

void require_cipher(const registrar_config& config) {
  if (!config.cipher) reject(api::service_unavailable("the store has no encryption keys"));
}

/// Validates a request without the store, and returns the function that applies it to the current map.
std::function<cluster::shard_map(cluster::shard_map)> parse_encryption_change(const registrar_context& context,
                                                                              const question& request) {
  const auto body = posted_object(request);
  if (request.path != "store/encryption") reject(api::unknown_resource());
  const std::string action(api::string_at(body, {"do"}));
  if (action == "disable") return cluster::with_plain_values;
  if (action == "end") return cluster::without_encryption;
  if (action != "enable" && action != "rotate")
    reject(api::bad_request("\"do\" must be enable, rotate, disable or end"));
  std::set<std::string> types;
  if (const auto* names = api::array_at(body, {"types"}))
    for (const auto& each : *names) {
      const auto name = each.is_string() ? std::string(each.get_string()) : std::string();
      const auto type = stored_type(*context.env->types(), name);
      if (type.empty()) reject(api::bad_request(fmt::format("there is no stored resource type \"{}\"", name)));
      types.insert(type);
    }
  const auto new_key = context.config.cipher->new_key_id(context.env->random()());
  return [=, cipher = context.config.cipher](cluster::shard_map map) {
    auto current = map.encrypted.value_or(cluster::encryption{});
    // A type stays encrypted until encryption is disabled.
    current.types.insert(types.begin(), types.end());
    if (current.types.empty()) current.types.insert("secrets");
    const auto key = action == "rotate" || current.key.empty() ? new_key : current.key;
    return cluster::with_encryption(std::move(map), key, std::move(current.types), cipher->is_independent(key));
  };
}

/// Rejects settings under which an API server could not read or write values.
void check_usable(const cluster::shard_map& next, const registry& all, const shards::cipher_ptr& cipher) {
  if (const auto outdated = next.encrypted ? unable(all, *next.encrypted) : ""; !outdated.empty())
    reject(api::bad_request("these control-plane nodes run a version without encryption support; upgrade them first: " +
                            outdated));
  const auto rollout = policies::joining::rollout_of(all.records());
  const auto* last_step = policies::joining::find_step(rollout.version.step);
  if (last_step && last_step->key == policies::joining::key_kind::encryption && !rollout.pending.empty())
    reject(api::bad_request(
        "not all API servers have the newest encryption secret; finish with 'troupe rotate encryption-key'"));
  if (next.encrypted)
    for (const auto& type : next.encrypted->types)
      if (const auto usable = shards::check_encryption_key(cipher, &next, type); !usable)
        reject(api::internal_error(usable.error().message()));
}

mvcc::range_request step_range(const std::string& type, const std::string& after) {
  const auto dot = type.find('.');
  const auto first = api::storage_prefix({dot == std::string::npos ? "" : type.substr(dot + 1), type.substr(0, dot)});
  mvcc::range_request range;
  range.keys = mvcc::key_range::prefix(first);
  if (!after.empty()) range.keys.key = std::max(first, after + '\0');
  range.limit = step_max;
  range.skip_count = true;
  range.bytes_max = 2 << 20;
  return range;
}

/// If this fails, another client has written the value, or the next pass finds it again.
task<> rewrite_value(const store::client& shard, const mvcc::key_value& old, mvcc::bytes value, std::int64_t& written) {
  mvcc::txn_request txn;
  txn.compares.push_back(
      {{old.key, {}}, mvcc::compare_target::mod_revision, mvcc::compare_operator::equal, old.mod_revision, {}});
  mvcc::put_request put;
  put.key = old.key;
  put.value = std::move(value);
  put.ignore_lease = true;
  txn.success.emplace_back(std::move(put));
  const auto result = co_await shard.txn(std::move(txn)).or_error();
  if (!result) spdlog::warn("registrar: value_not_rewritten key={} error=\"{}\"", old.key, text_of(result.error()));
  if (result && (*result)->succeeded) ++written;
}

} // namespace

task<answer> encryption_service::show() const {
  require_cipher(context_.config);
  registry_session session(context_);
  co_await session.read(); // Unlike the next read, this one explains a lost quorum.
  const auto stored = co_await session.read_shard_map();
  co_return json_response(describe(stored.map));
}

task<answer> encryption_service::change(const question& request) const {
  require_cipher(context_.config);
  const auto apply = parse_encryption_change(context_, request);
  registry_session session(context_);
  for (;;) {
    const auto all = co_await session.read();
    const auto stored = co_await session.read_shard_map();
    const auto next = apply(stored.map);
    if (next == stored.map) co_return json_response(describe(next));
    check_usable(next, all, context_.config.cipher);
    const bool committed = co_await session.commit(shards::map_update(next, stored.revision));
    if (committed) co_return json_response(describe(next));
  }
}

/// Handles one page of a type's values. After the last page, "next" is null.
task<answer> encryption_service::rewrite_values(const question& request) const {
  require_cipher(context_.config);
  const auto body = posted_object(request);
  const auto type = stored_type(*context_.env->types(), api::string_at(body, {"type"}));
  const std::string after(api::string_at(body, {"after"}));
  const bool should_write = api::bool_at(body, {"write"});
  if (type.empty() || !context_.shard_manager) reject(api::bad_request("\"type\" must be a stored resource type"));
  const auto current = co_await context_.shards_client().current_map();
  const auto& map = *std::get<0>(current);
  const auto member = co_await context_.directory_client().find(roles::store_shard(cluster::shard_of(map, type)));
  if (!member) reject(api::service_unavailable("the store of " + type + " is not ready"));
  const store::client shard(context_.core, member, context_.config.timeout);
  const auto page = co_await shard.range(step_range(type, after));

  std::int64_t stale = 0, written = 0;
  std::string error;
  std::vector<task<>> writes;
  const auto renew = [&](const store::client& owner, const mvcc::range_response& found) {
    for (const auto& kv : found.kvs) {
      const auto value = shards::renewed(context_.config.cipher, map, type, *kv);
      if (!value) error = value.error().message();
      if (!value || !*value) continue;
      ++stale;
      if (should_write) writes.push_back(rewrite_value(owner, *kv, *value, written));
    }
  };
  renew(shard, *page);
  // The cluster's settings are encrypted like Secrets.
  const auto main_shard = context_.store_client();
  shared<mvcc::range_response> settings_page;
  if (type == "secrets" && after.empty()) {
    mvcc::range_request range;
    range.keys = mvcc::key_range::prefix(policies::stored_settings::store_prefix);
    settings_page = co_await main_shard.range(std::move(range));
    renew(main_shard, *settings_page);
  }
  co_await when_all(std::move(writes));
  if (!error.empty()) reject(api::internal_error(error));
  json::object report{{"next", nullptr}, {"seen", page->kvs.size()}, {"stale", stale}, {"written", written}};
  if (page->more && !page->kvs.empty()) report["next"] = page->kvs.back()->key;
  co_return json_response(report);
}

} // namespace troupe::actors::join
