#include "actors/process/servers.hpp"
#include "actors/cluster/join/beacon.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/kubelet/kubelet_metrics.hpp"
#include "actors/runtime/component.hpp"
#include "actors/store/component.hpp"
#include "actors/store/etcd/listener.hpp"
#include "actors/store/etcd/pool.hpp"
#include "policies/api/status.hpp"
#include "policies/framework/capacity/pressure.hpp"
#include "policies/framework/kubelet_port.hpp"
#include "policies/framework/metrics/exposition.hpp"
#include "policies/framework/tracing/traceparent.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <charconv>
#include <fmt/format.h>
#include <map>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

net::http::error_body describe_error(int code, std::string_view message) {
  api::status s;
  switch (code) {
  case 400:
    s = api::bad_request(std::string(message));
    break;
  case 413:
    s = api::request_entity_too_large({});
    s.message = message; // It is already a full sentence.
    break;
  case 429:
    s = api::too_many_requests(std::string(message));
    break;
  case 503:
    s = api::service_unavailable(std::string(message));
    break;
  default:
    s.code = code;
    s.message = message;
  }
  return {"application/json", api::json::serialize(s.document()) + '\n'};
}

/// Keeps etcd clients from filling the disk. It does not apply to API objects.
constexpr std::uint64_t quota_bytes = std::uint64_t(2) << 30;

std::size_t request_buffer_bytes(const memory_budget& budget) { return budget.share(8, 8 << 20, 512 << 20); }

/// The first half of the cluster's UUID: the same on all nodes.
std::uint64_t cluster_number(const std::string& uuid) {
  std::string digits;
  std::copy_if(uuid.begin(), uuid.end(), std::back_inserter(digits), [](char c) { return c != '-'; });
  std::uint64_t out = 0;
  std::from_chars(digits.data(), digits.data() + std::min<std::size_t>(digits.size(), 16), out, 16);
  return out;
}

std::string url_of(const cluster_config& c, const std::string& host, std::uint16_t port) {
  auto any = host == "0.0.0.0" || host == "::";
  return "https://" + text::join_host_port(any ? c.node_ip : host, port);
}

} // namespace

error_or<net::tls::context> api_context(const net::certificates::credential& shown, const std::string& authority_pem) {
  net::tls::server_options tls;
  tls.certificate_pem = shown.certificate_pem;
  tls.key_pem = shown.key.private_pem();
  tls.client_ca_pem = authority_pem;
  return net::tls::context::server(tls);
}

error_or<std::unique_ptr<net::http::server>> serve_api(const cluster_config& config, const pki& keys,
                                                       const std::shared_ptr<apiserver::entrance>& entry,
                                                       const page_handler& pages, const memory_budget& budget) {
  auto context = api_context(keys.with_chain(keys.server), keys.authority_pem);
  if (!context) return tl::make_unexpected(context.error());
  net::http::server_config c;
  c.address = config.api_listener().address;
  c.port = config.api_port;
  c.tls = std::move(*context);
  c.describe_error = describe_error;
  c.knows = [entry](const net::http::request& head) { return entry->knows(head); };
  c.after_burst = apiserver::entrance::end_burst;
  c.limits.buffered_bytes_max = request_buffer_bytes(budget);
  c.limits.strangers_bytes_max = budget.share(32, 4 << 20, c.limits.strangers_bytes_max);
  c.limits.handled_bytes_max = budget.share(128, 1 << 20, 64 << 20);
  c.limits.connection_bytes_max = budget.share(8, 16 << 20, std::size_t{4} << 30);
  c.long_running = [](const net::http::request& r) {
    if (r.method == "GET") return true;
    auto path = r.path;
    (void)tracing::take_trace_prefix(path);
    const auto parts = text::split(path, '/');
    const std::size_t subresource = path.starts_with("/api/v1/namespaces/") ? 7 : 5;
    return path.starts_with("/api/") && parts.size() > subresource && parts[subresource] == "proxy";
  };
  auto server = net::http::server::start(std::move(c), [entry, pages](net::http::request r, net::http::responder to) {
    if (pages && pages(r, to)) return;
    entry->accept(std::make_shared<apiserver::http_exchange>(apiserver::http_exchange{std::move(r), std::move(to)}));
  });
  if (!server && server.error().code() == error_code::in_use)
    return failure(error_code::in_use, server.error().message() + "; choose another port with --api-port");
  return server;
}

