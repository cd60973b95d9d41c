#include "actors/cluster/interface/placement.hpp"
#include "actors/cluster/join/handover.hpp"
#include "actors/cluster/join/manifest_handover.hpp"
#include "actors/cluster/join/services.hpp"
#include "actors/cluster/settings/records.hpp"
#include "policies/cluster/join/component_move.hpp"
#include "policies/cluster/join/placement_change.hpp"
#include <spdlog/spdlog.h>

// Lists and changes the placement of components.
namespace troupe::actors::join {

namespace {

namespace joining = policies::joining;
using policies::cluster::component;
using policies::cluster::node_record;

/// The directory knows a linked host at once, so this bounds only the wait for an unreachable one.
constexpr auto survey_timeout = std::chrono::seconds(1);

/// Adds a host's report to `view`. A host without a report is shown as unreachable.
task<> survey_host(const registrar_context& context, const node_record& node, joining::placement_view& view) {
  const directory::client lookup(context.core, context.directory, survey_timeout);
  try {
    if (!node.placed) {
      // An older release has no placement actor.
      const auto presence = co_await lookup.find(roles::presence(node.id));
      if (presence) view.reports.try_emplace(node.id);
      co_return;
    }
    const auto host = co_await lookup.find(roles::placement_of(node.id));
    const actors::cluster::placement_client placement(context.core, host, survey_timeout);
    const auto status = co_await placement.status();
    view.reports[node.id] = {std::get<0>(status), policies::cluster::known_components(std::get<1>(status))};
  } catch (const request_error&) {
    co_return;
  }
}

task<> survey_leader(const registrar_context& context, policies::cluster::component_info info, const node_list& nodes,
                     api::json::object& leaders) {
  const auto name = policies::cluster::info_of(policies::cluster::lease_owner(info.id, nodes)).lease;
  const apiserver::client client(context.core, context.api_server, survey_timeout, apiserver::admin());
  const auto lease = co_await client.leases().get("kube-system", name).or_error();
  if (!lease || !(*lease)->ok() || !(*lease)->object) co_return;
  const auto holder = api::string_at((*lease)->object->body(), {"spec", "holderIdentity"});
  if (!holder.empty()) leaders[info.name] = holder;
}

task<> survey_pods(const registrar_context& context, const std::string& node, joining::placement_view& view) {
  if (!context.api_server)
    reject(api::service_unavailable(fmt::format("cannot list the pods of {}: the API server is not ready", node)));
  auto call = *apiserver::list(apiserver::admin(), {"", "v1", "pods"});
  call.query["fieldSelector"] = "spec.nodeName=" + node;
  const auto pods = co_await context.api_client().execute(share(std::move(call))).or_error();
  if (const auto checked = apiserver::check_response(pods); !checked)
    reject(api::service_unavailable(fmt::format("cannot list the pods of {}: {}", node, checked.error())));
  for (const auto& pod : (*pods)->items)
    view.pods.push_back(pod.pointer());
}

/// Collects the reports and pods on which a change depends.
task<joining::placement_view> survey_for(const registrar_context& context, const joining::placement_change& change,
                                         const registry& all) {
  joining::placement_view view;
  std::vector<task<>> surveys;
  const bool needs_successor = change.remove.has_any(policies::cluster::trusted_components);
  for (const auto& [node, revision] : all.nodes) {
    if (node.removed) continue;
    const bool is_target = node.name == change.node;
    if (is_target ? !change.add.empty() : needs_successor && node.control_plane)
      surveys.push_back(survey_host(context, node, view));
    if (is_target && node.worker && change.remove.has(component::kubelet))
      surveys.push_back(survey_pods(context, node.name, view));
  }
  co_await when_all(std::move(surveys));
  co_return view;
}

/// Returns a transaction that updates the unfinished moves. It has no operation if the change does not affect them.
store::mvcc::txn_request placement_transaction(const registry& all, const joining::placement_change& change) {
  store::mvcc::txn_request txn;
  require_unchanged_nodes(txn, all); // Two concurrent changes could each remove what the other relies on.
  auto moves = joining::record_moves(all.component_moves.value, change, all.records());
  if (moves == all.component_moves.value) return txn;
  const std::string key(joining::component_moves_key);
  if (moves.empty())
    join::erase(txn, key, all.component_moves.revision);
  else
    join::replace(txn, key, all.component_moves.revision, std::move(moves));
  return txn;
}

} // namespace

task<answer> component_service::list() const {
  registry_session session(context_);
  const auto all = co_await session.read();
  joining::placement_view view{all.records()};
  api::json::object leaders;
  std::vector<task<>> surveys;
  for (const auto& node : view.nodes)
    if (!node.removed) surveys.push_back(survey_host(context_, node, view));
  for (const auto& row : policies::cluster::component_table())
    if (context_.api_server && !row.lease.empty()) surveys.push_back(survey_leader(context_, row, view.nodes, leaders));
  co_await when_all(std::move(surveys));
  auto body = joining::describe_placement(view, leaders);
  body["moves"] = joining::unfinished_moves(all.component_moves.value, view.nodes);
  co_return json_response(body);
}

/// Returns a warning for the user, or an empty string.
static task<std::string> require_moved_manifests(const registrar_context& context, const registry& all,
                                                 std::uint64_t node) {
  auto moved = co_await hand_over_manifests(context, all, node);
  co_return or_bad_request(std::move(moved));
}

task<answer> component_service::change(const question& request) const {
  const auto wanted = or_bad_request(joining::decode_placement_change(request.body));
  registry_session session(context_);
  store_handover handover(context_, session);
  joining::placement_view view;
  node_record planned;
  std::string warning;
  bool releases_store = false;
  for (;;) {
    const auto all = co_await session.read();
    const auto* leaving = releases_store ? all.node(planned.id) : nullptr;
    if (leaving && leaving->value.has(component::store)) {
      const bool released = co_await handover.release(*leaving, all, /*stays=*/true);
      if (!released) continue;
    }
    if (!releases_store) view = co_await survey_for(context_, wanted, all);
    view.nodes = all.records();
    planned = or_reject(joining::plan_change(wanted, view));
    or_reject(all.check_release(planned));
    const auto* current = all.node(planned.id);
    auto txn = placement_transaction(all, wanted);
    if (planned == current->value) {
      if (txn.success.empty()) break;
      const bool recorded = co_await session.commit(std::move(txn));
      if (recorded) break;
      continue;
    }
    co_await actors::cluster::require_settings_support(context_, planned.name, wanted.add);
    if (!releases_store) {
      const auto removed = current->value.components() - planned.components();
      co_await actors::cluster::require_no_lost_settings(context_, planned.id, removed);
      if (removed.has(component::apiserver)) warning = co_await require_moved_manifests(context_, all, planned.id);
    }
    if (!releases_store && current->value.has(component::store) != planned.has(component::store)) {
      releases_store = !planned.has(component::store);
      if (releases_store) continue;
      const bool ready = co_await handover.await_former_member(current->value);
      if (!ready) continue;
    }
    const bool restarts = current->value.has(component::apiserver) != planned.has(component::apiserver) ||
                          current->value.has(component::kubelet) != planned.has(component::kubelet);
    if (restarts && current->value.has(component::store) && !releases_store) {
      const bool is_covered = co_await handover.await_replicas(planned.id, all, store_handover::absence::restart);
      if (!is_covered) continue;
    }
    replace_node(txn, planned, current->revision);
    const bool committed = co_await session.commit(std::move(txn));
    if (!committed) continue;
    spdlog::info("registrar: placement_changed name={} components={}", planned.name,
                 policies::cluster::to_text(planned.components()));
    break;
  }

  if (wanted.remove.has(component::kubelet)) {
    // The delay lets all registrars see the record first. Otherwise they would remove the host with its Node.
    co_await wait_for(context_.core, context_.config.removal_delay);
    const auto deleted = co_await delete_node_objects(context_, planned.name);
    if (!deleted)
      reject(api::service_unavailable(
          fmt::format("kubelet was removed from {}, but its Node could not be deleted ({}); try again", planned.name,
                      deleted.error())));
  }
  api::json::object body{{"node", planned.name},
                         {"components", joining::component_names(planned.components())},
                         {"generation", planned.placed ? planned.placed->generation : 0}};
  if (!warning.empty()) body["warning"] = warning;
  co_return json_response(body);
}

} // namespace troupe::actors::join
