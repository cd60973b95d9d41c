#include "tools/chaos/orders.hpp"
#include "net/http/target.hpp"
#include "policies/diagnostics/chaos/scenario.hpp"
#include "policies/text/error.hpp"
#include "tools/chaos/app/fault_run.hpp"
#include "tools/chaos/live/given.hpp"
#include "tools/chaos/live/keeper.hpp"
#include "tools/chaos/live/status.hpp"
#include "tools/chaos/recorded_faults.hpp"
#include "tools/options/command_error.hpp"
#include "tools/troupe/run.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::tools::chaos {

namespace json = api::json;
namespace rules = policies::chaos;

namespace {

constexpr std::string_view base = "/troupe/v1/chaos/";

std::string at_node(std::string_view what, const std::string& node) {
  return fmt::format("{}{}{}{}", base, what, node.empty() ? "" : "?node=", net::http::percent_encode(node));
}

/// The request that begins a fault; the error is a sentence.
error_or<std::string> path_of(const injection& what) {
  auto time = rules::read_duration(what.time);
  if (!time) return failure("--for", time.error());
  if (what.fault == rules::text(rules::fault_kind::loss)) {
    auto share = rules::read_share(what.by);
    if (!share) return failure("--by", share.error());
    return live::order_path({what.fault, what.node, *time, *share, {}, what.other});
  }
  auto by = what.by.empty() ? error_or<std::int64_t>(0) : rules::read_signed_duration(what.by);
  if (!by) return failure("--by", by.error());
  return live::order_path({what.fault, what.node, *time, *by, what.actor, what.other});
}

/// Rounded up to seconds, which is what people want to know.
std::string time_left(std::int64_t ms) {
  return rules::duration_text((static_cast<std::uint64_t>(ms) + 999) / 1'000 * 1'000);
}

struct node_report {
  std::string text;
  int status = 0;
};

node_report fault_table(const json::object& response, const std::string& /*node*/) {
  std::vector<std::vector<std::string>> rows{{"NODE", "FAULT", "LEFT", "BY"}};
  for (auto& each : objects_at(response, "nodes")) {
    auto* faults = api::array_at(each, {"faults"});
    if (!faults || faults->empty()) {
      rows.push_back({cell(each, "name"), cell(each, "error", "none")});
      continue;
    }
    for (auto& f : *faults)
      if (auto* o = f.if_object())
        rows.push_back({cell(each, "name"), cell(*o, "fault"), time_left(api::int_at(*o, {"leftMs"})), cell(*o, "by")});
    if (const auto error = cell(each, "error"); !error.empty() && error != not_allowed)
      rows.push_back({cell(each, "name"), "other faults are unknown: " + error});
  }
  return {table_of(rows)};
}

node_report heal_results(const json::object& response, const std::string& node) {
  node_report out;
  for (auto& each : objects_at(response, "nodes")) {
    auto error = cell(each, "error");
    // A node that does not allow faults has none to heal.
    if (!error.empty() && (error != not_allowed || !node.empty())) out.status = 1;
    out.text += fmt::format("{}: {}\n", cell(each, "name"), error.empty() ? cell(each, "done") : error);
  }
  return out;
}

/// Returns the node's entry in a response, and adds it if it is missing.
json::object& entry_for(json::object& response, const std::string& node) {
  auto& nodes = response["nodes"].as_array();
  for (auto& each : nodes)
    if (api::string_at(each, {"name"}) == node) return each.as_object();
  return nodes.emplace_back(json::object{{"name", node}}).as_object();
}

void add_new_faults(std::vector<recorded_fault>& to, const std::vector<recorded_fault>& more) {
  for (const auto& fault : more)
    if (std::ranges::none_of(to, [&](const auto& each) { return each.id == fault.id && each.node == fault.node; }))
      to.push_back(fault);
}

json::object list_all_faults(api_client& cluster, const std::string& node) {
  auto recorded = list_local_faults(cluster.to(), {node});
  json::object response{{"nodes", json::array()}};
  try {
    response = unwrap(cluster.get(at_node("faults", node)));
    add_new_faults(recorded, list_node_records(cluster, {node}));
  } catch (const command_error& error) {
    if (recorded.empty() && objects_at(response, "nodes").empty()) throw;
    fmt::print(stderr, "Warning: the list may be incomplete: {}\n", error.what());
  }
  for (const auto& each : recorded) {
    auto& faults = entry_for(response, each.node).emplace("faults", json::array()).first->value().as_array();
    faults.emplace_back(json::object{{"fault", each.fault}, {"by", "troupe chaos run"}, {"leftMs", each.left_ms}});
  }
  return response;
}

/// After an outage of the control plane, its caches must load and all other nodes must reconnect.
void await_cluster(api_client& cluster, const std::string& node, std::int64_t timeout_ms) try {
  app::await_condition("the cluster to return", timeout_ms, [&] {
    unwrap(cluster.get("/api/v1/nodes"));
    for (const auto& each : objects_at(unwrap(cluster.get(at_node("faults", node))), "nodes"))
      if (const auto error = cell(each, "error"); !error.empty() && error != not_allowed) return false;
    return true;
  });
} catch (const command_error& error) {
  fmt::print(stderr, "Warning: {}\n", error.what()); // The nodes that respond can still be healed.
}

json::object heal_all_faults(api_client& cluster, const std::string& node) {
  // These end first, because they may have stopped the API server.
  auto recorded = end_local_faults(cluster.to(), {node});
  if (!recorded.empty()) fmt::print(stderr, "Waiting for the nodes to return\n");
  // A fault may also have ended by itself a moment ago.
  if (!recorded.empty() || (node.empty() && is_running_local_cluster(cluster.to())))
    await_cluster(cluster, node, recorded.empty() ? 20'000 : 90'000);
  auto response = unwrap(cluster.post(at_node("heal", node), "{}"));
  try {
    app::await_condition("the removal of the faults' records", recorded.empty() ? 0 : 30'000, [&] {
      add_new_faults(recorded, end_node_records(cluster, {node}));
      return true;
    });
  } catch (const command_error& error) {
    entry_for(response, "drains")["error"] = error.what();
  }
  for (const auto& each : recorded) {
    auto& entry = entry_for(response, each.node);
    if (cell(entry, "error") == not_allowed) entry.erase("error");
    const auto done = cell(entry, "done");
    entry["done"] = fmt::format("{}{} was stopped", done.ends_with("stopped") ? done + "; " : "", each.fault);
  }
  return response;
}

