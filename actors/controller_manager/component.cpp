#include "actors/controller_manager/component.hpp"
#include "actors/controller_manager/autoscaler.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "actors/controller_manager/garbage.hpp"
#include "actors/controller_manager/storage_migrator.hpp"
#include "actors/framework/base/time_zones.hpp"
#include "actors/framework/controller/child.hpp"
#include "actors/framework/controller/controller.hpp"
#include "actors/framework/settings/stored.hpp"
#include "actors/framework/settings/table.hpp"
#include "net/process/process.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/views/certificates_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/controller_manager/certificates/bootstrap_token.hpp"
#include "policies/controller_manager/certificates/signing_request.hpp"
#include "policies/controller_manager/helm/helm_chart.hpp"
#include "policies/controller_manager/node/pod_cidr.hpp"

namespace troupe::actors::controller {

/// Follows no objects until the cluster has the type HelmChart.
[[nodiscard]] binding helm_charts(const policies::helm::proxy_settings& proxy);

namespace helm = policies::helm;

namespace {

helm::table_source helm_tables(const tables& view) {
  return [&view](const api::group_resource& type) -> const api::object_table& { return view.of(type); };
}

helm::proxy_settings helm_proxy(const process_config& host) {
  return {net::process::inherited({"HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy"}),
          ".svc,." + host.domain + "," + host.cluster_cidr + "," + host.service_cidr};
}

std::vector<api::group_resource> helm_types(const policies::schema::registry& types) {
  if (types.find_stored(helm::charts_type) == nullptr) return {};
  std::vector out{helm::crds_type,     helm::charts_type,     helm::jobs_type,     helm::secrets_type,
                  helm::bindings_type, helm::namespaces_type, helm::endpoints_type};
  if (types.find_stored(helm::configs_type) != nullptr) out.push_back(helm::configs_type);
  return out;
}

} // namespace

binding helm_charts(const helm::proxy_settings& proxy) {
  return {.name = "helm",
          .types = {},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                for (const auto& key : helm::affected_charts(helm_tables(view), type, c.after ? *c.after : *c.before))
                  add(key);
              },
          .plan = [proxy](const tables& view, const api::object_key& key,
                          api::time_point now) { return helm::plan_chart(helm_tables(view), key, now, proxy); },
          .more_types = helm_types,
          .keys_of = helm::charts_type};
}

// The controllers that let a stock kubelet join.

/// `authority` is the cluster's CA as PEM.
[[nodiscard]] binding cluster_info(std::string authority);
[[nodiscard]] binding node_approval(controllers::certificate_maker maker, controllers::reserved_names reserved);
[[nodiscard]] binding pod_cidrs(const std::string& cluster_cidr);

namespace {

void enqueue_undecided_requests(const tables& view, const enqueue& add) {
  for (const auto& request : view.of(controllers::signing_requests_type))
    if (certificatesv1::certificate_signing_request(*request).status().conditions().empty()) add(request->key());
}

bool changes_addresses(const informer::change& c) {
  const auto addresses = [](const api::object& node) { return corev1::node(node).status().addresses(); };
  return !c.before || !c.after || !text::equal_json(addresses(*c.before).document(), addresses(*c.after).document());
}

} // namespace

binding cluster_info(std::string authority) {
  static const api::group_resource config_maps{"", "configmaps"}, secrets{"", "secrets"};
  return {.name = "bootstrap-signer",
          .types = {config_maps, secrets},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables&, const enqueue& add) {
                const auto& object = *(c.after ? c.after : c.before);
                if (type == secrets ? controllers::is_bootstrap_token(object)
                                    : object.ns() == "kube-public" && object.name() == "cluster-info")
                  add(controllers::cluster_info_key);
              },
          .plan =
              [authority = std::move(authority)](const tables& view, const api::object_key&, api::time_point now) {
                return controllers::plan_cluster_info({view.of(config_maps), view.of(secrets), view.members, authority},
                                                      now);
              },
          .member_keys = [](const tables&, const enqueue& add) { add(controllers::cluster_info_key); }};
}

binding node_approval(controllers::certificate_maker maker, controllers::reserved_names reserved) {
  return {.name = "certificatesigningrequest-approving",
          .types = {controllers::signing_requests_type, nodes, policies::strategy::ranges_type},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                if (type == controllers::signing_requests_type)
                  own_key(c, add);
                else if (type != nodes || changes_addresses(c))
                  enqueue_undecided_requests(view, add);
              },
          .plan =
              [maker = std::move(maker), reserved = std::move(reserved)](const tables& view, const api::object_key& key,
                                                                         api::time_point now) {
                return controllers::plan_node_approval({view.of(controllers::signing_requests_type), view.of(nodes),
                                                        view.of(policies::strategy::ranges_type), view.members,
                                                        reserved, maker},
                                                       key, now);
              },
          .member_keys = enqueue_undecided_requests};
}

binding pod_cidrs(const std::string& cluster_cidr) {
  return {.name = "node-ipam",
          .types = {nodes},
          .keys =
              [cluster_cidr](const api::group_resource&, const informer::change& c, const tables&, const enqueue& add) {
                if (c.after && controllers::lacks_pod_cidr(*c.after, cluster_cidr)) add(c.after->key());
              },
          .plan =
              [cluster_cidr, offers = std::make_shared<controllers::pod_cidr_offers>()](
                  const tables& view, const api::object_key& key, api::time_point) {
                return controllers::plan_pod_cidr({view.of(nodes), view.members, cluster_cidr}, key, *offers);
              },
          .member_keys =
              [cluster_cidr](const tables& view, const enqueue& add) {
                for (const auto& node : view.of(nodes))
                  if (controllers::lacks_pod_cidr(*node, cluster_cidr)) add(node->key());
              }};
}

namespace {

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
