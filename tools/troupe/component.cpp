#include "policies/cluster/join/component_move.hpp"
#include "policies/cluster/join/placement_change.hpp"
#include "policies/cluster/join/token.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "tools/options/object_argument.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/placement_client.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::tools {

namespace {

namespace json = api::json;
namespace joining = policies::joining;
using policies::cluster::component;
using policies::cluster::component_info;
using policies::cluster::component_set;

struct component_settings : cluster_choice {
  std::vector<std::string> names;
  std::string to, from;
  std::chrono::seconds timeout = std::chrono::minutes(5);
  bool wait = true, yes = false;

  [[nodiscard]] component_set components() const {
    const auto named = unwrap(policies::cluster::parse_components(fmt::format("{}", fmt::join(names, ","))));
    if (named.empty()) throw command_error("name at least one component; 'troupe component list' shows them");
    return named;
  }
};

/// Returns a row of the table: the component, how many hosts run it, and its hosts.
std::vector<std::string> component_row(const component_info& row, const json::object& listing) {
  if (joining::components_at(listing, "disabled").has(row.id)) return {std::string(row.name), "-", "<disabled>"};
  std::vector<std::string> hosts;
  int running = 0, enabled = 0;
  for (const auto& host : objects_at(listing, "items")) {
    const bool assigned = joining::components_at(host, "components").has(row.id);
    const bool runs = joining::components_at(host, "running").has(row.id);
    if (!assigned && !runs) continue;
    const auto name = cell(host, "name");
    std::string_view state;
    if (!assigned)
      state = "stopping";
    else if (joining::components_at(host, "disabled").has(row.id))
      state = "disabled";
    else if (!api::bool_at(host, {"reachable"}))
      state = "unreachable";
    else if (!api::bool_at(host, {"upgraded"}))
      state = "older release";
    else if (!runs)
      state = "starting";
    else if (api::string_at(listing, {"leaders", row.name}) == name)
      state = "leader";
    enabled += assigned && state != "disabled";
    running += assigned && (runs || state == "older release");
    hosts.push_back(state.empty() ? name : fmt::format("{} ({})", name, state));
  }
  return {std::string(row.name), fmt::format("{}/{}", running, enabled),
          hosts.empty() ? "<none>" : fmt::format("{}", fmt::join(hosts, ", "))};
}

void print_components(const component_settings& s, const json::object& listing) {
  if (s.json()) return print_document(listing, s.format);
  std::vector<std::vector<std::string>> rows{{"COMPONENT", "RUNNING", "HOSTS"}};
  const auto shown = policies::cluster::placeable_components | joining::components_at(listing, "disabled");
  for (const auto& row : policies::cluster::component_table())
    if (shown.has(row.id)) rows.push_back(component_row(row, listing));
  fmt::print("{}", policies::inspection::rendered(rows));
}

json::object host_named(const json::object& listing, const std::string& name) {
  for (auto& host : objects_at(listing, "items"))
    if (cell(host, "name") == name) return std::move(host);
  throw command_error(fmt::format("there is no host \"{}\"; 'troupe node list' shows the hosts", name));
}

/// Requests the change and prints its warnings. Returns the host's new generation.
auto apply_change(placement_client& cluster, const joining::placement_change& change, const json::object& listing) {
  const auto generation = cluster.change(change);
  for (const auto& warning : joining::placement_warnings(change, listing))
    fmt::print(stderr, "troupe: warning: {}\n", warning);
  return generation;
}

void add_components(placement_client& cluster, const component_settings& s, component_set added,
                    const joining::move_plan& plan = {}) {
  const auto listing = cluster.list();
  const auto before = joining::components_at(host_named(listing, s.to), "components");
  const auto generation = apply_change(cluster, {.node = s.to, .add = added, .sources = plan.sources}, listing);
  if (s.wait) cluster.wait_for(s.to, generation, s.timeout);
  if (s.json()) return;
  if (before.has_all(added))
    fmt::print("{} already has {}\n", s.to, joining::short_text(added));
  else
    fmt::print("{} added to {}\n", joining::short_text(added - before), s.to);
}

void remove_components(placement_client& cluster, const component_settings& s, const std::string& from,
                       component_set removed) {
  const auto listing = cluster.list();
  const auto host = host_named(listing, from);
  const auto present = joining::components_at(host, "components") & removed;
  const joining::placement_change change{.node = from, .remove = present};
  // A request to remove an absent kubelet would delete a Node of the same name, which may belong to a stock kubelet.
  const auto generation = present.empty() ? api::int_at(host, {"generation"}) : apply_change(cluster, change, listing);
  const bool reachable = api::bool_at(host, {"reachable"});
  if (s.wait && reachable) cluster.wait_for(from, generation, s.timeout);
  // A kubelet beside an API server can register its Node again until it stops. The repeated request deletes that Node.
  if (s.wait && reachable && present.has(component::kubelet)) cluster.change(change);
  if (s.json()) return;
  if (present.empty()) return fmt::print("{} does not have {}\n", from, joining::short_text(removed));
  fmt::print("{} removed from {}{}\n", joining::short_text(present), from,
             reachable ? "" : ", which is unreachable and applies the change when it returns");
  if (present.has(component::apiserver))
    fmt::print("Kubeconfigs that point to {} no longer work. Each API server host has one in its data directory.\n",
               from);
}

/// Asks on a terminal. A script gets a warning or an error, but never a prompt.
void confirm_reduction(const component_settings& s, const joining::move_plan& plan) {
  const bool interactive = can_prompt();
  if (!s.yes && !interactive && plan.needs_consent)
    throw command_error(plan.reduction + "; choose another host with --to, or confirm with --yes");
  fmt::print(stderr, "troupe: warning: {}\n", plan.reduction);
  if (s.yes || !interactive) return;
  // A script that was started from a terminal may be unattended.
  constexpr int prompt_timeout_ms = 60'000;
  if (!prompt_to_continue(prompt_timeout_ms))
    throw command_error("canceled; nothing was changed. To skip this question, use --yes");
}

/// A replicated shard that names its hosts would otherwise lose a replica when the store moves.
void replace_shard_host(placement_client& cluster, const std::string& from, const std::string& to) {
  constexpr std::chrono::seconds retry_for{30};
  const auto map = cluster.request("/troupe/v1/store/shards", {}, "shards", retry_for);
  for (const auto& shard : api::list_at(map, {"shards"})) {
    auto hosts = api::strings_at(shard, {"hosts"});
    if (hosts.size() < 2 || std::ranges::count(hosts, to) > 0 || std::erase(hosts, from) == 0) continue;
    hosts.push_back(to);
    const auto id = api::int_at(shard, {"id"});
    const json::object body{{"shard", id}, {"hosts", json::array(hosts.begin(), hosts.end())}};
    std::ignore = cluster.request("/troupe/v1/store/shards/hosts", json::serialize(body), "shards", retry_for);
    fmt::print(stderr, "moving shard {} from {} to {}\n", id, from, to);
  }
}

void move_components(placement_client& cluster, const component_settings& s) {
  const auto listing = cluster.list();
  if (!s.from.empty()) host_named(listing, s.from);
  const auto plan = unwrap(joining::plan_move(s.components(), s.from, s.to, listing));
  if (!plan.reduction.empty()) confirm_reduction(s, plan);
  add_components(cluster, s, s.components(), plan);
  for (const auto& [host, removed] : plan.sources) {
    try {
      if (removed.has(component::store)) replace_shard_host(cluster, host, s.to);
      remove_components(cluster, s, host, removed);
    } catch (const command_error& error) {
      throw command_error(fmt::format("{} now runs on {}, but its removal from {} failed: {}",
                                      joining::short_text(removed), s.to, host, error.what()));
    }
  }
}

CLI::App* declare_component_change(CLI::App& parent, const std::shared_ptr<component_settings>& s, const char* name,
                                   const char* description) {
  auto* command = parent.add_subcommand(name, description);
  command->add_option("name", s->names, "Components or roles, as shown by 'troupe component list'")->required();
  add_unit_flag(*command, "--timeout", s->timeout, units::whole_seconds(units::second),
                "How long to wait for a host to apply the change");
  declare_choice(*command, s);
  return command;
}

} // namespace

