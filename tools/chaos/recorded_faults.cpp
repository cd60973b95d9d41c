#include "tools/chaos/recorded_faults.hpp"
#include "net/http/target.hpp"
#include "policies/framework/command_error.hpp"
#include "tools/chaos/app/fault_run.hpp"
#include "tools/chaos/app/run_clock.hpp"
#include "tools/local_cluster/fault_records.hpp"
#include "tools/local_cluster/supervisor.hpp"
#include "tools/troupe/run.hpp"
#include <cstdlib>
#include <ctime>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

namespace troupe::tools::chaos {

namespace {

bool passes_filter(const recorded_fault& fault, const fault_filter& filter) {
  return (filter.node.empty() || filter.node == fault.node) && (filter.id.empty() || filter.id == fault.id);
}

/// This machine's clock may differ. The result is rounded down to seconds.
api::time_point cluster_time(api_client& cluster) {
  const auto response = unwrap(cluster.send("GET", "/version", {}));
  std::tm parts{};
  if (!::strptime(std::string(response.fields.find("date")).c_str(), "%a, %d %b %Y %T", &parts))
    throw command_error("cannot read the cluster's time: the response has no Date header");
  return api::time_point(std::chrono::seconds(::timegm(&parts)));
}

/// A record and its cordon change in one write.
void edit_node(api_client& cluster, const std::string& name, const std::function<void(api::json::object&)>& edit) {
  constexpr int attempts_max = 20;
  const auto path = "/api/v1/nodes/" + name;
  for (int attempt = 1;; ++attempt) {
    auto node = unwrap(cluster.get(path));
    edit(node);
    const auto written = cluster.put(path, api::json::serialize(node));
    if (written) return;
    if (written.error().code != 409 || attempt == attempts_max)
      throw command_error(fmt::format("cannot update the node {}: {}", name, written.error().message));
  }
}

std::optional<local_cluster::cluster_spec> local_cluster_at(const endpoint& server) {
  if (::geteuid() != 0 && !std::getenv("HOME") && !std::getenv("TROUPE_CLUSTERS_DIR")) return std::nullopt;
  const bool is_loopback = server.host == "127.0.0.1" || server.host == "localhost";
  for (const auto& name : local_cluster::cluster_names())
    if (auto spec = local_cluster::load_spec_if_intact(name);
        spec.api_port == server.port && (is_loopback || server.host == spec.api_address) && find_supervisor(spec))
      return spec;
  return std::nullopt;
}

/// Returns the nodes that did not confirm the end.
std::vector<std::string> end_on_nodes(api_client& cluster, const std::string& id) {
  const auto response = unwrap(cluster.post("/troupe/v1/chaos/end?id=" + net::http::percent_encode(id), {}));
  std::vector<std::string> out;
  for (const auto& node : objects_at(response, "nodes"))
    if (node.contains("error") && api::string_at(node, {"error"}) != not_allowed)
      out.emplace_back(api::string_at(node, {"name"}));
  return out;
}

} // namespace

void record_on_node(api_client& cluster, const std::string& node, policies::faults::node_record record,
                    std::int64_t for_ms) {
  record.until = cluster_time(cluster) + std::chrono::seconds((for_ms + 999) / 1000 + 1);
  edit_node(cluster, node, [&](auto& object) { policies::faults::add_record(object, record); });
}

std::vector<recorded_fault> list_node_records(api_client& cluster, const fault_filter& filter) {
  std::vector<recorded_fault> out;
  const auto now = cluster_time(cluster);
  for (const auto& node : objects_at(unwrap(cluster.get("/api/v1/nodes")), "items"))
    for (const auto& record : policies::faults::records_of(node))
      out.push_back({app::object_name(node), record.id, record.fault,
                     std::max<std::int64_t>((record.until - now) / std::chrono::milliseconds(1), 0)});
  std::erase_if(out, [&](const auto& each) { return !passes_filter(each, filter); });
  return out;
}

std::vector<recorded_fault> end_node_records(api_client& cluster, const fault_filter& filter) {
  auto found = list_node_records(cluster, filter);
  for (const auto& each : found)
    edit_node(cluster, each.node, [&](auto& object) {
      policies::faults::end_records(object, [&](const auto& record) { return record.id == each.id; });
    });
  return found;
}

bool is_running_local_cluster(const endpoint& server) { return local_cluster_at(server).has_value(); }

std::string describe_local_faults(const cluster_choice& where) try {
  std::string out;
  if (const auto server = find_cluster(where))
    for (const auto& each : list_local_faults(*server, {}))
      out += fmt::format("FaultInjected: a chaos test applies the fault {} to node/{} for another {}s. To end it, run: "
                         "troupe chaos heal\n",
                         each.fault, each.node, (each.left_ms + 999) / 1000);
  return out;
} catch (const command_error& error) {
  return fmt::format("The faults of local clusters could not be read: {}\n", error.what());
}

std::vector<recorded_fault> list_local_faults(const endpoint& server, const fault_filter& filter) {
  std::vector<recorded_fault> out;
  const auto spec = local_cluster_at(server);
  if (!spec) return out;
  const local_cluster::fault_records records(*spec);
  for (const auto& id : records.ids()) {
    const auto request = records.request(id).value_or(local_cluster::fault_request());
    const auto until_ms = records.status(id).value_or(local_cluster::fault_status()).until_ms;
    for (const auto number : request.nodes)
      out.push_back({spec->node_name(number), id, std::string(info_of(request.type).name),
                     until_ms == 0 ? request.for_ms : std::max<std::int64_t>(until_ms - app::now_ms(), 0)});
  }
  std::erase_if(out, [&](const auto& each) { return !passes_filter(each, filter); });
  return out;
}

std::vector<recorded_fault> end_local_faults(const endpoint& server, const fault_filter& filter) {
  constexpr std::int64_t timeout_ms = 90'000;
  auto found = list_local_faults(server, filter);
  const auto spec = local_cluster_at(server);
  if (found.empty() || !spec) return found;
  const local_cluster::fault_records records(*spec);
  for (const auto& each : found)
    records.remove_request(each.id);
  wake_supervisor(*spec);
  for (const auto& each : found)
    app::await_condition(fmt::format("the end of {} on {}", each.fault, each.node), timeout_ms, [&] {
      const auto status = records.status(each.id);
      if (status && !status->ended && !status->error.empty()) throw command_error(status->error);
      return !status || status->ended;
    });
  return found;
}

int end_fault_by_id(const std::string& id) try {
  const auto server = unwrap(find_cluster({}));
  end_local_faults(server, {.id = id});
  const auto cluster = unwrap(api_client::open(server, std::chrono::seconds(30)));
  auto missing = end_on_nodes(*cluster, id);
  // Drains and node faults have records, and leave nothing inside the nodes.
  if (!end_node_records(*cluster, {.id = id}).empty()) return 0;
  // Nodes need time to reconnect after an overlapping node fault. The caller also repeats this command.
  const auto deadline = app::now_ms() + 8'000;
  while (!missing.empty() && app::now_ms() < deadline && app::wait_until(app::now_ms() + 500))
    missing = end_on_nodes(*cluster, id);
  if (!missing.empty()) throw command_error(fmt::format("no confirmation from {}", fmt::join(missing, ", ")));
  return 0;
} catch (const command_error& error) {
  return complain(fmt::format("cannot end a fault before its deadline: {}. It may still be active; "
                              "run 'troupe chaos heal' when all nodes are back",
                              error.what()));
}

} // namespace troupe::tools::chaos
