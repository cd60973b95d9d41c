#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/cause.hpp"
#include "actors/framework/informer/history.hpp"
#include "actors/scheduler/scheduler.hpp"
#include "actors/framework/informer/apply.hpp"
#include "policies/api/pod.hpp"
#include "policies/framework/health/problems/device_taint_rules_unavailable.hpp"
#include <algorithm>

namespace troupe::actors::scheduler {

void scheduler_state::process_backlog() {
  backlog.process([this](const informer::update& u) { pods_changed(u); });
  if (!backlog.empty()) return self->defer("process_backlog", [this] { process_backlog(); });
  wake();
  arm();
}

void scheduler_state::changed(const informer::update& u) {
  if (u.type.resource == "poddisruptionbudgets")
    budgets_changed(u);
  else if (u.type.resource == "nodes")
    nodes_changed(u);
  else if (u.type.resource == "namespaces")
    namespaces_changed(u);
  else if (u.type.resource == "services")
    informer::apply(all.services, u);
  else if (u.type.group == policies::dra::claims_type.group)
    devices_changed(u);
  else
    storage_changed(u);
  wake();
  arm();
}

void scheduler_state::budgets_changed(const informer::update& u) {
  if (u.replace) all.budgets.clear();
  budgets_known = true;
  for (auto& c : u.changes) {
    if (c.after)
      all.budgets.put(*c.after);
    else if (c.before)
      all.budgets.erase(c.before->key());
  }
}

void scheduler_state::pods_changed(const informer::update& u) {
  if (u.replace) {
    pods_known = true;
    api::object_table there;
    informer::apply(there, u);
    auto known = queue.keys();
    for (auto& [key, pod] : all.pods())
      known.push_back(key);
    for (auto& key : known)
      if (!there.find(key)) pod_gone(key);
  }
  for (auto& c : u.changes) {
    if (c.after)
      pod_seen(c.after);
    else if (c.before)
      pod_gone(c.before->key());
  }
}

void scheduler_state::pod_seen(const api::object_ptr& object) {
  auto key = object->key();
  if (api::is_terminal(*object)) return pod_gone(key);
  auto on_node = all.find_pod(key);
  if (on_node && on_node->uid != object->uid()) {
    pod_gone(key); // A new pod under an old name.
    on_node = nullptr;
  }
  const corev1::pod_spec spec = object->spec();
  if (!spec.node_name().empty()) {
    causes.erase(key);
    bool news = assumed.erase(key) != 0 || !on_node || !text::equal_json(on_node->object->labels(), object->labels());
    queue.erase(key);
    volume_claims.forget(key);
    device_claims.forget(key, true);
    all.withdraw(key);
    const auto bound = scheduling::make_bound_pod_info(object);
    all.put_pod(bound);
    resizes.observe(*bound);
    if (news) pod_came(std::string(spec.node_name()));
    return;
  }
  if (on_node) return; // Assumed, and this version is from before the binding.
  if ((spec.scheduler_name().empty() ? "default-scheduler" : spec.scheduler_name()) != config.scheduler_name) return;
  if (object->deleting()) {
    queue.erase(key);
    all.withdraw(key);
    return;
  }
  if (policies::dra::has_claims(*object)) {
    follow_devices();
    // It comes again when the controller has made its claims.
    auto claims = policies::dra::claims_of(*object);
    if (std::ranges::any_of(claims, [](auto& each) { return each.claim.empty(); })) return queue.erase(key);
  }
  auto pod = scheduling::make_pod_info(object);
  if (!pod->nominated_node.empty()) all.nominate(pod, pod->nominated_node);
  queue.put(pod, self->clock().now());
  causes.add(key, informer::cause_of(*object));
}

void scheduler_state::retry_after(scheduling::cluster_event event) {
  event.devices = &all.devices;
  queue.moved(how.plugins(), event, self->clock().now());
}

void scheduler_state::pod_came(const std::string& node) {
  if (queue.unschedulable() == 0) return;
  scheduling::cluster_event event{scheduling::cluster_event::kind::pod_added, nullptr, all.find(node)};
  retry_after(event);
}

void scheduler_state::storage_changed(const informer::update& u) {
  auto& type = u.type.resource;
  auto& table = type == "persistentvolumeclaims" ? all.storage.claims
                : type == "persistentvolumes"    ? all.storage.volumes
                : type == "csinodes"             ? all.storage.node_drivers
                : type == "csidrivers"           ? all.storage.drivers
                : type == "csistoragecapacities" ? all.storage.capacities
                                                 : all.storage.classes;
  storage_known.insert(type);
  if (u.replace) table.clear();
  for (auto& c : u.changes) {
    if (!c.after) {
      table.erase(c.before->key());
      continue;
    }
    // What this scheduler has written itself may be known already.
    auto known = table.find(c.after->key());
    if (!known || known->revision() < c.after->revision() || known->uid() != c.after->uid() || informer::is_reverted(c))
      table.put(c.after);
    // Room for volumes is in a namespace, and yet for all.
    auto* about = type == "csistoragecapacities" ? nullptr : &*c.after;
    retry_after({scheduling::cluster_event::kind::storage_changed, nullptr, nullptr, about});
  }
  const tracing::scope span(informer::last_cause_in(u), "check volumes");
  volume_claims.check();
}

void scheduler_state::follow_devices() {
  if (std::exchange(follows_devices, true)) return;
  for (auto* type : {&policies::dra::claims_type, &policies::dra::slices_type, &policies::dra::taint_rules_type})
    dependencies(self, directory).follow(type->text());
  start_task(detect_missing_taint_rules());
}

/// An API server of an older release has no DeviceTaintRules, so no list ever arrives. Only its types prove that: after
/// a failed request, there may still be rules.
task<> scheduler_state::detect_missing_taint_rules() {
  constexpr caf::timespan interval = std::chrono::seconds(2);
  const auto& type = policies::dra::taint_rules_type;
  while (true) {
    co_await wait_for(self->core(), interval);
    if (devices_known.contains(type.resource)) co_return;
    const auto types = env->types();
    if (const auto* known = types->find_stored(type); !known || !known->stored()) break;
    health::reporter(*self).set(health::device_taint_rules_unavailable, "",
                                "the rules are not loaded, so pods that need devices stay Pending");
  }
  health::reporter(*self).raise(health::device_taint_rules_unavailable, "",
                                "the API server runs a release without them, so the scheduler ignores them",
                                std::chrono::seconds(0));
  devices_known.insert(type.resource);
  resume();
}

bool scheduler_state::knows_devices_for(const scheduling::pod_info& pod) const {
  constexpr std::size_t device_types = 4;
  if (devices_known.size() == device_types) return true;
  if (!pod.requests.scalars.empty() && !devices_known.contains(policies::dra::classes_type.resource)) return false;
  return !scheduling::uses_devices(pod, all.devices);
}

void scheduler_state::devices_changed(const informer::update& u) {
  devices_known.insert(u.type.resource);
  if (u.type == policies::dra::taint_rules_type)
    health::reporter(*self).set(health::device_taint_rules_unavailable, "", "");
  if (u.replace) all.devices.clear(u.type);
  bool helps_all = u.replace || u.type != policies::dra::claims_type;
  for (auto& c : u.changes) {
    all.devices.change(u.type, c.before.pointer(), c.after.pointer());
    helps_all |=
        c.before && policies::dra::allocation_of(*c.before) && !(c.after && policies::dra::allocation_of(*c.after));
    if (!helps_all) wake_for_devices(c.after ? &*c.after : &*c.before);
  }
  if (u.type == policies::dra::claims_type) device_claims.claims_seen(u.revision);
  if (!all.devices.classes().empty()) follow_devices();
  if (helps_all) wake_for_devices(nullptr);
  device_claims.check();
}

void scheduler_state::wake_for_devices(const api::object* claim) {
  retry_after({scheduling::cluster_event::kind::devices_changed, nullptr, nullptr, claim});
}

void scheduler_state::pod_gone(const api::object_key& key) {
  causes.erase(key);
  volume_claims.forget(key);
  device_claims.forget(key, true);
  assumed.erase(key);
  queue.erase(key);
  all.withdraw(key);
  auto pod = all.erase_pod(key);
  if (!pod) return;
  scheduling::cluster_event event{scheduling::cluster_event::kind::pod_removed, nullptr, all.find(pod->node_name)};
  retry_after(event);
}

void scheduler_state::nodes_changed(const informer::update& u) {
  if (u.replace) {
    nodes_known = true;
    api::object_table there;
    informer::apply(there, u);
    std::vector<std::string> gone;
    for (auto* node : all.order())
      if (!there.find({"", node->name()})) gone.push_back(node->name());
    for (auto& node : gone)
      all.erase_node(node);
  }
  for (auto& c : u.changes) {
    if (c.after)
      node_seen(c.after);
    else if (c.before)
      all.erase_node(std::string(c.before->name()));
  }
}

void scheduler_state::node_seen(const api::object_ptr& object) {
  using kind = scheduling::cluster_event::kind;
  auto* known = all.find(object->name());
  scheduling::node_info before{std::string(object->name())};
  if (known) before.set_object(known->object());
  all.put_node(object);
  auto* after = all.find(object->name());
  if (known && before.offers_the_same(*after)) return; // A heartbeat.
  retry_after({known ? kind::node_updated : kind::node_added, known ? &before : nullptr, after});
}

void scheduler_state::namespaces_changed(const informer::update& u) {
  namespaces_known = true;
  for (auto& c : u.changes) {
    if (c.after)
      all.put_namespace(c.after);
    else if (c.before)
      all.erase_namespace(std::string(c.before->name()));
  }
}

} // namespace troupe::actors::scheduler
