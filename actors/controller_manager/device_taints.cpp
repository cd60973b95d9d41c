#include "policies/controller_manager/resource_claim/device_taints.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "policies/api/devices/claim.hpp"
#include <set>

namespace troupe::actors::controller {

namespace {

namespace dra = policies::dra;

/// The controller's keys are those of pods and, without a namespace, those of DeviceTaintRules.
class device_taint_tracker {
public:
  void changed(const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
    if (type == pods) return pod_changed(c, view, add);
    if (type == dra::slices_type) return slice_changed(c, view, add);
    if (type == dra::taint_rules_type) return rule_changed(c, view, add);
    if (c.after) add_users(*c.after, add);
    for (const auto* claim : {&c.before, &c.after})
      if (*claim) for_evicting_rules(**claim, view, add);
  }

  [[nodiscard]] controllers::plan plan(const tables& view, const api::object_key& key, api::time_point now) const {
    const controllers::device_taints_view all{view.of(pods), view.of(dra::claims_type), view.of(dra::slices_type),
                                              view.of(dra::taint_rules_type), evicting_slices_};
    if (!key.ns.empty()) return controllers::plan_device_eviction(all, key, now);
    const auto count = evicted_.find(key);
    return controllers::plan_taint_rule_status(all, key, count == evicted_.end() ? 0 : count->second, now);
  }

private:
  static void add_users(const api::object& claim, const enqueue& add) {
    for (const auto user : dra::users_of(claim))
      add({std::string(claim.ns()), std::string(user.name())});
  }

  static void for_evicting_rules(const api::object& claim, const tables& view, const enqueue& visit) {
    for (const auto& rule : view.of(dra::taint_rules_type))
      if (resourcev1::device_taint_rule(*rule).spec().taint().effect() == "NoExecute" &&
          controllers::selected_devices(*rule, claim) > 0)
        visit(rule->key());
  }

  void pod_changed(const informer::change& c, const tables& view, const enqueue& add) {
    const auto& pod = c.after ? *c.after : *c.before;
    if (!dra::has_claims(pod)) return;
    add(pod.key());
    std::set<api::object_key> rules;
    for (const auto& entry : dra::claims_of(pod))
      if (const auto claim = view.of(dra::claims_type).find({std::string(pod.ns()), std::string(entry.claim)}))
        for_evicting_rules(*claim, view, [&](const api::object_key& rule) { rules.insert(rule); });
    const bool evicted =
        c.before && !controllers::is_evicted_for_device(*c.before) && controllers::is_evicted_for_device(pod);
    for (const auto& rule : rules) {
      if (evicted) ++evicted_[rule];
      add(rule);
    }
  }

  void slice_changed(const informer::change& c, const tables& view, const enqueue& add) {
    if (!c.after || !controllers::has_evicting_taint(*c.after))
      return evicting_slices_.erase((c.after ? c.after : c.before)->key());
    evicting_slices_.put(c.after);
    const auto pool = resourcev1::resource_slice(*c.after).spec().pool().name();
    for (const auto& claim : view.of(dra::claims_type))
      if (dra::allocation_of(*claim).devices().results().find_if([&](auto each) { return each.pool() == pool; }))
        add_users(*claim, add);
  }

  void rule_changed(const informer::change& c, const tables& view, const enqueue& add) {
    if (c.before && (!c.after || c.after->uid() != c.before->uid())) evicted_.erase(c.before->key());
    if (!c.after) return;
    add(c.after->key());
    if (c.before && text::equal_json(c.before->spec(), c.after->spec())) return;
    for (const auto& claim : view.of(dra::claims_type))
      if (controllers::selected_devices(*c.after, *claim) > 0) add_users(*claim, add);
  }

  api::object_table evicting_slices_;
  std::map<api::object_key, std::size_t> evicted_; ///< The number of pods, by rule.
};

} // namespace

binding device_taint_eviction() {
  const auto tracker = std::make_shared<device_taint_tracker>();
  return {.name = "device-taint-eviction",
          .types = {pods, dra::claims_type, dra::slices_type, dra::taint_rules_type},
          .keys = std::bind_front(&device_taint_tracker::changed, tracker),
          .plan = std::bind_front(&device_taint_tracker::plan, tracker)};
}

} // namespace troupe::actors::controller
