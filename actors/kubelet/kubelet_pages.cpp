#include "actors/framework/base/error.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "actors/framework/metrics/process.hpp"
#include "actors/kubelet/kubelet.hpp"
#include "actors/kubelet/kubelet_metrics.hpp"
#include "actors/kubelet/pod/pod_session.hpp"
#include "policies/framework/load/cpu_load.hpp"
#include "policies/framework/metrics/exposition.hpp"
#include "policies/kubelet/pod/pod_status.hpp"
#include "policies/kubelet/stats/api_objects.hpp"
#include "policies/kubelet/stats/volume_counts.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace {

using page_answer = caf::result<std::uint32_t, std::string, std::string>;

page_answer json_page(const api::json::object& o) {
  return {std::uint32_t{200}, std::string("application/json"), api::json::serialize(o)};
}

page_answer text_page(std::uint32_t code, std::string text) {
  return {code, std::string("text/plain; charset=utf-8"), std::move(text)};
}

page_answer metrics_page(std::string text) {
  return {std::uint32_t{200}, std::string(policies::metrics::exposition_type), std::move(text)};
}

std::string probes_page(const probe_counts& counts) {
  policies::metrics::exposition out;
  out.family("prober_probe_total", "counter",
             "[BETA] Cumulative number of a liveness, readiness or startup probe for a container by result.");
  for (auto& [p, count] : counts.all())
    out.add({{"container", p.container},
             {"namespace", p.ns},
             {"pod", p.pod},
             {"pod_uid", p.uid},
             {"probe_type", p.type},
             {"result", p.result}},
            static_cast<double>(count));
  return std::move(out).text();
}

/// The kubelet actor itself serves the health checks, so they pass whenever there is a response.
std::string health_metrics_page() {
  const auto count = static_cast<double>(kubelet_metrics::instance().health_checks.load());
  const std::vector<policies::metrics::health_sample> checks{{"ping", "healthz", true, count},
                                                             {"syncloop", "healthz", true, count}};
  return policies::metrics::health_slis(checks, checks);
}

void add_volume_counts(policies::metrics::exposition& out, const pod_manager& pods) {
  policies::metrics::volume_counts volumes;
  for (auto& [uid, each] : pods.all())
    volumes.add(*each.pod);
  out.family("volume_manager_total_volumes", "gauge", "[ALPHA] Number of volumes that pods need and have.");
  for (auto& [plugin, count] : volumes.by_plugin) {
    out.add({{"plugin_name", plugin}, {"state", "actual_state_of_world"}}, count.mounted);
    out.add({{"plugin_name", plugin}, {"state", "desired_state_of_world"}}, count.desired);
  }
}

/// A node has one certificate for both purposes.
void add_certificate_lifetime(policies::metrics::exposition& out, api::time_point now) {
  const std::chrono::seconds expiration(kubelet_metrics::instance().certificate_expiration.load());
  if (expiration.count() == 0) return;
  for (const auto* name :
       {"kubelet_certificate_manager_client_ttl_seconds", "kubelet_certificate_manager_server_ttl_seconds"}) {
    out.scalar(name, "gauge", "[ALPHA] Seconds until the node's certificate expires.",
               std::chrono::duration<double>(expiration - now.time_since_epoch()).count());
  }
}

std::string own_page(const node_context& ctx, const pod_manager& pods, std::size_t containers) {
  policies::metrics::exposition out;
  out.family("kubelet_node_name", "gauge", "[ALPHA] The node's name. The count is always 1.");
  out.add({{"node", ctx.config.facts.name}}, 1);
  out.family("kubelet_running_containers", "gauge", "[ALPHA] Number of containers currently running");
  out.add({{"container_state", "running"}}, static_cast<double>(containers));
  out.family("kubelet_running_pods", "gauge", "[ALPHA] Number of pods that have a running pod sandbox");
  auto running = std::ranges::count_if(
      pods.all(), [](auto& each) { return corev1::pod(*each.second.pod).status().phase() == "Running"; });
  out.add({}, static_cast<double>(running));
  out.family("kubelet_desired_pods", "gauge",
             "[ALPHA] The number of pods the kubelet is being instructed to run. static is true if the pod is not from "
             "the apiserver.");
  out.add({{"static", ""}}, static_cast<double>(pods.all().size()));
  out.family("kubernetes_build_info", "gauge", "[ALPHA] The version of the kubelet. The value is always 1.");
  out.add({{"git_version", ctx.config.facts.version}, {"platform", "linux/" + ctx.config.facts.arch}}, 1);
  add_volume_counts(out, pods);
  add_certificate_lifetime(out, ctx.env->now());
  return std::move(out).text();
}

/// Go's text of a duration in whole seconds.
std::string go_seconds(caf::timespan t) {
  return policies::metrics::go_duration(std::chrono::duration_cast<api::duration>(t).count());
}

