#include "actors/controller_manager/bindings.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/interface/taint_eviction.hpp"
#include "policies/controller_manager/node/node_eviction.hpp"
#include "policies/controller_manager/node/pod_gc.hpp"
#include <spdlog/spdlog.h>
#include <unordered_map>

namespace troupe::actors::controller {

namespace {

const api::group_resource leases{"coordination.k8s.io", "leases"};
/// The collector looks at the cluster as a whole: one key.
const api::object_key whole_cluster{"", "cluster"};
/// The node controller looks at all zones together, beside each node. Nodes have no namespace.
const api::object_key all_zones{"zones", "all"};

std::string_view ready_status(corev1::node node) {
  return api::find_condition(node.status().conditions(), "Ready").status();
}

bool same_taints(corev1::node a, corev1::node b) {
  return text::equal_json(a.spec().taints().document(), b.spec().taints().document());
}

std::string_view node_of(corev1::pod pod) { return pod.spec().node_name(); }

/// Whether a change leaves a pod where it was.
bool stays_in_place(const informer::change& c) {
  return c.before && c.after && c.before->uid() == c.after->uid() && node_of(*c.before) == node_of(*c.after);
}

bool same_tolerations(corev1::pod a, corev1::pod b) {
  return text::equal_json(a.spec().tolerations().document(), b.spec().tolerations().document());
}

/// Which pods a node has, so that a change of one node is no walk over all pods.
class pods_of_nodes {
public:
  void note(const api::object& pod) {
    if (auto node = node_of(pod); !node.empty()) keys_[std::string(node)].insert(pod.key());
  }
  void forget(const api::object& pod) { drop(node_of(pod), pod.key()); }

  /// Pods that went while nobody looked are forgotten on the way.
  void enqueue_all(std::string_view node, const api::object_table& living, const enqueue& add) {
    auto found = keys_.find(std::string(node));
    if (found == keys_.end()) return;
    for (auto& key : std::vector(found->second.begin(), found->second.end())) {
      auto pod = living.find(key);
      if (pod && node_of(*pod) == node) add(key);
      else drop(node, key);
    }
  }

  /// The pods of one node as a table of their own.
  [[nodiscard]] api::object_table of(std::string_view node, const api::object_table& living) {
    api::object_table out;
    enqueue_all(node, living, [&](auto& key) { out.put(living.find(key)); });
    return out;
  }

private:
  void drop(std::string_view node, const api::object_key& key) {
    auto found = keys_.find(std::string(node));
    if (found != keys_.end() && found->second.erase(key) && found->second.empty()) keys_.erase(found);
  }
  std::unordered_map<std::string, std::set<api::object_key>> keys_;
};

/// The node controller's memory. What was seen of a node is its own observation.
struct node_controller {
  node_control config;
  controllers::node_watch watch;
  pods_of_nodes bound;
  std::map<api::object_key, object_handle> gone; ///< of which nobody was told yet
  std::optional<api::time_point> begun;
  std::map<std::string, controllers::zone_state> told; ///< states that the log knows
  bool told_stop = false;

  void changed(const api::group_resource& type, const informer::change& c, const enqueue& add) {
    auto& any = c.after ? c.after : c.before;
    if (type == pods && stays_in_place(c)) return;
    if (type == pods) return c.after ? bound.note(*c.after) : bound.forget(*c.before);
    if (type == leases && any->ns() == "kube-node-lease") return add({"", std::string(any->name())});
    if (type != nodes) return;
    if (!c.after) {
      watch.health.erase(any->key());
      gone[any->key()] = any;
    }
    add(any->key());
    if (!c.before || !c.after || ready_status(*c.before) != ready_status(*c.after) || !same_taints(*c.before, *c.after))
      add(all_zones);
  }

  controllers::plan plan(const tables& view, const api::object_key& key, api::time_point now) {
    if (key == all_zones) return plan_zones(view, now);
    watch.look(now, config.lifecycle);
    auto node = view.of(nodes).find(key);
    auto left = gone.extract(key);
    if (!node) {
      controllers::plan out;
      if (left) out.events.push_back(controllers::removing_event(left.mapped()));
      return out;
    }
    api::object_table own_pods;
    controllers::node_lifecycle_view v{view.of(nodes), view.of(leases), own_pods, config.lifecycle};
    auto known = watch.health.find(key);
    auto latest = controllers::observe(v, key, known == watch.health.end() ? nullptr : &known->second, now);
    bool fresh = known == watch.health.end() && created_since(*node, *watch.since);
    watch.health[key] = latest;
    if (!controllers::is_healthy(*node, latest, config.lifecycle, now)) own_pods = bound.of(key.name, view.of(pods));
    auto out = controllers::plan_node_lifecycle(v, key, latest, now);
    if (fresh) out.events.push_back(controllers::registered_event(node));
    return out;
  }

  /// A new holder need not greet all nodes again.
  static bool created_since(const api::object& node, api::time_point since) {
    constexpr auto doubt = std::chrono::seconds(10);
    auto created = controllers::metadata_of(node).creation_timestamp();
    return created && *created + doubt >= since;
  }

  controllers::plan plan_zones(const tables& view, api::time_point now) {
    auto out = controllers::plan_node_eviction({view.of(nodes), view.of(leases), view.of(pods), config.lifecycle},
                                               config.rates, watch, now);
    if (!begun) begun = now;
    // Until nodes have reported for the first time, nobody learns anything from their states.
    if (*begun + config.lifecycle.grace <= now) tell_zones();
    return out;
  }