command_runner declare_component(CLI::App& app) {
  auto s = std::make_shared<component_settings>();
  auto* command = app.add_subcommand("component", "Show and change which hosts run which components");
  command->require_subcommand(1);
  command->footer("The components are store, apiserver, scheduler, controller-manager, cloud-controller, metrics,\n"
                  "dns, kubelet, proxy and ingress. A change of store, apiserver or kubelet restarts the host's\n"
                  "process. Its containers keep running unless the kubelet is removed.\n\n"
                  "Examples:\n  troupe component list\n  troupe component move scheduler --to host3");

  auto* listing = command->add_subcommand("list", "List the components and their hosts");
  declare_choice(*listing, s);
  listing->footer("Examples:\n  troupe component list\n  troupe component list -o yaml");

  auto* adding = declare_component_change(*command, s, "add", "Start components on a host");
  adding->add_option("--to", s->to, "Host that gets the components")
      ->type_name("HOST")
      ->required()
      ->transform(bare_node_name);
  adding->footer("A host that gets apiserver also receives the cluster's keys.\n\n"
                 "Examples:\n  troupe component add dns --to host3\n  troupe component add store apiserver --to host2");

  auto* removing = declare_component_change(*command, s, "remove", "Stop components on a host");
  removing->add_option("--from", s->from, "Host that loses the components")
      ->type_name("HOST")
      ->required()
      ->transform(bare_node_name);
  removing->footer("The command fails if the cluster needs a component and no other host has it. Drain a node before\n"
                   "you remove its kubelet.\n\nExamples:\n  troupe component remove ingress --from host2");
  for (auto* each : {adding, removing})
    each->add_flag("--wait,!--no-wait", s->wait, "Wait until the host has applied the change");

  auto* moving = declare_component_change(*command, s, "move", "Move components to another host");
  moving->add_option("--to", s->to, "Host that gets the components")
      ->type_name("HOST")
      ->required()
      ->transform(bare_node_name);
  moving->add_option("--from", s->from, "Host that loses the components (default: their leader or their only host)")
      ->type_name("HOST")
      ->transform(bare_node_name);
  moving->add_flag("-y,--yes", s->yes, "Do not ask before reducing the number of replicas");
  moving->footer("The components start on the new host before they stop on the old one, so the number of replicas\n"
                 "stays the same. If the new host already has a component, the command asks first.\n\n"
                 "Examples:\n  troupe component move scheduler --to host3\n"
                 "  troupe component move store --from host1 --to host4");
  return [=]() -> std::optional<int> {
    if (!*command) return std::nullopt;
    const auto named = *listing ? component_set{} : s->components();
    placement_client cluster(*s, s->timeout);
    if (*adding) add_components(cluster, *s, named);
    if (*removing) remove_components(cluster, *s, s->from, named);
    if (*moving) move_components(cluster, *s);
    if (*listing || s->json()) print_components(*s, cluster.list());
    return 0;
  };
}

} // namespace troupe::tools
