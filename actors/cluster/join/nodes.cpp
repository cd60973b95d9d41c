#include "actors/cluster/join/handover.hpp"
#include "actors/cluster/join/services.hpp"
#include "actors/cluster/join/manifest_handover.hpp"
#include "actors/cluster/settings/records.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/cluster/join/admission.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "policies/cluster/join/tolerance.hpp"
#include "policies/framework/health/problems/host_flags_lost.hpp"
#include "policies/framework/health/problems/manifests_left_behind.hpp"
#include "policies/framework/health/problems/node_not_removed.hpp"
#include "policies/framework/peer_error.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

namespace {

namespace json = api::json;
using policies::cluster::node_record;

json::object describe(const node_record& n) {
  auto seconds = api::time_point(std::chrono::seconds(n.joined));
  json::array roles;
  if (n.control_plane) roles.emplace_back("control-plane");
  if (n.worker) roles.emplace_back("worker");
  return {{"id", n.id},
          {"name", n.name},
          {"roles", std::move(roles)},
          {"components", policies::joining::component_names(n.components())},
          {"address", n.address},
          {"linkPort", n.link_port},
          {"apiPort", n.api_port},
          {"podCIDR", n.pod_cidr},
          {"program", n.version},
          {"joined", api::format_time(seconds)}};
}

error_or<> check_deletion(const response_or_error<shared<apiserver::reply>>& response) {
  if (response && (*response)->code == 404) return {};
  return apiserver::check_response(response);
}

task<> delete_lease(const registrar_context& context, std::string name) {
  const auto response = co_await context.api_client().leases().remove("kube-node-lease", name).or_error();
  if (const auto deleted = check_deletion(response); !deleted)
    spdlog::warn("registrar: lease_left name={} error=\"{}\"", name, deleted.error());
}

/// Deletes the API objects of a removed node once its links are cut. Logs and returns the reason for a failure.
task<error_or<>> clean_up(const registrar_context& context, std::string name) {
  co_await wait_for(context.core, context.config.removal_delay);
  registry_session session(context);
  error_or<> deleted;
  try {
    const auto all = co_await session.read();
    // If another node has joined with that name, the objects belong to it.
    if (!all.member(name)) deleted = co_await delete_node_objects(context, name);
  } catch (const rejection& rejected) {
    deleted = failure(error_response(rejected.status).body);
  }
  if (!deleted) spdlog::warn("registrar: objects_left name={} error=\"{}\"", name, deleted.error());
  co_return deleted;
}

/// Returns an empty string if the cluster loses no flags with the node. A failure must not prevent the removal.
task<std::string> lost_flags_warning(const registrar_context& context, const node_record& node) {
  std::string cause;
  try {
    const auto records = co_await actors::cluster::read_settings_records(context);
    const auto lost = records.current.lost_flags(node.id, node.components());
    if (lost.empty()) co_return std::string();
    co_return fmt::format("the cluster loses flags that only {} had: {}; restart another host with them", node.name,
                          lost);
  } catch (const rejection& rejected) {
    cause = rejected.status.message;
  } catch (const request_error& error) {
    cause = text_of(error.cause());
  }
  co_return fmt::format("cannot check for flags that only {} had: {}", node.name, cause);
}

task<> clean_up_in_background(const registrar_context& context, std::string name) {
  std::ignore = co_await clean_up(context, name); // It logs a failure.
}

} // namespace

task<error_or<>> delete_node_objects(const registrar_context& context, std::string name) {
  if (!context.api_server) co_return failure("the API server is not available");
  start_task(delete_lease(context, name));
  const auto response = co_await context.api_client().nodes().remove("", name).or_error();
  co_return check_deletion(response);
}

task<answer> node_service::list() const {
  registry_session session(context_);
  const auto all = co_await session.read();
  json::object body;
  auto& items = body["items"].emplace_array();
  for (const auto& node : all.nodes) {
    if (node.value.removed) continue;
    auto item = describe(node.value);
    if (node.value.leaving != 0) item["leaving"] = true;
    items.push_back(std::move(item));
  }
  co_return json_response(body);
}

