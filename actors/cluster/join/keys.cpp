#include "actors/cluster/join/services.hpp"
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
  return json_response({{"version", rollout.version.number},
                        {"step", rollout.version.step},
                        {"pending", std::move(pending)},
                        {"authority", config.trusted_authorities},
                        {"encryptionDependsOnCA", encryption_depends_on_ca(config, all)}});
}

/// Returns the records that a request changes.
api::result<std::vector<node_record>> instructions(const registrar_context& context, const api::json::object& request,
                                                   const registry& all) {
  // A rotation that skips a node locks it out.
  if (!all.unreadable.empty()) return api::failure(api::internal_error(all.unreadable));
  const auto nodes = all.records();
  const auto name = api::string_at(request, {"step"});
  const auto current = joining::rollout_of(nodes).version.number;
  if (name.empty()) return joining::next_restarts(nodes, context.reachable_nodes());
  const auto* step = joining::find_step(name);
  if (step == nullptr) return api::failure(api::bad_request(fmt::format("\"{}\" is not a rotation step", name)));
  // The request is a repetition, or another one was faster.
  if (api::int_at(request, {"after"}) != current) return std::vector<node_record>{};
  if (step->name == "add-ca" && encryption_depends_on_ca(context.config, all))
    return api::failure(
        api::bad_request("the encryption keys derive from the CA key; run 'troupe rotate encryption-key' first"));
  auto creator = joining::begin_step(nodes, context.config.node_id, *step, context.now());
  if (!creator) return api::failure(creator.error());
  if (context.config.key_version.number != current)
    return api::failure(api::service_unavailable("this node has not reported the version of its keys yet"));
  return joining::check_store_members(nodes, context.reachable_nodes()).map([&] { return std::vector{*creator}; });
}

} // namespace

task<answer> key_service::show() const {
  registry_session session(context_);
  const auto all = co_await session.read();
  co_return key_report(context_.config, all);
}

task<answer> key_service::rotate(const question& request) const {
  const auto body = posted_object(request);
  const bool switches_ca = api::string_at(body, {"step"}) == "use-ca";
  registry_session session(context_);
  bool committed = false;
  while (!committed) {
    const auto all = co_await session.read();
    const auto changed = or_reject(instructions(context_, body, all));
    if (changed.empty()) co_return key_report(context_.config, all);
    store::mvcc::txn_request txn;
    require_unchanged_nodes(txn, all);
    for (const auto& node : changed) {
      spdlog::info("registrar: key_update_requested name={}", node.name);
      replace_node(txn, node, all.node(node.id)->revision);
    }
    // A token's CA hash is public, so its holder could replace that part and would receive the new keys.
    if (switches_ca) {
      store::mvcc::delete_range_request tokens;
      tokens.keys = store::mvcc::key_range::prefix(std::string(joining::token_records_prefix));
      txn.success.emplace_back(std::move(tokens));
    }
    committed = co_await session.commit(std::move(txn));
  }
  const auto updated = co_await session.read();
  co_return key_report(context_.config, updated);
}

} // namespace troupe::actors::join
