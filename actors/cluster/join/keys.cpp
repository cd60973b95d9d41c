#include "actors/backup/interface/schedule_client.hpp"
#include "actors/cluster/join/services.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include "policies/framework/health/problems/node_keys_outdated.hpp"
#include "policies/framework/health/problems/node_must_rejoin.hpp"
#include <algorithm>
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

bool is_canceled(const registrar_config& config, const registry& all) {
  return config.rotation_canceled && config.key_version == joining::rollout_of(all.records()).version;
}

answer key_report(const registrar_config& config, const registry& all) {
  const auto rollout = joining::rollout_of(all.records());
  api::json::array pending, behind, revoked;
  for (const auto& node : all.nodes)
    if (joining::is_behind(node.value))
      (joining::is_revoked(node.value) ? revoked : behind).emplace_back(node.value.name);
  for (const auto& node : rollout.pending)
    pending.emplace_back(node.name);
  return json_response({{"version", rollout.version.number},
                        {"step", rollout.version.step},
                        {"pending", std::move(pending)},
                        {"behind", std::move(behind)},
                        {"revoked", std::move(revoked)},
                        {"canceled", is_canceled(config, all)},
                        {"authority", config.trusted_authorities},
                        {"encryptionDependsOnCA", encryption_depends_on_ca(config, all)}});
}

api::result<std::vector<node_record>> cancellation(const registrar_context& context, const registry& all) {
  if (is_canceled(context.config, all)) return std::vector<node_record>{};
  auto own = joining::begin_cancellation(all.records(), context.config.node_id, context.now());
  if (!own) return api::failure(own.error());
  if (*own == all.node(own->id)->value) return std::vector<node_record>{};
  // Only the current keys show whether they already undo the rotation.
  if (const auto& keys = own->keys; keys && keys->creates && keys->running != context.config.key_version)
    return api::failure(api::service_unavailable("this node has not loaded the current keys yet"));
  return std::vector{*own};
}

/// Returns the records that a request changes.
api::result<std::vector<node_record>> instructions(const registrar_context& context, const api::json::object& request,
                                                   const registry& all, std::set<std::uint64_t> offline) {
  // A rotation that skips a node locks it out.
  if (!all.unreadable.empty()) return api::failure(api::internal_error(all.unreadable));
  const auto nodes = all.records();
  const auto name = api::string_at(request, {"step"});
  const auto current = joining::rollout_of(nodes).version.number;
  const bool revoke = api::bool_at(request, {"revoke"}), canceled = is_canceled(context.config, all);
  if (name.empty())
    return joining::next_updates(nodes, {context.reachable_nodes(), std::move(offline), revoke, canceled});
  if (const auto problem = context.env->clock_problem(); !problem.empty())
    return api::failure(api::service_unavailable("cannot create keys: " + problem));
  if (name == "cancel") return cancellation(context, all);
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
  // A client that does not know of the cancellation would report that the key was replaced.
  if (canceled && step->action == joining::key_action::drop) {
    if (api::bool_at(request, {"canceled"})) return std::vector{*creator};
    return api::failure(api::bad_request("the rotation was canceled; finish that with 'troupe rotate cancel'"));
  }
  auto changed = revoke && step->name == "drop-ca" ? joining::revoke_deferred(nodes) : std::vector<node_record>{};
  changed.push_back(*creator);
  return joining::check_store_members(nodes, context.reachable_nodes()).map([&] { return changed; });
}

bool switches_ca(const node_record& node) {
  return node.keys && node.keys->creates && node.keys->wanted.step == "use-ca";
}

void report_outdated_keys(const health::reporter& problems, const node_record& node) {
  const auto subject = "nodes/" + node.name;
  if (joining::is_revoked(node))
    problems.raise(health::node_must_rejoin, subject,
                   "the CA was revoked while the node was offline, so it must join again");
  else if (joining::is_behind(node))
    problems.raise(health::node_keys_outdated, subject, "the node was offline during a key rotation");
  else
    problems.clear(health::node_keys_outdated, subject);
}

} // namespace

void key_service::records_changed(const node_list& records, const dependencies& needs) {
  const health::reporter problems(context_.core.self());
  for (const auto& node : records) {
    if (node.id == context_.config.node_id || (node.removed && !unlinked_since_.contains(node.id))) continue;
    report_outdated_keys(problems, node);
    if (node.removed) {
      unlinked_since_.erase(node.id);
      needs.forget(roles::presence(node.id));
    } else if (unlinked_since_.emplace(node.id, context_.steady_now()).second) {
      needs.watch(roles::presence(node.id), [this, id = node.id](const caf::actor& linked) {
        unlinked_since_[id] = linked ? caf::actor_clock::time_point::max() : context_.steady_now();
      });
    }
  }
}

std::set<std::uint64_t> key_service::offline_nodes() const {
  // This covers a restart of the node, and the new links after a CA is dropped.
  constexpr std::chrono::seconds reconnect_time{5};
  std::set<std::uint64_t> out;
  for (const auto& [id, since] : unlinked_since_)
    if (since <= context_.steady_now() - reconnect_time) out.insert(id);
  return out;
}

task<answer> key_service::take_backup() const {
  if (!context_.config.takes_backups)
    reject(api::bad_request("scheduled backups are disabled on this node by --backup-interval"));
  const auto schedule = co_await context_.directory_client().find(roles::backup_schedule);
  const backup::schedule_client backups(context_.core, schedule, backup::requested_backup_timeout);
  const auto result = co_await backups.take().or_error();
  if (!result) reject(api::service_unavailable("the backup did not finish: " + text_of(result.error())));
  const api::json::object report{{"location", std::get<0>(*result)}, {"error", std::get<1>(*result)}};
  co_return json_response(report);
}

task<answer> key_service::show() const {
  registry_session session(context_);
  const auto all = co_await session.read();
  co_return key_report(context_.config, all);
}

task<answer> key_service::rotate(const question& request) const {
  const auto body = posted_object(request);
  registry_session session(context_);
  bool committed = false;
  while (!committed) {
    const auto all = co_await session.read();
    const auto changed = or_reject(instructions(context_, body, all, offline_nodes()));
    if (changed.empty()) co_return key_report(context_.config, all);
    store::mvcc::txn_request txn;
    require_unchanged_nodes(txn, all);
    for (const auto& node : changed) {
      spdlog::info("registrar: key_update_requested name={} deferred={}", node.name, joining::is_behind(node));
      replace_node(txn, node, all.node(node.id)->revision);
    }
    // A token's CA hash is public, so its holder could replace that part and would receive the new keys.
    if (std::ranges::any_of(changed, switches_ca)) {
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
