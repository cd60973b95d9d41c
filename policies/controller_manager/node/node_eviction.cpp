#include "policies/controller_manager/node/node_eviction.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/framework/mutations.hpp"
#include <algorithm>
#include <vector>

namespace troupe::policies::controllers {

namespace {

const api::group_resource nodes_type{"", "nodes"};
constexpr std::string_view exclusion_label = "node.kubernetes.io/exclude-disruption";

/// One look at all nodes.
class zones_turn {
public:
  zones_turn(const node_lifecycle_view& view, const eviction_rates& rates, node_watch& watch, api::time_point now)
      : view_(view), rates_(rates), watch_(watch), now_(now) {}

  plan run() {
    count();
    bool was = watch_.all_disrupted;
    watch_.all_disrupted = any_counts_ && std::ranges::all_of(watch_.zones, [](auto& z) {
                             return z.second.census.nodes == 0 || z.second.state == zone_state::fully_disrupted;
                           });
    if (was && !watch_.all_disrupted) watch_.begin_anew(now_);
    if (active(mutations::bug::unbraked_eviction)) return without_brake();
    if (watch_.all_disrupted)
      take_back();
    else if (watch_.since.value() + view_.config.grace <= now_)
      give_up();
    out_.look_again_after(zones_period);
    return std::move(out_);
  }

private:
  api::duration silence(const api::object& node) const {
    auto known = watch_.health.find(node.key());
    return known == watch_.health.end() ? api::duration{0} : now_ - known->second.seen;
  }

  /// Nodes that lose the network at the same time are found silent one after the other, as their last signs of life
  /// were. Who is overdue counts, so that the first one is not given up before the others are missed.
  bool is_healthy(const api::object& node) const {
    return api::is_node_ready(node) && silence(node) < view_.config.grace / 2;
  }

  void count() {
    std::map<std::string, zone_census> counts;
    for (auto& node : view_.nodes) {
      auto& c = counts[zone_of(*node)];
      if (node->labels().contains(exclusion_label)) continue;
      any_counts_ = true;
      ++c.nodes;
      if (!is_healthy(*node)) ++c.unhealthy;
    }
    std::erase_if(watch_.zones, [&](auto& z) { return !counts.contains(z.first); });
    for (auto& [name, census] : counts) {
      auto& zone = watch_.zones[name];
      zone.census = census;
      zone.state = judge_zone(census, rates_);
      zone.rate = eviction_rate(census, zone.state, rates_);
    }
  }

  plan without_brake() {
    for (auto& [name, all] : lost())
      for (auto& node : all)
        out_.then(given_up(*node));
    out_.look_again_after(zones_period);
    return std::move(out_);
  }

  void take_back() {
    batch steps;
    for (auto& node : view_.nodes) {
      if (!is_given_up(*node) || node->deleting()) continue;
      auto body = editable(*node);
      json::array kept;
      for (auto& taint : corev1::node(*node).spec().taints().document())
        if (!is_loss_taint(taint)) kept.push_back(taint);
      corev1::node_editor(body).spec().set_taints(kept);
      steps.push_back(update(nodes_type, std::move(body)));
    }
    if (!steps.empty()) out_.reason = "no node is ready: nothing is evicted";
    out_.then(std::move(steps));
  }

  /// The nodes that may be given up, by zone; the longest silent ones first.
  std::map<std::string, std::vector<api::object_ptr>> lost() const {
    std::map<std::string, std::vector<api::object_ptr>> out;
    for (auto& node : view_.nodes) {
      auto taint = loss_taint(node->status());
      if (taint.empty() || node->deleting() || is_given_up(*node) || !is_marked(*node, taint)) continue;
      // What a former holder has found holds when this one finds it, too.
      if (is_silent(*node) && silence(*node) < view_.config.grace) continue;
      out[zone_of(*node)].push_back(node);
    }
    for (auto& [name, all] : out)
      std::ranges::stable_sort(all, std::greater{}, [this](auto& n) { return silence(*n); });
    return out;
  }

