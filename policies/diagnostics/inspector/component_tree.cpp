#include "policies/diagnostics/inspector/component_tree.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <span>

namespace troupe::policies::inspection {

namespace {

constexpr std::string_view shared_group = "shared";
constexpr std::size_t folded_siblings_min = 4;

/// The full names or kinds of the topmost actors of each component.
constexpr std::pair<std::string_view, std::string_view> group_roots[] = {
    {"store", "store store_transport shards mover autopilot etcd"},
    {"apiserver", "apiserver types outbound caches references excerpts registrar bootstrap access_defaults controller "
                  "stock_nodes role_label settings_controller backup backup_schedule manifest_applier "
                  "manifest_transfer"},
    {"scheduler", "election/kube-scheduler"},
    {"controller-manager", "election/kube-controller-manager type_mirror"},
    {"cloud-controller", "election/troupe-cloud-controller cloud_provider controller/cloud"},
    {"metrics", "metrics"},
    {"dns", "dns"},
    {"kubelet", "node node_conditions kubelet_port"},
    {"proxy", "proxy proxy_kernel masquerade speaker routes routes_kernel wireguard network_policy"},
    {"ingress", "ingress ingress_withdrawal"},
};

std::string_view kind_of(const actor_sample& actor) {
  return std::string_view(actor.shown_name()).substr(0, actor.shown_name().find('/'));
}

std::string_view group_of(const actor_sample& actor, std::string_view parent_group) {
  std::string_view own = shared_group;
  for (const auto& [group, roots] : group_roots)
    for (const auto root : text::split(roots, ' '))
      if (root == actor.shown_name() || root == kind_of(actor) || root == actor.name) own = group;
  // The cloud controller may run under the Lease of the controller manager.
  return parent_group == shared_group || own == "cloud-controller" ? own : parent_group;
}

struct totals {
  std::uint64_t mailbox = 0, restarts = 0;
  double per_second = 0, busy = 0;
  bool needs_attention = false;

  void add(const totals& other) {
    mailbox += other.mailbox;
    restarts += other.restarts;
    per_second += other.per_second;
    busy += other.busy;
    needs_attention = needs_attention || other.needs_attention;
  }
};

totals totals_of(const actor_row& row) {
  return {row.actor.mailbox, row.actor.restarts, row.per_second, row.busy, row.actor.paused || row.actor.restarts > 0};
}

/// A node, a component, an actor or a set of folded actors.
struct tree_entry {
  std::string title;
  const actor_row* row = nullptr; ///< Null unless the entry is one actor
  totals sum{};                   ///< Includes all descendants.
  std::vector<tree_entry> children{};

  void adopt(tree_entry child) {
    sum.add(child.sum);
    children.push_back(std::move(child));
  }
};

void fold_children(tree_entry& parent) {
  std::map<std::string_view, std::size_t> counts, positions;
  for (const auto& child : parent.children)
    if (!child.sum.needs_attention) ++counts[kind_of(child.row->actor)];
  std::vector<tree_entry> kept;
  for (auto& child : parent.children) {
    const auto kind = kind_of(child.row->actor);
    if (child.sum.needs_attention || counts[kind] < folded_siblings_min) {
      fold_children(child);
      kept.push_back(std::move(child));
      continue;
    }
    const auto [position, first] = positions.emplace(kind, kept.size());
    if (first) kept.push_back({fmt::format("{} ×{}", kind, counts[kind])});
    kept[position->second].sum.add(child.sum);
  }
  parent.children = std::move(kept);
}

/// `rows` are the actors of one node, sorted by ID. A parent therefore comes before its children.
std::map<std::string_view, tree_entry> groups_of(std::span<const actor_row> rows) {
  node_sample node;
  for (const auto& row : rows)
    node.actors.push_back(row.actor);
  auto group_by_id = components_by_actor(node);
  std::map<std::pair<std::string_view, std::uint64_t>, std::vector<const actor_row*>> children;
  for (const auto& row : rows) {
    const auto group = group_by_id[row.actor.id];
    const bool nested = row.actor.parent < row.actor.id && group_by_id[row.actor.parent] == group;
    children[{group, nested ? row.actor.parent : 0}].push_back(&row);
  }
  const auto add_children = [&](const auto& recurse, tree_entry& to, std::string_view group, std::uint64_t id) -> void {
    auto found = children.extract({group, id});
    if (!found) return;
    for (const auto* row : found.mapped()) {
      tree_entry child{(row->actor.paused ? "PAUSED " : "") + row->actor.shown_name(), row, totals_of(*row)};
      recurse(recurse, child, group, row->actor.id);
      to.adopt(std::move(child));
    }
  };
  std::map<std::string_view, tree_entry> out;
  for (const auto group : actor_groups)
    add_children(add_children, out[group] = {fmt::format("[{}]", group)}, group, 0);
  return out;
}

void add_lines(cells& out, const tree_entry& entry, const std::string& branch, const std::string& indent) {
  const auto shown = entry.row ? totals_of(*entry.row) : entry.sum;
  out.push_back({branch + entry.title, entry.row ? std::to_string(entry.row->actor.id) : "-",
                 std::to_string(shown.mailbox), fmt::format("{:.1f}", shown.per_second),
                 fmt::format("{:.1f}%", shown.busy * 100), std::to_string(shown.restarts)});
  for (const auto& child : entry.children) {
    const bool last = &child == &entry.children.back();
    add_lines(out, child, indent + (last ? "└─ " : "├─ "), indent + (last ? "   " : "│  "));
  }
}

} // namespace

cells component_tree(std::vector<actor_row> rows, std::string_view only) {
  std::ranges::sort(rows, {}, [](const actor_row& row) { return std::pair(row.node, row.actor.id); });
  cells out{{"NODE / [COMPONENT] / ACTOR", "ID", "MAIL", "MSG/S", "BUSY", "RESTARTS"}};
  for (auto first = rows.begin(); first != rows.end();) {
    const auto end = std::find_if(first, rows.end(), [&](const actor_row& row) { return row.node != first->node; });
    auto groups = groups_of({first, end});
    tree_entry node{first->node_name};
    for (const auto name : actor_groups) {
      auto& group = groups[name];
      if (only.empty()) fold_children(group);
      if (!group.children.empty() && (only.empty() || only == name)) node.adopt(std::move(group));
    }
    if (!node.children.empty()) add_lines(out, node, "", "");
    first = end;
  }
  return out;
}

std::map<std::uint64_t, std::string_view> components_by_actor(const node_sample& node) {
  std::map<std::uint64_t, const actor_sample*> parents_first;
  for (const auto& actor : node.actors)
    parents_first[actor.id] = &actor;
  std::map<std::uint64_t, std::string_view> out;
  for (const auto& [id, actor] : parents_first) {
    const auto parent = out.find(actor->parent);
    out[id] = group_of(*actor, parent == out.end() ? shared_group : parent->second);
  }
  return out;
}

} // namespace troupe::policies::inspection