/// What of Kubernetes' configuration has its like here.
api::json::object configuration(const kubelet_config& c) {
  constexpr std::uint64_t mebibyte = 1 << 20;
  return {{"kubeletconfig",
           {{"kind", "KubeletConfiguration"},
            {"apiVersion", "kubelet.config.k8s.io/v1beta1"},
            {"nodeStatusUpdateFrequency", go_seconds(c.status_interval)},
            {"nodeStatusReportFrequency", go_seconds(c.status_report)},
            {"nodeLeaseDurationSeconds", c.lease_seconds},
            {"clusterDomain", c.dns.domain},
            {"clusterDNS", api::json::array(c.dns.servers.begin(), c.dns.servers.end())},
            {"containerLogMaxSize", std::to_string(c.log_bytes_max / mebibyte) + "Mi"},
            {"containerLogMaxFiles", c.log_files_max}}}};
}

} // namespace

caf::result<std::uint32_t, std::string, std::string> kubelet_state::metrics_with_volumes() {
  auto text = own_page(*context_.ctx, pods_, logs_.containers()) + metrics::process_page();
  for (const auto* prefix : {"kubelet_", "kubeproxy_", "rest_client_", "storage_operation_", "troupe_health_"})
    text += metrics::instruments::instance().page(prefix);
  auto answer = context_.self->make_promise<std::uint32_t, std::string, std::string>();
  const std::string type(policies::metrics::exposition_type);
  context_.self
      ->request(context_.ctx->meter, context_.config().runtime_timeout, read_atom::value, std::string("/metrics"))
      .then(
          [=](std::uint32_t code, const std::string&, const std::string& volumes) mutable {
            answer.deliver(std::uint32_t{200}, type, text + (code == 200 ? volumes : ""));
          },
          [=](caf::error&) mutable { answer.deliver(std::uint32_t{200}, type, text); });
  return answer;
}

/// Those with figures are the meter's.
caf::result<std::uint32_t, std::string, std::string> kubelet_state::page(const std::string& target) {
  auto query = std::min(target.find('?'), target.size());
  auto path = std::string_view(target).substr(0, query);
  while (path.size() > 1 && path.ends_with('/'))
    path.remove_suffix(1);
  if (path == "/healthz") ++kubelet_metrics::instance().health_checks;
  if (path == "/healthz" || path == "/healthz/ping" || path == "/healthz/syncloop") return text_page(200, "ok");
  if (path == "/pods" || path == "/runningpods") {
    api::json::array items;
    for (auto& [uid, e] : pods_.all())
      if (e.pod && !e.gone) items.emplace_back(e.pod->body());
    return json_page(
        {{"kind", "PodList"}, {"apiVersion", "v1"}, {"metadata", api::json::object{}}, {"items", std::move(items)}});
  }
  if (path == "/metrics") return metrics_with_volumes();
  if (path == "/metrics/slis") return metrics_page(health_metrics_page());
  if (path == "/metrics/probes") return metrics_page(probes_page(*context_.ctx->probes));
  if (auto& c = context_.config();
      (path == "/logs" || path.starts_with("/logs/")) && c.disk && !c.node_logs_dir.empty())
    return context_.self->delegate(c.disk, node_log_atom::value, c.node_logs_dir,
                                   std::string(path.substr(sizeof "/logs" - 1)));
  if (path == "/configz") return json_page(configuration(context_.config()));
  if (path == "/stats/summary" || path == "/metrics/resource" || path == "/metrics/cadvisor" || path == "/listeners" ||
      path == "/throttling" || path == policies::inspection::cpu_load_path)
    return context_.self->delegate(context_.ctx->meter, read_atom::value, std::string(path) + target.substr(query));
  return text_page(404, "404 page not found\n");
}

caf::result<caf::actor> kubelet_state::open(const shared<streams::request>& request, const caf::actor& client) {
  if (request->what == streams::kind::port_forward && request->pod.empty())
    return context_.self->delegate(context_.config().runtime.sessions, open_atom::value,
                                   share(runtime::session_request{*request, {}, {}, {}}), client);
  auto found = std::ranges::find_if(pods_.all(), [&](auto& p) {
    auto& object = p.second.pod;
    return object->ns() == request->ns && object->name() == request->pod && !p.second.gone &&
           (request->uid.empty() || request->uid == p.first ||
            statics_.contains(p.first)); // The API knows the mirror's uid.
  });
  if (const auto ended = found == pods_.all().end() ? pods_.finished().find(*request) : object_handle()) {
    auto session = session_for(*request, *ended, policies::node::record_of(*ended), context_.config().logs_dir);
    if (!session) return session.error();
    return context_.self->delegate(context_.config().runtime.sessions, open_atom::value, share(std::move(*session)),
                                   client);
  }
  if (found == pods_.all().end()) return make_error(errc::not_found, fmt::format("pod \"{}\" not found", request->pod));
  if (!found->second.actor)
    return make_error(errc::invalid_argument, fmt::format("pod \"{}\" is waiting to start", request->pod));
  auto promise = context_.self->make_promise<caf::actor>();
  context_.self->request(found->second.actor, context_.config().call_timeout, open_atom::value, request, client)
      .then([promise](const caf::actor& end) mutable { promise.deliver(end); },
            [promise](caf::error& e) mutable { promise.deliver(std::move(e)); });
  return promise;
}

} // namespace troupe::actors::kubelet
