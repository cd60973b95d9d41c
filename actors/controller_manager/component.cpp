#include "actors/controller_manager/component.hpp"
#include "actors/controller_manager/autoscaler.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "actors/controller_manager/garbage.hpp"
#include "actors/controller_manager/helm.hpp"
#include "actors/controller_manager/stock_nodes.hpp"
#include "actors/controller_manager/storage_migrator.hpp"
#include "actors/framework/base/time_zones.hpp"
#include "actors/framework/controller/child.hpp"
#include "actors/framework/controller/controller.hpp"
#include "actors/framework/settings/stored.hpp"
#include "actors/framework/settings/table.hpp"
#include "net/process/process.hpp"
#include "policies/controller_manager/certificates/signing_request.hpp"
#include "policies/controller_manager/helm/helm_chart.hpp"

namespace troupe::actors::controller {

namespace {

policies::helm::proxy_settings helm_proxy(const process_config& host) {
  return {net::process::inherited({"HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy"}),
          ".svc,." + host.domain + "," + host.cluster_cidr + "," + host.service_cidr};
}

/// Suites that were written for envtest delete a namespace and then remove its finalizer themselves, without retrying
/// on a conflict. As in Kubernetes, the controller therefore leaves the namespace alone at first.
binding with_grace_period(binding deletion) {
  deletion.plan = [plan = deletion.plan](const tables& view, const api::object_key& key, api::time_point now) {
    const auto ns = view.of({"", "namespaces"}).find(key);
    const auto deleted = ns ? api::parse_time(api::string_at(ns->metadata(), {"deletionTimestamp"})) : std::nullopt;
    const auto due = deleted ? *deleted + std::chrono::seconds(5) : now;
    if (now >= due) return plan(view, key, now);
    policies::controllers::plan later;
    later.look_again_after(due - now);
    return later;
  };
  return deletion;
}

/// For controllers that follow busy types. Those that delete or release something because another object is missing,
/// such as those for quotas, namespaces and claim protection, must see each change as early as possible.
binding with_batches(binding tolerant) {
  tolerant.accepts_batches = true;
  return tolerant;
}

struct cron_options {
  std::string time_zone = "UTC";
};

error_or<> validate_time_zone(const std::string& name) {
  // The database's link "localtime" has another meaning on each host.
  return settings::require(name != "localtime" && may_be_time_zone(name),
                           name + " is not a time zone such as Europe/Paris");
}

} // namespace

void declare_settings(settings::table& table) {
  table.section(settings::help_group::general, settings::scope::cluster,
                {policies::cluster::component::controller_manager});
  table
      .add("time-zone", "ZONE", &table.edit<cron_options>().time_zone,
           "Time zone of CronJobs without timeZone (default: that of the host that creates the cluster)")
      .check([&origins = table.edit<settings::value_origins>()](const std::string& name) {
        // Databases differ between hosts, and a host that rejects a stored value cannot serve the API.
        return origins.stored.contains("time-zone") ? error_or<>() : validate_time_zone(name);
      })
      .show_default("");
  // The names and defaults are those of kube-controller-manager.
  auto& [lifecycle, rates] = table.edit<node_control>();
  table.section(settings::help_group::node_failures, settings::scope::cluster,
                {policies::cluster::component::controller_manager});
  const auto grace = units::durations(units::millisecond, units::millisecond, settings::up_to_a_week.most);
  table.add("node-monitor-grace-period", "DURATION", settings::duration_field(lifecycle.grace, grace),
            "How long a node may be unresponsive before it is marked NotReady; use at least 20s");
  table.add("node-startup-grace-period", "DURATION", settings::duration_field(lifecycle.startup_grace, grace),
            "How long a new node may be unresponsive before it is marked NotReady");
  table
      .add("node-eviction-rate", "RATE", &rates.node_eviction_rate,
           "Rate of pod eviction from failed nodes, in nodes per second per zone; 0 disables eviction")
      .non_negative();
  table
      .add("secondary-node-eviction-rate", "RATE", &rates.secondary_node_eviction_rate,
           "Eviction rate in a large, unhealthy zone")
      .non_negative();
  table
      .add("unhealthy-zone-threshold", "FRACTION", &rates.unhealthy_zone_threshold,
           "Fraction of NotReady nodes at which a zone is unhealthy; at least 3 nodes must be NotReady")
      .range(0, 1);
  table.add("large-cluster-size-threshold", "COUNT", &rates.large_cluster_size_threshold,
            "Number of nodes above which a zone is large; eviction stops in smaller unhealthy zones");
}

child_list make_children(const process_config& host, const environment_ptr& env,
                         const directory::directory_actor& directory, const reloadable<std::string>& authority_pem) {
  child_list out;
  const auto add = [&](std::function<binding()> make) {
    out.push_back(controller_child(env, directory, std::move(make)));
  };
  // The minimal controllers are those that are part of kube-apiserver in Kubernetes, and those that deletions wait for.
  for (auto make : {definition_names, definition_removal, service_addresses, flow_configuration, event_expiry,
                    claim_protection, volume_protection, local_api_services})
    add(make);
  add([env, waits = host.minimal_controllers] {
    return waits ? with_grace_period(namespace_deletion(env)) : namespace_deletion(env);
  });
  out.push_back(
      supervisor::child_of("controller/garbage-collector", garbage_collector, env, directory, controller_config{}));
  if (host.minimal_controllers) return out;

  for (auto make : {deployment, replica_set, replication_controller, endpoints, endpoint_slices, stateful_set,
                    daemon_set, job, ephemeral_volumes, claim_usage})
    add([make] { return with_batches(make()); });
  for (auto make : {mirrored_endpoints, service_account, pod_gc, resource_quota, role_aggregation, volume_attachments,
                    node_ttl, unused_tokens, bootstrap_tokens, resource_claims})
    add(make);
  add([zone = host.options.get<cron_options>().time_zone] { return cron_job(zone); });
  add(device_taint_eviction);
  add([proxy = helm_proxy(host)] { return helm_charts(proxy); });
  add([env] { return with_batches(disruption(env)); });
  add([env] { return policy_status(env); });
  add([config = host.options.get<node_control>()] { return with_batches(node_lifecycle(config)); });
  add([config = host.options.get<node_control>()] { return taint_eviction(config.lifecycle); });
  add([authority_pem] { return with_batches(root_certificate(authority_pem.get())); });
  out.back().restart_on = authority_pem.changes();
  add([authority_pem] { return with_batches(cluster_info(authority_pem.get())); });
  out.back().restart_on = authority_pem.changes();
  add([authority_pem] { return bundle_publisher(authority_pem.get()); });
  out.back().restart_on = authority_pem.changes();
  add(pod_request_cleaner);
  add([cidr = host.cluster_cidr] { return pod_cidrs(cidr); });
  for (auto make : {persistent_volumes, local_class})
    add([make, enabled = !host.disables_for_cluster(policies::cluster::component::local_storage)] {
      return make(enabled);
    });
  out.push_back(supervisor::child_of("controller/horizontal-pod-autoscaler", horizontal_autoscaler, env, directory,
                                     host.options.get<autoscaler_settings>()));
  out.push_back(storage_migrator_child(env, directory));
  return out;
}

child_list make_signers(const process_config& host, const environment_ptr& env,
                        const directory::directory_actor& directory, const reloadable<std::string>& authority_pem,
                        const signer_parts& parts) {
  child_list out;
  if (parts.tokens) {
    out.push_back(controller_child(env, directory, [=] { return account_tokens(authority_pem.get(), parts.tokens); }));
    out.back().restart_on = authority_pem.changes();
  }
  if (!parts.certificates.sign) return out;
  const controllers::reserved_names reserved{host.service_cidr, parts.server_names, host.cluster_cidr};
  out.push_back(controller_child(env, directory, [=] { return signing_requests(parts.certificates); }));
  out.push_back(controller_child(env, directory, [=] { return node_approval(parts.certificates, reserved); }));
  return out;
}

} // namespace troupe::actors::controller
