#include "actors/proxy/services/proxy_status.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "actors/framework/metrics/process.hpp"
#include "net/http/server.hpp"
#include "policies/api/services/host_ports.hpp"
#include "policies/framework/metrics/exposition.hpp"
#include "policies/proxy/services/proxy_health.hpp"
#include "policies/text/error.hpp"
#include <atomic>
#include <spdlog/spdlog.h>

namespace troupe::actors::proxy {

namespace {

std::shared_ptr<metrics::histogram> proxy_histogram(text::ip_family primary, std::string_view name,
                                                    std::string_view help) {
  return metrics::instruments::instance().measure(
      {name, "histogram", help}, {{"ip_family", std::string(text::name_of(primary))}},
      {0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256, 0.512, 1, 2, 4, 8, 16, 30, 60, 120, 300});
}

void respond_text(const net::http::responder& to, int code, std::string text) {
  to.respond(code, {{"Content-Type", "text/plain; charset=utf-8"}}, std::move(text));
}

void serve_proxy_metrics(const net::http::request& request, const net::http::responder& to) {
  if (request.path == "/healthz") return respond_text(to, 200, "ok");
  if (request.path == "/proxyMode") return respond_text(to, 200, "nftables");
  if (request.path != "/metrics") return respond_text(to, 404, "404 page not found\n");
  to.respond(200, {{"Content-Type", policies::metrics::exposition_type}},
             metrics::instruments::instance().page("kubeproxy_") + metrics::process_page());
}

net::http::server_config status_server_config(const std::string& address, std::uint16_t port) {
  net::http::server_config config;
  config.address = address;
  config.port = port;
  config.limits.header_bytes_max = config.limits.body_bytes_max = 8192;
  config.limits.connections_max = 256;
  return config;
}

struct status_port {
  std::unique_ptr<net::http::server> server;
  bool failed_before = false;

  void open(const std::string& address, std::uint16_t port, const net::http::server::handler& handler) {
    if (server) return;
    auto started = net::http::server::start(status_server_config(address, port), handler);
    if (started)
      server = std::move(*started);
    else if (!std::exchange(failed_before, true))
      spdlog::info("proxy: status_port_closed port={} error=\"{}\"", port, started.error());
  }
};

} // namespace

struct proxy_status::impl {
  void serve_health(const net::http::request& request, const net::http::responder& to) {
    if (request.path != "/healthz" && request.path != "/livez") return respond_text(to, 404, "404 page not found\n");
    auto response = policies::services::report_health(*published.load(), request.path == "/livez", env->now());
    to.respond(response.code, {{"Content-Type", "application/json"}, {"X-Content-Type-Options", "nosniff"}},
               std::move(response.body));
  }

  void publish() { published = std::make_shared<const policies::services::proxy_health>(health); }

  environment_ptr env;
  std::string health_address;
  policies::services::proxy_health health;
  std::atomic<std::shared_ptr<const policies::services::proxy_health>> published; ///< A snapshot for the I/O thread
  api::time_point sync_start;
  std::optional<api::time_point> endpoints_queued, endpoints_syncing;
  std::shared_ptr<metrics::histogram> sync_duration, programming_duration;
  // The servers are last, so that their threads stop before the other members are destroyed.
  status_port health_port, metrics_port;
};

proxy_status::proxy_status(environment_ptr env, std::string health_address,
                           const std::vector<text::ip_family>& families)
    : impl_(std::make_unique<impl>()) {
  if (!families.empty()) impl_->health.families = families;
  // One sync writes the tables of both families.
  const auto primary = impl_->health.families.front();
  impl_->sync_duration =
      proxy_histogram(primary, "kubeproxy_sync_proxy_rules_duration_seconds",
                      "[ALPHA] Time to compute and write a change of the Service rules, in seconds.");
  impl_->programming_duration =
      proxy_histogram(primary, "kubeproxy_network_programming_duration_seconds",
                      "[ALPHA] Time from receiving an EndpointSlice change until its rules are written, in seconds.");
  impl_->env = std::move(env);
  impl_->health_address = std::move(health_address);
  change_queued();
  open_ports();
}

proxy_status::~proxy_status() = default;

void proxy_status::open_ports() {
  if (impl_->health_address.empty()) return;
  impl_->health_port.open(impl_->health_address, policies::services::proxy_health_port,
                          [self = impl_.get()](const net::http::request& request, const net::http::responder& to) {
                            self->serve_health(request, to);
                          });
  impl_->metrics_port.open("127.0.0.1", policies::services::proxy_metrics_port, serve_proxy_metrics);
}

void proxy_status::set_node_eligible(bool eligible) {
  impl_->health.node_eligible = eligible;
  impl_->publish();
}

void proxy_status::change_queued() {
  if (impl_->health.pending_since) return;
  impl_->health.pending_since = impl_->env->now();
  impl_->publish();
}

void proxy_status::endpoints_changed() {
  if (!impl_->endpoints_queued) impl_->endpoints_queued = impl_->env->now();
}

void proxy_status::sync_started() {
  impl_->sync_start = impl_->env->now();
  // After a failed sync, the older change is still the one to measure.
  if (!impl_->endpoints_syncing) impl_->endpoints_syncing = impl_->endpoints_queued;
  impl_->endpoints_queued.reset();
}

void proxy_status::sync_finished() {
  using seconds = std::chrono::duration<double>;
  const auto now = impl_->env->now();
  impl_->sync_duration->observe(seconds(now - impl_->sync_start).count());
  if (const auto received = std::exchange(impl_->endpoints_syncing, std::nullopt))
    impl_->programming_duration->observe(seconds(now - *received).count());
  impl_->health.last_updated = now;
  impl_->health.pending_since.reset();
  impl_->publish();
}

} // namespace troupe::actors::proxy