std::string metrics_text(const net::http::server& server) {
  auto m = server.metrics();
  policies::metrics::exposition out;
  auto counter = [&](std::string_view name, std::string_view help, std::string_view type, std::uint64_t value) {
    out.scalar(name, type, help, static_cast<double>(value));
  };
  counter("troupe_http_connections", "Open connections.", "gauge", m.connections);
  counter("troupe_http_requests_in_flight", "Requests that are in progress.", "gauge", m.requests_in_flight);
  counter("troupe_http_requests_total", "Requests received.", "counter", m.requests);
  counter("troupe_http_bad_requests_total", "Requests that were rejected before they reached the API.", "counter",
          m.bad_requests);
  counter("troupe_http_slow_streams_closed_total", "Watches closed because their client did not read.", "counter",
          m.slow_streams_closed);
  counter("troupe_http_connections_evicted_total", "Connections closed because their client held too many resources.",
          "counter", m.evictions);
  counter("troupe_http_received_bytes_total", "Bytes read from clients.", "counter", m.bytes_in);
  counter("troupe_http_sent_bytes_total", "Bytes written to clients.", "counter", m.bytes_out);
  auto rows = probe_table::instance().rows();
  std::map<std::string, std::array<std::uint64_t, 4>> by_name;
  for (auto& r : rows) {
    auto& sums = by_name[r.name];
    sums[0] += 1;
    sums[1] += r.mailbox_depth;
    sums[2] += r.handled;
    sums[3] += r.busy_ns;
  }
  constexpr std::array<std::array<std::string_view, 3>, 4> families{
      {{"troupe_actors", "gauge", "Running actors."},
       {"troupe_actor_mailbox_messages", "gauge", "Messages queued in mailboxes."},
       {"troupe_actor_messages_total", "counter", "Messages handled by running actors."},
       {"troupe_actor_busy_nanoseconds_total", "counter", "Time that running actors spent in message handlers."}}};
  for (std::size_t i = 0; i < families.size(); ++i) {
    out.family(families[i][0], families[i][1], families[i][2]);
    for (auto& [name, sums] : by_name)
      out.add({{"actor", name}}, static_cast<double>(sums[i]));
  }
  return std::move(out).text();
}

void record_node_certificate(const net::certificates::credential& node) {
  if (const auto certificate = net::certificates::inspect(node.certificate_pem))
    kubelet::kubelet_metrics::instance().certificate_expiration =
        std::chrono::duration_cast<std::chrono::seconds>(certificate->not_after.time_since_epoch()).count();
}

std::unique_ptr<net::http::server> serve_kubelet(cluster_config& config, const pki& keys,
                                                 const std::shared_ptr<kubelet_port::entrance>& entry) {
  if (!runtime::runs_containers(config)) return nullptr;
  record_node_certificate(keys.node);
  std::string why;
  for (std::uint16_t port : {policies::default_kubelet_port, std::uint16_t{0}}) {
    auto context = api_context(keys.node, keys.authority_pem);
    if (!context) {
      why = context.error().message();
      break;
    }
    net::http::server_config c;
    c.address = config.link_address;
    c.port = port;
    c.tls = std::move(*context);
    // The kubelet has few clients, and their requests are small.
    c.limits.body_bytes_max = 64 << 10;
    c.limits.buffered_bytes_max = 1 << 20;
    c.limits.connections_max = 256;
    c.limits.connection_bytes_max = 32 << 20;
    c.limits.streams_per_connection_max = 8;
    auto started = net::http::server::start(std::move(c), [entry](net::http::request r, net::http::responder to) {
      entry->accept(std::move(r), std::move(to));
    });
    if (started) {
      config.kubelet_port = (*started)->port();
      return std::move(*started);
    }
    why = started.error().message();
  }
  spdlog::warn("troupe: kubelet_port_closed why=\"{}\"", why);
  return nullptr;
}

