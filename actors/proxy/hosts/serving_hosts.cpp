#include "actors/proxy/hosts/serving_hosts.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/proxy/hosts/dns_service.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include <algorithm>

namespace troupe::actors::traffic {

namespace {

namespace policy = policies::traffic;
namespace services = policies::services;
using policies::controllers::plan;
using policies::ingress::classes_type;
using policy::component;

// All other keys are those of Nodes.
const api::object_key leases_key{std::string(services::host_lease_namespace), "hosts"},
    class_key{"ingressclasses", "troupe"};

/// Creates an object after it has been missing for a while, so that a new cluster's bootstrap and a user who replaces
/// the object go first.
class delayed_creation {
public:
  void reset() { due_.reset(); }
  void add_to(plan& out, const api::group_resource& type, api::json::object body, api::time_point now) {
    const auto due = due_.value_or(now + std::chrono::seconds(2));
    due_ = due;
    if (now < due) return out.look_again_after(due - now);
    auto step = policies::controllers::create(type, std::move(body));
    step.exists_is_success = true;
    out.then(std::move(step));
  }

private:
  std::optional<api::time_point> due_;
};

struct planner {
  std::string dns_address;
  delayed_creation dns_service{}, ingress_class{};
  bool class_seen = false; ///< A class that the user deletes stays deleted until the controller restarts.

  plan plan_dns(const controller::tables& view, const host_table& hosts, api::time_point now) {
    const auto service = view.of(policy::services_type).find(policy::dns_service_key);
    auto out = policy::plan_dns_service(service, view.of(policy::slices_type), hosts, reports_in(view));
    if (service || hosts.disabled.has(component::dns))
      dns_service.reset();
    else
      dns_service.add_to(out, policy::services_type, policy::dns_service(dns_address), now);
    return out;
  }

  plan plan_class(const api::object_table& classes, const host_table& hosts, api::time_point now) {
    plan out;
    const auto own = classes.find({"", class_key.name});
    const bool disabled = hosts.disabled.has(component::ingress);
    class_seen = !disabled && (class_seen || own);
    if (disabled && own && !own->deleting() &&
        networkingv1::ingress_class(*own).spec().controller() == policies::ingress::controller_name)
      out.then(policies::controllers::remove(classes_type, *own));
    if (disabled || class_seen) return out;
    const bool first = std::ranges::none_of(classes, [](auto& each) { return policies::ingress::is_default(*each); });
    ingress_class.add_to(out, classes_type, policies::ingress::own_class(first), now);
    return out;
  }
};

void add_all_keys(const controller::tables& view, const controller::enqueue& add) {
  for (const auto& key : {policy::dns_service_key, leases_key, class_key})
    add(key);
  for (const auto& node : view.of(policy::nodes_type))
    add(node->key());
}

void add_keys(const api::group_resource& type, const informer::change& c, const controller::tables& view,
              const controller::enqueue& add) {
  const auto& object = *(c.after ? c.after : c.before);
  if (type == policy::services_type) {
    if (object.name() == policy::dns_service_key.name) add(policy::dns_service_key);
  } else if (type == policy::slices_type) {
    if (object.ns() == policy::dns_service_key.ns && services::is_builtin_dns_slice(object))
      add(policy::dns_service_key);
  } else if (type == classes_type) {
    add(class_key);
  } else if (type == policy::nodes_type) {
    add(object.key());
    if (changes_report(c, services::dns_port_annotation)) add(policy::dns_service_key);
  } else if (object.ns() == services::host_lease_namespace) {
    if (changes_report(c, services::dns_port_annotation) || changes_report(c, services::ingress_ports_annotation))
      add_all_keys(view, add);
    else if (!c.after || (!c.before && policy::is_host_lease(object)))
      add(leases_key); // The pass reads all Leases, so it must not run for each node that joins.
  }
}

} // namespace

host_binding serving_hosts_controller(const std::string& dns_address) {
  host_binding out;
  out.what.name = "serving-hosts";
  out.what.types = {policy::services_type, policy::slices_type, policy::nodes_type, policy::leases_type, classes_type};
  out.what.keys = add_keys;
  out.all_keys = add_all_keys;
  out.watches = [](const policies::cluster::node_record& member) {
    return member.components().has_any(policies::cluster::worker_components);
  };
  out.what.plan = [known = out.hosts, state = std::make_shared<planner>(planner{dns_address})](
                      const controller::tables& view, const api::object_key& key, api::time_point now) -> plan {
    const auto& hosts = *known;
    if (!hosts) return {};
    if (key == policy::dns_service_key) return state->plan_dns(view, *hosts, now);
    if (key == class_key) return state->plan_class(view.of(classes_type), *hosts, now);
    if (key == leases_key) return policy::plan_host_leases(*hosts, reports_in(view));
    const auto node = view.of(policy::nodes_type).find(key);
    return node ? policy::plan_node_annotations(*node, *hosts, reports_in(view)) : plan{};
  };
  return out;
}

} // namespace troupe::actors::traffic