  void give_up() {
    batch steps;
    for (auto& [name, all] : lost()) {
      auto& zone = watch_.zones.at(name);
      if (zone.rate <= 0) continue;
      if (zone.next <= now_) {
        steps.push_back(given_up(*all.front()));
        zone.next = now_ + std::chrono::duration_cast<api::duration>(std::chrono::duration<double>(1 / zone.rate));
        if (all.size() == 1) continue;
      }
      out_.look_again_after(zone.next - now_);
    }
    if (!steps.empty()) out_.reason = "evicts the pods of nodes that are not ready";
    out_.then(std::move(steps));
  }

  step given_up(const api::object& node) const {
    auto body = editable(node);
    const auto taint = corev1::node_editor(body).spec().add_to_taints();
    taint.set_key(loss_taint(node.status())).set_effect("NoExecute").set_time_added(now_);
    return update(nodes_type, std::move(body));
  }

  /// Whether the node's own turn has found it lost, too; two writers at once would be in each other's way.
  static bool is_marked(corev1::node node, std::string_view taint) {
    return std::ranges::any_of(node.spec().taints(),
                               [&](auto t) { return t.key() == taint && t.effect() == "NoSchedule"; });
  }

  static bool is_silent(corev1::node node) {
    return api::find_condition(node.status().conditions(), "Ready").status() == "Unknown";
  }

  const node_lifecycle_view& view_;
  const eviction_rates& rates_;
  node_watch& watch_;
  api::time_point now_;
  bool any_counts_ = false;
  plan out_;
};

} // namespace

std::string_view text(zone_state s) noexcept {
  switch (s) {
  case zone_state::normal:
    return "Normal";
  case zone_state::partly_disrupted:
    return "PartialDisruption";
  case zone_state::fully_disrupted:
    return "FullDisruption";
  }
  return "";
}

std::string zone_of(const api::object& node) {
  auto label = [&](std::string_view name, std::string_view old) {
    auto value = label_of(node, name);
    return value.empty() ? label_of(node, old) : value;
  };
  auto region = label("topology.kubernetes.io/region", "failure-domain.beta.kubernetes.io/region");
  auto zone = label("topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone");
  if (region.empty() && zone.empty()) return {};
  return std::string(region) + "/" + std::string(zone);
}

zone_state judge_zone(const zone_census& zone, const eviction_rates& rates) noexcept {
  // Two lost nodes are no sign of a broken network, however small the zone is.
  constexpr std::size_t few = 2;
  if (zone.unhealthy > 0 && zone.unhealthy == zone.nodes) return zone_state::fully_disrupted;
  auto share = static_cast<double>(zone.unhealthy) / static_cast<double>(zone.nodes ? zone.nodes : 1);
  return zone.unhealthy > few && share >= rates.unhealthy_zone_threshold ? zone_state::partly_disrupted
                                                                         : zone_state::normal;
}

double eviction_rate(const zone_census& zone, zone_state s, const eviction_rates& rates) noexcept {
  if (s != zone_state::partly_disrupted) return rates.node_eviction_rate;
  return zone.nodes > rates.large_cluster_size_threshold ? rates.secondary_node_eviction_rate : 0;
}

void node_watch::begin_anew(api::time_point now) {
  since = now;
  for (auto& [key, seen] : health)
    seen.seen = now;
}

void node_watch::look(api::time_point now, const node_lifecycle_config& config) {
  if (!since || now < last || now - last > config.grace / 2) begin_anew(now);
  last = now;
}

plan plan_node_eviction(const node_lifecycle_view& view, const eviction_rates& rates, node_watch& watch,
                        api::time_point now) {
  watch.look(now, view.config);
  return zones_turn(view, rates, watch, now).run();
}

} // namespace troupe::policies::controllers
