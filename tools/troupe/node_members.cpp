#include "net/certificates/files.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/cluster/join/restoration.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "tools/options/object_argument.hpp"
#include "tools/troupe/master.hpp"
#include "tools/troupe/placement_client.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/settings.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <map>

namespace troupe::tools {

using actors::cluster::saved_roster;

namespace {

namespace json = api::json;

struct member_settings : cluster_choice {
  std::vector<std::string> names;
};

/// When the kubelets of workers were last heard, by node; those of others have none.
std::map<std::string, std::string> last_signs(api_client& cluster) {
  std::map<std::string, std::string> out;
  if (const auto leases = cluster.get("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"))
    for (const auto& item : objects_at(*leases, "items"))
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

int list_nodes(const member_settings& s) {
  const auto cluster = connect_cluster(s);
  auto found = unwrap(cluster->get("/troupe/v1/nodes"));
  add_signs(*cluster, found);
  if (s.json()) {
    print_document(found, s.format);
    return 0;
  }
  auto nodes = objects_at(found, "items");
  for (auto& node : nodes) {
    node["status"] = status_of(node);
    node["roles"] = roles_cell(node);
  }
  print_objects(nodes, {{"ID", "id"}, {"NAME", "name"}, {"ROLES", "roles"}, {"ADDRESS", "address"},
                        {"POD-CIDR", "podCIDR"}, {"VERSION", "program"}, {"JOINED", "joined"}, {"STATUS", "status"}});
  return 0;
}

/// Names of nodes are DNS names; anything else is not sent as part of a path.
bool is_name(const std::string& text) {
  return !text.empty() && text.size() <= 253 &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string::npos;
}

/// A lost node must be removable, so its volumes do not prevent the removal.
std::string volume_warning(api_client& cluster, const std::string& node) {
  const auto all = cluster.get("/api/v1/persistentvolumes");
  if (!all) return fmt::format("warning: cannot check {} for local volumes: {}\n", node, all.error().message);
  std::string names;
  for (const auto& item : objects_at(*all, "items")) {
    const corev1::persistent_volume volume(item);
    if (volume.spec().csi().volume_attributes()[policies::volumes::node_attribute] != node) continue;
    const auto claim = volume.spec().claim_ref();
    names += claim ? fmt::format("  {}/{}\n", claim.ns(), claim.name()) : fmt::format("  {}\n", volume.name());
  }
  if (names.empty()) return {};
  return fmt::format("warning: the data of these volumes stays on {0}, so their pods cannot run:\n{1}"
                     "To get it, join the host again and run 'troupe volume move --from {0} --to NODE'.\n"
                     "If the host is lost, turn it off, and run 'troupe backup restore --all --node NODE'.\n",
                     node, names);
}

int remove_nodes(const member_settings& s) {
  const auto cluster = connect_cluster(s);
  json::array removed;
  for (auto& name : s.names) {
    if (!is_name(name)) return complain(fmt::format("\"{}\" is not a valid node name; see 'troupe node list'", name));
    const auto warning = volume_warning(*cluster, name); // The removal can stop this API server.
    const auto path = "/troupe/v1/nodes/" + name;
    const auto started = std::chrono::steady_clock::now();
    auto response = cluster->remove(path);
    while (!response && keeps_waiting_for_store(response.error(), started, default_store_wait))
      response = cluster->remove(path);
    print_response_warning(unwrap(std::move(response)));
    if (!s.json()) fmt::print("node {} removed\n", name);
    fmt::print(stderr, "{}", warning);
    removed.emplace_back(name);
  }
  if (s.json()) print_document(json::object{{"removed", std::move(removed)}}, s.format);
  return 0;
}

int readdress_nodes(const std::string& data_dir, const std::vector<std::string>& assignments) {
  const auto known = saved_roster(data_dir);
  if (known.empty()) return complain(fmt::format("cannot read the nodes in {}/roster.json", data_dir));
  const auto nodes = unwrap(policies::joining::with_addresses(known, assignments));
  unwrap(net::certificates::save_public(data_dir + "/roster.json", policies::cluster::encode(nodes)));
  std::vector<std::vector<std::string>> rows{{"CONTROL-PLANE NODE", "ADDRESS"}};
  for (const auto& node : nodes)
    if (node.control_plane && !node.removed) rows.push_back({node.name, node.address});
  fmt::print("{}\nStart this node to use these addresses. If it is running, stop it and repeat this command first.\n",
             policies::inspection::rendered(rows));
  return 0;
}

} // namespace

command_runner declare_node_members(CLI::App& node) {
  auto s = std::make_shared<member_settings>();
  node.require_subcommand(0, 1);
  auto* listing = node.add_subcommand("list", "List the nodes of the cluster");
  declare_choice(*listing, s);
  listing->footer(
      "ROLES also lists components that are not part of a whole role.\n"
      "STATUS shows whether a node responds now. For an unresponsive worker, it shows the last heartbeat.\n\n"
      "Examples:\n  troupe node list\n  troupe node list -o json");
  auto* removing = node.add_subcommand("remove", "Remove nodes from the cluster permanently");
  removing->add_option("name", s->names, "Names of the nodes, as shown by 'troupe node list'")
      ->required()
      ->transform(bare_node_name);
  declare_choice(*removing, s);
  removing->footer(
      "The node loses its vote in the store, its certificate and its API objects, and its pods are recreated on other\n"
      "nodes. 'kubectl delete node' has the same effect. To join the machine again, run 'troupe node reset' on it and\n"
      "then 'troupe join TOKEN'.\n\n"
      "Local volumes stay on the node. Move them first with 'troupe volume move --from NAME --to NODE'.\n\n"
      "Examples:\n  troupe node remove host3");
  auto* readdressing = node.add_subcommand("readdress", "Tell this node the new addresses of the control-plane nodes");
  readdressing->add_option("addresses", s->names, "Nodes and their addresses, as NAME=ADDRESS")->required();
  readdressing->add_option("--data-dir", s->data_dir, "Data directory of this node")->envname("TROUPE_DATA_DIR");
  readdressing->footer("Nodes on one LAN find each other after their addresses change. Without multicast, stop\n"
                       "each node, run this command on it, and start it again.\n\n"
                       "Examples:\n  troupe node readdress host1=10.1.0.1 host2=10.1.0.2 host3=10.1.0.3");
  return [=]() -> std::optional<int> {
    if (*readdressing) return readdress_nodes(s->data_dir.empty() ? local_data_dir() : s->data_dir, s->names);
    if (*listing) return list_nodes(*s);
    if (*removing) return remove_nodes(*s);
    return std::nullopt;
  };
}

} // namespace troupe::tools