task<answer> node_service::remove(std::string name, registry_session session) {
  store_handover handover(context_, session);
  bool removes_self = false, is_checked = false;
  std::string warning, flags_warning;
  json::object body{{"name", name}, {"removed", true}};
  try {
    for (;;) {
      const auto all = co_await session.read();
      const auto* member = all.member(name);
      const auto records = all.records();
      const auto former = std::ranges::find(records.rbegin(), records.rend(), name, &node_record::name);
      if (!member && former != records.rend()) {
        // An earlier removal has marked the record, but may not have deleted the objects.
        removes_self = former->id == context_.config.node_id;
        break;
      }
      or_reject(policies::joining::may_remove(name, records));
      auto record = member->value;
      if (record.has(policies::cluster::component::apiserver) && !std::exchange(is_checked, true)) {
        // A host must not be able to prevent its removal, so a failure is only a warning.
        const auto moved = co_await hand_over_manifests(context_, all, record.id);
        warning = moved ? *moved : moved.error().message();
        flags_warning = co_await lost_flags_warning(context_, record);
      }
      if (record.has(policies::cluster::component::store)) {
        // Other nodes must take over its work for the store before its links are cut.
        const bool released = co_await handover.release(*member, all, /*stays=*/false);
        if (!released) continue;
      }
      record.removed = true;
      record.leaving = 0;
      removes_self = record.id == context_.config.node_id;
      const bool saved = co_await session.save(record, member->revision);
      if (!saved) continue;
      if (!warning.empty()) body["warning"] = warning;
      if (!flags_warning.empty()) body["flagsWarning"] = flags_warning;
      spdlog::info("registrar: node_removed id={} name={}", record.id, name);
      break;
    }
  } catch (const rejection& failure) {
    if (!removes_self || failure.status.code != 503) throw;
    // The other nodes cut their links to this process as soon as they see the record, maybe before they respond.
    reject(api::service_unavailable(
        fmt::format("the other nodes stopped responding while {} was being removed: run 'troupe node list' on another "
                    "control-plane node to see whether it was removed",
                    name)));
  }

  // A node that removes itself is about to lose all links, so the other nodes delete its objects.
  if (!removes_self) {
    pending_removals_.insert(name);
    const auto deleted = co_await clean_up(context_, name);
    pending_removals_.erase(pending_removals_.find(name));
    if (!deleted)
      reject(api::service_unavailable(fmt::format("the node {0} was removed from the cluster, but its API objects "
                                                  "could not be deleted ({1}): run 'troupe node remove {0}' again",
                                                  name, deleted.error())));
  }
  co_return json_response(body);
}

void node_service::records_changed(const shared<node_list>& records) {
  std::vector<std::uint64_t> removed_ids;
  for (const auto& node : *records) {
    if (std::exchange(leaving_marks_[node.id], node.leaving) != node.leaving && node.leaving != 0 && !node.removed)
      start_task(expire_leaving_mark(node));
    if (!node.removed) continue;
    removed_ids.push_back(node.id);
    if (!records_ || !node.control_plane || node.id == context_.config.node_id) continue;
    // A node that has removed itself cannot reach the API to delete its objects.
    const auto before = std::ranges::find(*records_, node.id, &node_record::id);
    if (before != records_->end() && !before->removed) start_task(clean_up_in_background(context_, node.name));
  }
  records_ = records;
  if (!context_.config.removed) return;
  context_.config.removed->set(std::move(removed_ids));
  context_.config.removed->set_members(*records);
}

/// The process that removes a node may stop halfway, and its mark must not remain forever.
task<> node_service::expire_leaving_mark(node_record node) {
  while (leaving_marks_[node.id] == node.leaving) {
    co_await wait_for(context_.core, 3 * context_.config.vote_patience);
    registry_session session(context_);
    try {
      for (;;) {
        const auto all = co_await session.read();
        const auto* found = all.node(node.id);
        if (!found || found->value.removed || found->value.leaving != node.leaving) co_return;
        auto record = found->value;
        record.leaving = 0;
        const bool saved = co_await session.save(record, found->revision);
        if (saved) co_return;
      }
    } catch (const rejection& failure) {
      spdlog::warn("registrar: leaving_mark_not_cleared name={} response={}", node.name,
                   error_response(failure.status).body);
    }
  }
}

/// `kubectl delete node` means the same as `troupe node remove`. Only an observed deletion triggers that, because a
/// node that is joining has no Node yet.
void node_service::objects_changed(const informer::update& update) {
  if (update.replace) return;
  for (const auto& change : update.changes) {
    if (change.after || !change.before) continue;
    if (update.all && update.all->find(change.before->key())) continue; // It has rejoined while this host was behind.
    start_task(remove_deleted_node(std::string(change.before->name())));
  }
}

task<> node_service::remove_deleted_node(std::string name) {
  const auto deadline = context_.steady_now() + std::chrono::minutes(5);
  const auto subject = "nodes/" + name;
  const health::reporter problems(context_.core.self());
  std::uint64_t id = 0;
  bool stays = false;
  while (!stays) {
    registry_session session(context_);
    try {
      const auto all = co_await session.read();
      const auto* member = all.member(name);
      // A host without the kubelet has no Node of its own. A retry must not remove a new host with the same name.
      if (!member || !member->value.worker || (id != 0 && id != member->value.id)) break;
      id = member->value.id;
      const auto response = co_await remove(name, session);
      const auto body = api::parse_or_empty(response.body);
      if (const auto warning = api::string_at(body, {"warning"}); !warning.empty())
        problems.record(health::manifests_left_behind, subject, warning);
      if (const auto warning = api::string_at(body, {"flagsWarning"}); !warning.empty())
        problems.record(health::host_flags_lost, subject, warning);
      break;
    } catch (const rejection& failure) {
      // Most deleted Nodes are simulated, or belong to nodes that were already removed.
      if (failure.status.code == 404) break;
      const auto& cause = failure.status.message;
      // An attempt waits several seconds for the store, so the retry needs no delay.
      const auto reason = policies::peer_error_in(failure.status.document());
      stays = reason != policies::peer_error::waiting_for_store || context_.steady_now() >= deadline;
      if (stays)
        spdlog::warn("registrar: deleted_node_stays name={} answer={}", name, error_response(failure.status).body);
      else
        problems.raise(health::node_not_removed, subject, cause);
    }
  }
  problems.clear(health::node_not_removed, subject);
  if (stays)
    problems.record(health::node_not_removed, subject,
                    "the Node was deleted, but the host may still be a member of the cluster");
}

} // namespace troupe::actors::join
