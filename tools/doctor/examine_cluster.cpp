#include "actors/process/https_client.hpp"
#include "actors/process/version.hpp"
#include "net/certificates/certificate.hpp"
#include "policies/api/json.hpp"
#include "policies/cluster/join/admission.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include "policies/diagnostics/doctor/cluster_checks.hpp"
#include "policies/diagnostics/doctor/operation_checks.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/error.hpp"
#include "tools/bench/progress.hpp"
#include "tools/client/system.hpp"
#include "tools/doctor/checks.hpp"
#include "tools/inspect/problems.hpp"
#include "tools/volume/command.hpp"
#include <fmt/format.h>

namespace troupe::tools::doctor {

using actors::cluster::program_version;

namespace {

namespace joining = policies::joining;
using rules::verdict;

constexpr std::chrono::seconds server_timeout{5};

auto fetch_cluster_info(const joining::address& server, const std::string& ca_hash) {
  return cluster_info_in(actors::cluster::call_registrar({server, {}, "GET", "ca", {}, server_timeout}), ca_hash);
}

/// A kubelet has the time in its statistics, and an API server in the response that joining nodes read.
error_or<api::time_point> node_time(api_client& cluster, const api::json::value& member) {
  if (api::has_text(member, {"components"}, "apiserver") && !api::has_text(member, {"components"}, "kubelet")) {
    const joining::address server{std::string(api::string_at(member, {"address"})),
                                  static_cast<std::uint16_t>(api::int_at(member, {"apiPort"}))};
    const auto ca_hash = net::certificates::public_key_hash(cluster.to().ca_pem).value_or("");
    const auto response = fetch_cluster_info(server, ca_hash);
    if (!response) return tl::unexpected(response.error());
    return api::time_point(std::chrono::seconds(response->clock));
  }
  const auto summary = cluster.get(
      fmt::format("/api/v1/nodes/{}/proxy/stats/summary?only_cpu_and_memory=true", api::string_at(member, {"name"})));
  if (!summary) return tl::unexpected(summary.error().message);
  if (const auto time = api::parse_time(api::string_at(*summary, {"node", "memory", "time"}))) return *time;
  return failure("the kubelet's statistics have no time");
}

rules::findings examine_clocks(api_client& cluster, const api::json::array& members) {
  bench::progress progress;
  std::vector<rules::clock_reading> readings;
  for (const auto& member : members) {
    progress.say(fmt::format("Reading clocks: {} of {} nodes", readings.size(), members.size()));
    auto& reading = readings.emplace_back();
    reading.node = api::string_at(member, {"name"});
    reading.sent = kubectl::now();
    const auto time = node_time(cluster, member);
    reading.received = kubectl::now();
    if (time)
      reading.time = *time;
    else
      reading.error = time.error().message();
  }
  return rules::check_clocks(readings);
}

rules::findings examine_volumes(api_client& cluster, const api::json::array& nodes) try {
  const auto result = volume::run_operation(cluster, "check", {});
  return rules::check_volumes(api::list_at(result, {"items"}), nodes);
} catch (const command_error& error) {
  return {{"volumes", verdict::skipped, "Cannot check the local volumes",
           "Run 'troupe volume list' with an administrator's kubeconfig.", error.what()}};
}

rules::findings examine_backups(api_client& cluster) try {
  constexpr std::chrono::seconds timeout{20};
  return rules::check_backups(volume::run_operation(cluster, "status", {}, volume::operation_group::backups, timeout));
} catch (const command_error& error) {
  return {{"backups", verdict::skipped, "Cannot check the backups",
           "Run 'troupe backup status' as an administrator. If it hangs, check the backup destination.", error.what()}};
}

std::string arguments_finishing_rotation(const api::json::object& keys) {
  const auto name = api::string_at(keys, {"step"});
  const auto* step = api::list_at(keys, {"pending"}).empty() ? joining::step_after(name) : joining::find_step(name);
  if (step == nullptr) return {};
  return api::bool_at(keys, {"canceled"}) ? "cancel" : fmt::format("{} --yes", joining::key_name(step->key));
}

rules::findings examine_operations(api_client& cluster) {
  rules::findings out, operations;
  const auto read = [&](const std::string& route, rules::findings& errors, const char* check) {
    // Without a quorum, each further request would wait for its timeout.
    if (!errors.empty()) return api::json::object();
    const auto response = cluster.get("/troupe/v1/" + route);
    // An older release lacks some of the routes.
    if (!response && response.error().code != 404 && response.error().code != 405)
      errors.push_back({check, verdict::skipped, "Cannot read /troupe/v1/" + route,
                        "Use an administrator's kubeconfig, and check the quorum with 'troupe inspect store'.",
                        response.error().message});
    return response.value_or(api::json::object());
  };
  rules::operation_reports reports;
  reports.tolerance = read("store/tolerance", out, "tolerance");
  if (!reports.tolerance.empty()) out.push_back(rules::check_tolerance(reports.tolerance));
  reports.rotation = arguments_finishing_rotation(read("keys", operations, "operations"));
  reports.settings = read("settings", operations, "operations");
  reports.shards = read("store/shards", operations, "operations");
  reports.components = read("components", operations, "operations");
  reports.upgrade = read("upgrade/status", operations, "operations");
  rules::append(operations, rules::unfinished_operations(reports));
  rules::append(out, rules::or_passed(std::move(operations), "operations", "No operation is in progress"));
  return out;
}

rules::finding examine_server(const joining::address& server, const std::string& ca_hash) {
  const auto address = joining::to_text(server);
  const auto response = fetch_cluster_info(server, ca_hash);
  if (!response)
    return {"join", verdict::failed, "Cannot reach the cluster at " + address,
            "Check that the node runs, that firewalls allow this port, and that the token is for this cluster.",
            response.error().message()};
  joining::join_request request;
  request.program = program_version();
  request.clock = std::chrono::floor<std::chrono::seconds>(kubectl::now().time_since_epoch()).count();
  if (const auto fit = joining::check_fit(request, {{}, 0, "", response->program, response->clock}); !fit)
    return {"join", verdict::failed, fmt::format("The cluster at {} would reject this host", address),
            "Correct the clock or the version of this host.", fit.error().message};
  return {"join", verdict::passed,
          fmt::format("{} has the token's CA, and accepts this host's version and clock", address)};
}

} // namespace

rules::findings examine_join(const std::string& token) {
  const auto parsed = unwrap(joining::parse_join_string(token));
  rules::findings out;
  for (const auto& server : parsed.addresses)
    out.push_back(examine_server(server, parsed.ca));
  return out;
}

rules::findings examine_cluster(api_client& cluster) {
  rules::findings out;
  const auto read = [&](const std::string& path, std::initializer_list<const char*> checks) {
    auto response = cluster.get(path);
    if (response) return response;
    const bool is_denied = response.error().code == 401 || response.error().code == 403;
    for (const auto* check : checks)
      out.push_back({check, is_denied ? verdict::skipped : verdict::failed, "Cannot read " + path,
                     is_denied ? "Use an administrator's kubeconfig." : "Check the quorum with 'troupe inspect store'.",
                     response.error().message});
    return response;
  };
  if (const auto store = read("/troupe/v1/inspect/store", {"links", "store"}))
    rules::append(out, rules::check_store(*store));
  rules::append(out, rules::check_health(inspect::cluster_health(cluster)));
  if (const auto nodes = read("/api/v1/nodes", {"nodes"})) {
    rules::append(out, rules::check_conditions(api::list_at(*nodes, {"items"})));
    if (const auto scan = read("/troupe/v1/inspect/why?allNamespaces=true", {"workloads"}))
      rules::append(out, rules::check_workloads(*scan));
    if (const auto placement = read("/troupe/v1/components", {"components"}))
      rules::append(out, rules::check_components(*placement, api::list_at(*nodes, {"items"})));
    rules::append(out, examine_volumes(cluster, api::list_at(*nodes, {"items"})));
  }
  rules::append(out, examine_operations(cluster));
  rules::append(out, examine_backups(cluster));
  if (const auto members = read("/troupe/v1/nodes", {"versions", "clocks"})) {
    rules::append(out, rules::check_versions(api::list_at(*members, {"items"})));
    rules::append(out, examine_clocks(cluster, api::list_at(*members, {"items"})));
  }
  return out;
}

} // namespace troupe::tools::doctor