supervisor::child_spec kubelet_port_child(const cluster_config& config, const environment_ptr& env,
                                          const directory::directory_actor& directory,
                                          const std::shared_ptr<kubelet_port::entrance>& entry) {
  return {.name = "kubelet_port", .make = [=, node = config.node_name](caf::event_based_actor* parent) {
            auto made = parent->spawn(kubelet_port::port, env, directory, kubelet_port::port_config{.node = node});
            entry->lead_to(made);
            return made;
          }};
}

error_or<std::unique_ptr<net::etcd::server>> serve_etcd_api(cluster_config& config, const pki& keys,
                                                            const std::shared_ptr<etcd::entrance>& entry,
                                                            const memory_budget& budget) {
  auto where = etcd::parse_endpoint(config.options.get<store::etcd_options>().listen);
  if (!where) return failure("--etcd-listen", where.error());
  net::etcd::server_config c;
  c.host = where->host;
  c.port = where->port;
  c.tls = net::etcd::server_tls{keys.with_chain(keys.server).certificate_pem, keys.server.key.private_pem(),
                                keys.authority_pem};
  c.admits = etcd::is_master;
  c.buffered_bytes_max = request_buffer_bytes(budget);
  auto started = net::etcd::server::start(c, *entry);
  if (!started) return failure("--etcd-listen", started.error());
  config.etcd_port = (*started)->port();
  config.etcd_url = url_of(config, where->host, config.etcd_port);
  return started;
}

supervisor::child_spec etcd_pool(const cluster_config& config, const environment_ptr& env,
                                 const directory::directory_actor& directory,
                                 const std::shared_ptr<etcd::entrance>& entry) {
  etcd::pool_config c;
  c.worker.cluster_id = cluster_number(config.cluster_id);
  c.worker.member_id = config.node_id;
  c.worker.name = config.node_name;
  c.worker.client_urls = {config.etcd_url};
  c.worker.clustered = true;
  c.worker.keys = etcd::keyspace(std::string(etcd::cluster_prefix));
  c.worker.quota = std::make_shared<net::etcd::space_quota>(quota_bytes, [budget = env->memory()] {
    const auto restrictions = budget->restrictions();
    const auto is_full = [](const auto& each) { return each.level >= policies::capacity::pressure::full; };
    return restrictions && std::ranges::any_of(*restrictions, is_full);
  });
  return supervisor::child_of("etcd", etcd::etcd_pool, env, directory, entry, c);
}

supervisor::child_spec beacon_of(const cluster_config& config, const environment_ptr& env,
                                 const directory::directory_actor& directory, const net::discovery::keys& keys,
                                 const reloadable<std::string>& authority_pem) {
  join::beacon_config c;
  c.node_id = config.node_id;
  c.token_id = keys.token_id;
  c.token_secret = keys.token_secret;
  const auto where =
      policies::services::has_ipv6(config.node_ip) ? net::discovery::ipv6_group() : net::discovery::group{};
  join::beacon_starter start = [keys, authority_pem, where,
                                name = config.cluster_id]() -> error_or<join::address_publisher> {
    auto ca = net::certificates::public_key_hash(authority_pem.get());
    if (!ca) return failure("the cluster's CA: " + ca.error().message());
    auto made = join::answering::start(keys, *ca, name, where);
    if (!made) return tl::make_unexpected(made.error());
    return [s = std::shared_ptr<join::answering>(std::move(*made))](std::vector<std::string> addresses) {
      s->publish(std::move(addresses));
    };
  };
  auto child =
      supervisor::child_of("beacon", join::beacon, env, directory, c, net::certificates::system_random(), start);
  child.restart_on = authority_pem.changes();
  return child;
}

} // namespace troupe::actors::cluster
