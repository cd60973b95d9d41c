#include "tools/chaos/orders.hpp"
#include "net/http/target.hpp"
#include "policies/diagnostics/chaos/scenario.hpp"
#include "tools/chaos/live/given.hpp"
#include "tools/chaos/live/keeper.hpp"
#include "tools/chaos/live/status.hpp"
#include "tools/troupe/run.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::tools::chaos {

namespace json = api::json;
namespace rules = policies::chaos;

namespace {

constexpr std::string_view base = "/troupe/v1/chaos/", not_allowed = "it was started without --allow-chaos";

std::string at_node(std::string_view what, const std::string& node) {
  return fmt::format("{}{}{}{}", base, what, node.empty() ? "" : "?node=", net::http::percent_encode(node));
}

/// The request that begins a fault; the error is a sentence.
tl::expected<std::string, std::string> path_of(const injection& what) {
  auto time = rules::read_duration(what.time);
  if (!time) return tl::make_unexpected("--for: " + time.error());
  if (what.fault == rules::text(rules::fault_kind::loss)) {
    auto share = rules::read_share(what.by);
    if (!share) return tl::make_unexpected("--by: " + share.error());
    return live::order_path({what.fault, what.node, *time, *share, {}, what.other});
  }
  auto by = what.by.empty() ? tl::expected<std::int64_t, std::string>(0) : rules::read_signed_duration(what.by);
  if (!by) return tl::make_unexpected("--by: " + by.error());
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

/// Sends `request` to the cluster and prints its `report`. Unless a flag selects the cluster, `for_live_runs` follows.
int run_on_nodes(const cluster_choice& where, const std::string& node,
                 const std::function<api_result<json::object>(api_client&)>& request,
                 node_report (*report)(const json::object&, const std::string&),
                 int (*for_live_runs)(const std::string&, json::object)) {
  const bool selected = !(where.kubeconfig.empty() && where.context.empty() && where.data_dir.empty() && node.empty());
  // An unreachable default cluster must not delay the cleanup of live runs for long.
  auto cluster = open_cluster(where, std::chrono::seconds(selected ? 120 : 15));
  const auto response = cluster ? request(**cluster) : tl::make_unexpected(api_error{0, cluster.error()});
  if (!response) {
    if (selected) return complain(response.error().message);
    fmt::print(stderr, "Warning: skipping the running cluster: {}\n", response.error().message);
    return for_live_runs(where.format, {});
  }
  const auto [text, status] = report(*response, node);
  if (selected || !where.json()) fmt::print("{}", where.json() ? where.text_of(*response) : text);
  return selected ? status : std::max(status, for_live_runs(where.format, *response));
}

} // namespace

int inject(const cluster_choice& where, const injection& what) {
  auto path = path_of(what);
  if (!path) return complain(path.error());
  auto cluster = open_cluster(where);
  if (!cluster) return complain(cluster.error());
  auto done = (*cluster)->post(*path, "{}");
  if (!done) return complain(done.error().message);
  if (where.json()) fmt::print("{}", where.text_of(*done));
  else fmt::print("{}: {}\n", cell(*done, "name"), cell(*done, "done"));
  return 0;
}

int show_faults(const cluster_choice& where, const std::string& node) {
  const auto request = [&](api_client& cluster) { return cluster.get(at_node("faults", node)); };
  return run_on_nodes(where, node, request, fault_table, live::show_status);
}

int heal_nodes(const cluster_choice& where, const std::string& node) {
  const auto request = [&](api_client& cluster) { return cluster.post(at_node("heal", node), "{}"); };
  return run_on_nodes(where, node, request, heal_results, live::heal);
}

} // namespace troupe::tools::chaos