  void tell_zones() {
    std::erase_if(told, [this](auto& each) { return !watch.zones.contains(each.first); });
    for (auto& [name, zone] : watch.zones) {
      auto& state = told[name];
      if (std::exchange(state, zone.state) == zone.state) continue;
      spdlog::warn("controller: zone_state zone=\"{}\" state={} nodes={} unhealthy={} evictions_per_s={}", name,
                   policies::controllers::text(zone.state), zone.census.nodes, zone.census.unhealthy,
                   watch.all_disrupted ? 0 : zone.rate);
    }
    if (std::exchange(told_stop, watch.all_disrupted) != watch.all_disrupted)
      spdlog::warn("controller: evictions state={}", told_stop ? "stopped: no node is ready" : "resumed");
  }
};

/// The pod garbage collector's memory.
struct pod_collector {
  /// The pods that a pass reads. After a node is deleted, the next pass selects them from all pods again.
  std::optional<api::object_table> candidates;
  controllers::missing_nodes missing;
  api::time_point last;

  void changed(const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
    if (type == nodes) {
      if (!c.after) candidates.reset();
      if (!c.before || !c.after) add(whole_cluster);
      return;
    }
    if (stays_in_place(c) && api::is_active(*c.after) && !(candidates && candidates->find(c.after->key()))) return;
    if (candidates && c.before) candidates->erase(c.before->key());
    if (!c.after || !controllers::is_gc_candidate(*c.after, view.of(nodes))) return;
    // The same update may have removed the pod, and removals are passed first.
    if (const auto latest = view.of(pods).find(c.after->key()); candidates && latest) candidates->put(latest);
    if (stays_in_place(c) && !c.after->deleting()) return;
    // A pod that was deleted before it was bound has no kubelet that would finish it, nor has one whose node is gone.
    const auto node = node_of(*c.after);
    if (node.empty() ? c.after->deleting() : !view.of(nodes).find({"", std::string(node)})) add(whole_cluster);
  }

  controllers::plan plan(const tables& view, api::time_point now) {
    if (!candidates) {
      candidates.emplace();
      for (const auto& pod : view.of(pods))
        if (controllers::is_gc_candidate(*pod, view.of(nodes))) candidates->put(pod);
    }
    const controllers::pod_gc_view v{*candidates, view.of(nodes)};
    // After a pause, a missing node may have returned in the meantime.
    if (now < last || now - last > 2 * v.config.period) missing.clear();
    last = now;
    missing = controllers::observe_missing(v, missing, now);
    return controllers::plan_pod_gc(v, missing, now);
  }
};

} // namespace

binding node_lifecycle(const node_control& config) {
  auto self = std::make_shared<node_controller>();
  self->config = config;
  return {.name = "node",
          .types = {nodes, leases, pods},
          .keys = [self](const api::group_resource& type, const informer::change& c, const tables&,
                         const enqueue& add) { self->changed(type, c, add); },
          .plan = [self](const tables& view, const api::object_key& key,
                         api::time_point now) { return self->plan(view, key, now); },
          // Each new node needs one write before it can take pods, and thousands of nodes may join at once.
          .in_work_max = 128};
}

binding taint_eviction(const controllers::node_lifecycle_config& config) {
  struct memory {
    pods_of_nodes bound;
    std::optional<api::time_point> settled;
    std::set<api::object_key> waiting; ///< pods that are to be deleted later
  };
  auto known = std::make_shared<memory>();
  return {
      .name = "taint-eviction",
      .types = {pods, nodes},
      .keys =
          [known](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
            if (type == pods) {
              if (!c.after) {
                known->waiting.erase(c.before->key());
                return known->bound.forget(*c.before);
              }
              if (stays_in_place(c) && same_tolerations(*c.before, *c.after)) return;
              known->bound.note(*c.after);
              if (node_of(*c.after).empty()) return;
              // The first pass starts the grace period. Later, only a node with taints can evict the pod.
              const auto node = view.of(nodes).find({"", std::string(node_of(*c.after))});
              if (!known->settled || (node && !corev1::node(*node).spec().taints().empty())) add(c.after->key());
              return;
            }
            if (!c.after || (c.before && same_taints(*c.before, *c.after))) return;
            known->bound.enqueue_all(c.after->name(), view.of(pods), add);
          },
      .plan =
          [known, config](const tables& view, const api::object_key& key, api::time_point now) {
            // Nodes that are back have told it by then, and lost their taints.
            if (!known->settled) known->settled = now + config.grace;
            bool waits = known->waiting.erase(key) > 0;
            auto out =
                controllers::plan_taint_eviction({view.of(pods), view.of(nodes), *known->settled, waits}, key, now);
            if (out.requeue_after) known->waiting.insert(key);
            return out;
          }};
}

binding pod_gc() {
  const auto self = std::make_shared<pod_collector>();
  return {.name = "pod-garbage-collector",
          .types = {pods, nodes},
          .keys = [self](const api::group_resource& type, const informer::change& c, const tables& view,
                         const enqueue& add) { self->changed(type, c, view, add); },
          .plan = [self](const tables& view, const api::object_key&,
                         api::time_point now) { return self->plan(view, now); },
          .on_replace = [self] { self->candidates.reset(); }};
}

} // namespace troupe::actors::controller
