#include "tools/upgrade/rollout.hpp"
#include "policies/api/time.hpp"
#include "policies/diagnostics/inspector/store.hpp"
#include <fmt/format.h>
#include <thread>
#include <unistd.h>

namespace troupe::tools::upgrade {

namespace {

namespace json = api::json;
namespace rules = policies::upgrade;

constexpr const char* leases_path = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";
constexpr const char* upgrade_lease = "troupe-upgrade";
/// The Lease must outlast the six requests between its renewal and a restart. From then on, the node itself reports
/// that it is restarting.
constexpr std::chrono::seconds query_timeout{6}, lease_duration{40};

std::string action_path(std::string_view action, const std::string& node, const std::string& query) {
  return fmt::format("/troupe/v1/upgrade/{}?node={}&{}", action, node, query);
}

rules::node node_named(const rules::cluster_health& health, const std::string& name) {
  const auto found = std::ranges::find(health.nodes, name, &rules::node::name);
  if (found == health.nodes.end()) throw command_error(name + " has left the cluster");
  return *found;
}

} // namespace

rollout::rollout(const cluster_choice& cluster, std::chrono::seconds timeout)
    : transfers_(connect_cluster(cluster)), queries_(unwrap(open_cluster(cluster, query_timeout))), timeout_(timeout),
      identity_(fmt::format("{}-{}", ::getpid(), std::chrono::system_clock::now().time_since_epoch().count())) {
  // A node hashes its binaries for the first request. On a slow host, that would look like an unresponsive node.
  std::ignore = queries_->get("/troupe/v1/upgrade/status");
}

rollout::~rollout() {
  if (lease_version_.empty()) return;
  const json::object options{{"preconditions", json::object{{"resourceVersion", lease_version_}}}};
  // If this fails, the Lease expires.
  std::ignore = queries_->remove(fmt::format("{}/{}", leases_path, upgrade_lease), json::serialize(options));
}

policies::upgrade::cluster_health rollout::health() {
  const auto status = queries_->get("/troupe/v1/upgrade/status");
  if (!status && status.error().code == 404)
    throw command_error(fmt::format("the API server at {} runs a release without 'troupe upgrade'; install the new "
                                    "version on each host by hand",
                                    queries_->to().host));
  std::map<std::string, json::object> statuses;
  for (const auto& each : objects_at(unwrap(status), "nodes"))
    statuses[cell(each, "name")] = each;
  rules::cluster_health out;
  std::string leader;
  const auto shard_map = unwrap(queries_->get("/troupe/v1/store/shards"));
  for (const auto& shard : objects_at(shard_map, "shards")) {
    out.shards_changing = out.shards_changing || api::bool_at(shard, {"placing"});
    if (api::int_at(shard, {"id"}) == 0) leader = cell(shard, "leader");
  }
  for (const auto& member : objects_at(unwrap(queries_->get("/troupe/v1/nodes")), "items")) {
    auto& node = out.nodes.emplace_back(rules::decode_node(member, statuses[cell(member, "name")]));
    node.leader = node.name == leader;
    node.shard_map_format = api::int_at(shard_map, {"format"});
  }
  for (const auto& m : policies::inspection::members_of(unwrap(queries_->get("/troupe/v1/inspect/store"))))
    if (m.error.empty() || node_named(out, m.node).control_plane)
      out.members.push_back({m.node, !m.leader.empty() && !m.failed, m.lag});
  return out;
}

policies::upgrade::build rollout::stage(const std::string& node, std::string_view file, const std::string& sha256) {
  constexpr std::size_t chunk = std::size_t{512} << 10; // Raft messages wait behind a chunk on the same link.
  const auto path = action_path("stage", node, "sha256=" + sha256);
  constexpr std::size_t bytes_per_renewal = 8 * chunk;
  wait_until_clear([&] {
    hold_lease(); // Two commands must not upload to a node at the same time.
    return std::string();
  });
  staged_.insert(node);
  auto response = transfers_->post(path, {}); // An earlier run may have copied the file.
  if (!response) {
    for (std::size_t offset = 0; offset < file.size(); offset += chunk) {
      if (offset % bytes_per_renewal == 0) hold_lease();
      unwrap(transfers_->post(action_path("upload", node, fmt::format("offset={}&size={}", offset, file.size())),
                              std::string(file.substr(offset, chunk)), "application/octet-stream"));
    }
    response = transfers_->post(path, {});
  }
  return rules::decode_build(unwrap(std::move(response)).at("staged").as_object());
}

void rollout::discard_staged() {
  for (const auto& node : std::exchange(staged_, {})) {
    try {
      hold_lease(); // Without the Lease, the files may belong to another rollout.
      unwrap(queries_->post(action_path("discard", node, ""), {}));
    } catch (const command_error& error) {
      fmt::print(stderr, "Warning: troupe.next may remain on {}: {}\n", node, error.what());
    }
  }
}

void rollout::hold_lease() {
  const auto now = std::chrono::time_point_cast<api::duration>(std::chrono::system_clock::now());
  const auto path = fmt::format("{}/{}", leases_path, upgrade_lease);
  const auto found = queries_->get(path);
  auto lease = found.value_or(json::object{{"metadata", json::object{{"name", upgrade_lease}}}});
  const auto renewed = api::parse_time(api::string_at(lease, {"spec", "renewTime"}));
  if (api::string_at(lease, {"spec", "holderIdentity"}) != identity_ && renewed && now < *renewed + lease_duration)
    throw command_error("another 'troupe upgrade' is running, or was interrupted a moment ago");
  lease["spec"] = {{"holderIdentity", identity_},
                   {"leaseDurationSeconds", lease_duration.count()},
                   {"renewTime", api::format_micro_time(now)}};
  const auto body = json::serialize(lease);
  const auto saved = unwrap(found ? queries_->put(path, body) : queries_->post(leases_path, body));
  lease_version_ = api::string_at(saved, {"metadata", "resourceVersion"});
}

void rollout::wait_until_clear(const std::function<std::string()>& blocker) const {
  const auto began = std::chrono::steady_clock::now();
  for (std::string reason, shown;; std::this_thread::sleep_for(std::chrono::milliseconds(250))) {
    try {
      reason = blocker();
    } catch (const command_error& error) {
      reason = error.what();
    }
    if (reason.empty()) return;
    // A node's trial can take the whole timeout, and the node then needs time to start again.
    const auto waited = std::chrono::steady_clock::now() - began;
    if (waited > 2 * timeout_) throw command_error("timed out: " + reason);
    if (waited > std::chrono::seconds(5) && std::exchange(shown, reason) != reason)
      fmt::print(stderr, "  waiting: {}\n", reason);
  }
}

void rollout::restart(const std::string& node, const policies::upgrade::build& target, bool rollback) {
  rules::node before, after;
  std::string incompatibility;
  wait_until_clear([&] {
    hold_lease();
    const auto now = health();
    before = node_named(now, node);
    incompatibility = rules::incompatibility(before, target, now.nodes); // Formats can change during a rollout.
    return rules::restart_blocker(now, node);
  });
  if (before.running.sha256 == target.sha256) return; // An interrupted run had already started this restart.
  if (!incompatibility.empty()) throw command_error(incompatibility);
  const auto query = fmt::format("sha256={}&timeout={}", target.sha256, timeout_.count());
  const auto response = queries_->post(action_path(rollback ? "rollback" : "apply", node, query), {});
  wait_until_clear([&] {
    const auto now = health();
    after = node_named(now, node);
    // A failed request may have arrived nevertheless, so only the node's status is conclusive.
    if (after.run_id == before.run_id && !after.restarting && !response) return std::string();
    if (!after.reachable || after.restarting || after.run_id == before.run_id) return node + " is restarting";
    return after.ready ? rules::restart_blocker(now, {}) : node + " is not ready";
  });
  if (after.run_id == before.run_id) unwrap(response);
  if (after.running.sha256 != target.sha256)
    throw command_error(fmt::format("version {} did not start: {}; the node runs version {} again, and its log has the "
                                    "details",
                                    target.version, after.failure.empty() ? "it was interrupted" : after.failure,
                                    after.running.version));
  staged_.erase(node);
}

} // namespace troupe::tools::upgrade
