#include "tools/troupe/master.hpp"
#include "tools/troupe/members.hpp"
#include "tools/troupe/run.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <map>

namespace troupe::tools {

namespace {

namespace json = api::json;

struct member_settings {
  std::shared_ptr<cluster_choice> where = std::make_shared<cluster_choice>();
  std::vector<std::string> names;
};

/// When the kubelets of workers were last heard, by node; those of others have none.
std::map<std::string, std::string> last_signs(api_client& cluster) {
  std::map<std::string, std::string> out;
  auto leases = cluster.get("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases");
  if (!leases) return out;
  if (auto* items = api::array_at(*leases, {"items"}))
    for (auto& item : *items)
      out.emplace(api::string_at(item, {"metadata", "name"}), api::string_at(item, {"spec", "renewTime"}));
  return out;
}

/// Adds to each node "up", and to those that do not answer "why" and "silentSince". A control-plane node asks all for
/// it, so that it holds now; the question is the smallest that there is. Who may not ask learns nothing about it.
void add_signs(api_client& cluster, json::object& found) {
  auto* list = found.if_contains("items");
  auto* items = list ? list->if_array() : nullptr;
  auto answers = cluster.get("/troupe/v1/inspect/steps?objects=");
  auto* all = answers ? api::array_at(*answers, {"nodes"}) : nullptr;
  if (!items || !all) return;
  std::map<std::int64_t, std::string> silent;
  for (auto& each : *all)
    if (auto why = api::string_at(each, {"error"}); !why.empty()) silent.emplace(api::int_at(each, {"node"}), why);
  auto signs = silent.empty() ? std::map<std::string, std::string>() : last_signs(cluster);
  for (auto& item : *items) {
    auto* node = item.if_object();
    if (!node) continue;
    auto why = silent.find(api::int_at(*node, {"id"}));
    (*node)["up"] = why == silent.end();
    if (why == silent.end()) continue;
    (*node)["why"] = why->second;
    if (auto sign = signs.find(cell(*node, "name")); sign != signs.end()) (*node)["silentSince"] = sign->second;
  }
}

/// "up", "silent", or "silent since 2026-12-21T18:00:00Z" without fractions.
std::string status_of(const json::object& node) {
  if (!node.contains("up")) return "unknown";
  if (api::bool_at(node, {"up"})) return "up";
  auto since = cell(node, "silentSince");
  if (since.empty()) return "silent";
  return fmt::format("silent since {}Z", since.substr(0, since.find_first_of(".Z")));
}

int list(const member_settings& s) {
  auto cluster = open_cluster(*s.where);
  if (!cluster) return complain(cluster.error());
  auto found = (*cluster)->get("/troupe/v1/nodes");
  if (!found) return complain(found.error().message);
  add_signs(**cluster, *found);
  if (s.where->json()) {
    fmt::print("{}", s.where->text_of(*found));
    return 0;
  }
  std::vector<std::vector<std::string>> rows{
    {"ID", "NAME", "ROLES", "ADDRESS", "POD-CIDR", "VERSION", "JOINED", "STATUS"}};
  if (auto* items = api::array_at(*found, {"items"}))
    for (auto& item : *items)
      if (auto* o = item.if_object())
        rows.push_back({cell(*o, "id"), cell(*o, "name"), cell(*o, "roles"), cell(*o, "address"), cell(*o, "podCIDR"),
                        cell(*o, "program"), cell(*o, "joined"), status_of(*o)});
  fmt::print("{}", table_of(rows));
  return 0;
}

/// Names of nodes are DNS names; anything else is not sent as part of a path.
bool is_name(const std::string& text) {
  return !text.empty() && text.size() <= 253 &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string::npos;
}

int remove(const member_settings& s) {
  auto cluster = open_cluster(*s.where);
  if (!cluster) return complain(cluster.error());
  json::array gone;
  for (auto& name : s.names) {
    if (!is_name(name)) return complain(fmt::format("\"{}\" is not a valid node name; see 'troupe node list'", name));
    auto done = (*cluster)->remove("/troupe/v1/nodes/" + name);
    if (!done) return complain(done.error().message);
    if (!s.where->json()) fmt::print("node {} removed\n", name);
    gone.emplace_back(name);
  }
  if (s.where->json()) fmt::print("{}", s.where->text_of(json::object{{"removed", std::move(gone)}}));
  return 0;
}

} // namespace

std::function<std::optional<int>()> declare_node_members(CLI::App& node) {
  auto s = std::make_shared<member_settings>();
  node.require_subcommand(0, 1);
  auto* listing = node.add_subcommand("list", "List the nodes of the cluster");
  declare_choice(*listing, s->where);
  listing->footer(
      "STATUS shows whether a node responds now. For an unresponsive worker, it shows the last heartbeat.\n\n"
      "Examples:\n  troupe node list\n  troupe node list -o json");
  auto* removing = node.add_subcommand("remove", "Remove nodes from the cluster permanently");
  removing->add_option("name", s->names, "Names of the nodes, as shown by 'troupe node list'")->required();
  declare_choice(*removing, s->where);
  removing->footer(
      "The node loses its vote in the store, its certificate and its API objects, and its pods are recreated on other\n"
      "nodes. 'kubectl delete node' has the same effect. To join the machine again, run 'troupe node reset' on it and\n"
      "then 'troupe node --join TOKEN'.\n\nExamples:\n  troupe node remove host3");
  return [=]() -> std::optional<int> {
    if (*listing) return list(*s);
    if (*removing) return remove(*s);
    return std::nullopt;
  };
}

} // namespace troupe::tools