using fault_command = json::object (*)(api_client&, const std::string& node);

api_result<json::object> try_command(fault_command command, const cluster_choice& where, const std::string& node,
                                     std::chrono::seconds timeout, bool& is_local) try {
  const auto server = unwrap(find_cluster(where));
  is_local = is_running_local_cluster(server);
  const auto cluster =
      unwrap(is_local ? api_client::open(server, std::chrono::seconds(15)) : api_client::connect(server, timeout));
  return command(*cluster, node);
} catch (const command_error& error) {
  return tl::make_unexpected(api_error{0, error.what()});
}

/// Runs `command` on the cluster and prints its `report`. Unless a flag selects the cluster, `for_live_runs` follows.
int run_on_nodes(const cluster_choice& where, const std::string& node, fault_command command,
                 node_report (*report)(const json::object&, const std::string&),
                 int (*for_live_runs)(const std::string&, json::object)) {
  const bool selected = !(where.kubeconfig.empty() && where.context.empty() && where.data_dir.empty() && node.empty());
  // An unreachable default cluster must not delay the cleanup of live runs for long.
  bool is_local = false;
  const auto response = try_command(command, where, node, std::chrono::seconds(selected ? 120 : 15), is_local);
  if (!response) {
    if (selected) return complain(response.error().message);
    fmt::print(stderr, "Warning: skipping the running cluster: {}\n", response.error().message);
    return std::max(is_local ? 1 : 0, for_live_runs(where.format, {}));
  }
  const auto [text, status] = report(*response, node);
  if (selected || !where.json()) fmt::print("{}", where.json() ? where.text_of(*response) : text);
  return selected ? status : std::max(status, for_live_runs(where.format, *response));
}

} // namespace

int inject(const cluster_choice& where, const injection& what) {
  auto path = path_of(what);
  if (!path) return complain(path.error().message());
  auto cluster = open_cluster(where);
  if (!cluster) return complain(cluster.error().message());
  auto done = (*cluster)->post(*path, "{}");
  if (!done) return complain(done.error().message);
  if (where.json()) fmt::print("{}", where.text_of(*done));
  else fmt::print("{}: {}\n", cell(*done, "name"), cell(*done, "done"));
  return 0;
}

int show_faults(const cluster_choice& where, const std::string& node) {
  return run_on_nodes(where, node, list_all_faults, fault_table, live::show_status);
}

int heal_nodes(const cluster_choice& where, const std::string& node) {
  return run_on_nodes(where, node, heal_all_faults, heal_results, [](const std::string& format, json::object document) {
    app::delete_abandoned_clusters();
    return live::heal(format, std::move(document));
  });
}

} // namespace troupe::tools::chaos
