#include "actors/cluster/join/registrar.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include <spdlog/spdlog.h>

// The endpoint "keys", which shows and advances the rotation of the cluster's keys.
namespace troupe::actors::join {

namespace {

namespace joining = policies::joining;
using policies::cluster::node_record;

bool encryption_depends_on_ca(const registrar_config& config, const registry& all) {
  if (!config.cipher) return false;
  return !config.cipher->has_secrets() ||
         (!all.encryption_key.empty() && !config.cipher->is_independent(all.encryption_key));
}

answer key_report(const registrar_config& config, const registry& all) {
  const auto rollout = joining::rollout_of(all.records());
  api::json::array pending;
  for (const auto& node : rollout.pending)
    pending.emplace_back(node.name);
  return {200,
          api::json::serialize(api::json::object{{"version", rollout.version.number},
                                                 {"step", rollout.version.step},
                                                 {"pending", std::move(pending)},
                                                 {"authority", config.trusted_authorities},
                                                 {"encryptionDependsOnCA", encryption_depends_on_ca(config, all)}})};
}

/// Returns the records that a request changes.
api::result<std::vector<node_record>> instructions(const registrar_state& r, const api::json::object& request,
                                                   const registry& all) {
  // A rotation that skips a node locks it out.
  if (!all.unreadable.empty()) return api::failure(api::internal_error(all.unreadable));
  const auto nodes = all.records();
  const auto name = api::string_at(request, {"step"});
  const auto current = joining::rollout_of(nodes).version.number;
  if (name.empty()) return joining::next_restarts(nodes, r.reachable_nodes());
  const auto* step = joining::find_step(name);
  if (step == nullptr) return api::failure(api::bad_request(fmt::format("\"{}\" is not a rotation step", name)));
  // The request is a repetition, or another one was faster.
  if (api::int_at(request, {"after"}) != current) return std::vector<node_record>{};
  if (step->name == "add-ca" && encryption_depends_on_ca(r.config, all))
    return api::failure(
        api::bad_request("the encryption keys derive from the CA key; run 'troupe rotate encryption-key' first"));
  auto creator = joining::begin_step(nodes, r.config.node_id, *step, r.now());
  if (!creator) return api::failure(creator.error());
  if (r.config.key_version.number != current)
    return api::failure(api::service_unavailable("this node has not reported the version of its keys yet"));
  return joining::check_store_members(nodes, r.reachable_nodes()).map([&] { return std::vector{*creator}; });
}

} // namespace

void registrar_state::ask_keys(const job_ptr& j) {
  const decision report = [this](const job_ptr& same, const registry& all) { same->done(key_report(config, all)); };
  if (j->what.method == "GET") return start(j, report);
  const auto request = policies::documents::read_object(j->what.body);
  if (!request) return j->done(refusal(api::bad_request("the body must be a JSON object: " + request.error())));
  start(j, [this, report, request = *request](const job_ptr& same, const registry& all) {
    const auto changed = instructions(*this, request, all);
    if (!changed) return same->done(refusal(changed.error()));
    if (changed->empty()) return report(same, all);
    store::mvcc::txn_request txn;
    require_unchanged_nodes(txn, all);
    for (const auto& node : *changed) {
      spdlog::info("registrar: key_update_requested name={}", node.name);
      replace(txn, policies::cluster::node_record_key(node.id), all.node(node.id)->revision, encode(node));
    }
    // A token's CA hash is public, so its holder could replace that part and would receive the new keys.
    if (api::string_at(request, {"step"}) == "use-ca") {
      store::mvcc::delete_range_request tokens;
      tokens.keys = store::mvcc::key_range::prefix(std::string(joining::token_records_prefix));
      txn.success.emplace_back(std::move(tokens));
    }
    commit(same, std::move(txn), [this, same, report] { start(same, report); });
  });
}

} // namespace troupe::actors::join
