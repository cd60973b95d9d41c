#include "actors/dns/dns.hpp"
#include "actors/dns/standby.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/ticks.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/informer/cause.hpp"
#include "actors/framework/pod_failures/recorder.hpp"
#include "net/asio/guard.hpp"
#include "net/dns/handover.hpp"
#include "net/dns/loopback_address.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/monitor.hpp"
#include "policies/api/services/backends.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/framework/health/problems/dns_handover_failed.hpp"
#include "policies/framework/health/problems/dns_not_listening.hpp"
#include "policies/framework/health/problems/dns_settings_ignored.hpp"
#include "policies/framework/health/problems/external_name_not_resolved.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::dns {

namespace {

constexpr std::string_view record_types[] = {"services", "endpointslices.discovery.k8s.io", "namespaces"};

/// The name of a Service depends on its endpoints only if the Service is headless.
void add_record_causes(tracing::batch_causes& causes, const informer::update& update) {
  const bool is_service = update.type.resource == "services";
  for (const auto& each : update.changes) {
    const auto cause = informer::cause_of(each);
    if (!cause) continue;
    const auto& object = each.after ? *each.after : *each.before;
    if (!is_service && !object.labels().contains("service.kubernetes.io/headless")) continue;
    const tracing::scope span(cause, "Service changed");
    causes.add((is_service ? object.key() : policies::services::service_of_slice(object)).text());
  }
}

policies::services::node_hosts served_host_names(const dns_state& state) {
  auto out = state.config.machine_names;
  out.merge(policies::services::node_hosts_of(state.nodes));
  return out;
}

} // namespace

dns_state::~dns_state() {
  if (!index || !server.hand_over) return;
  net::guarded("dns", [this] {
    server.hand_over({config.domain, policies::services::dns_clients_of(config.client_cidrs, members, nodes),
                      std::move(services), std::move(slices), std::move(namespaces), served_host_names(*this)});
  });
}

/// A server that replaces the standby gets queries from other hosts at once, so it must also know its clients.
bool dns_state::is_synced() const {
  return synced.size() == std::size(record_types) && (nodes_synced || !server.shares_sockets);
}

void dns_state::changed(const informer::update& u) {
  if (phase == dns_phase::off) return;
  auto& kind = u.type.resource;
  if (kind == "nodes") {
    informer::apply(nodes, u);
    const auto moved = [](const informer::change& c) {
      using policies::services::node_addresses;
      return node_addresses(c.before.pointer().get()) != node_addresses(c.after.pointer().get());
    };
    if (std::exchange(nodes_synced, true) && !u.replace && std::ranges::none_of(u.changes, moved)) return;
    admit_clients();
  } else {
    informer::apply(kind == "services" ? services : kind == "namespaces" ? namespaces : slices, u);
    synced.insert(kind);
    if (kind != "namespaces") add_record_causes(causes, u);
  }
  if (is_synced()) rebuild_timer.start(config.settle);
}

void dns_state::members_changed(const node_list& now) {
  members = now;
  if (config.placement_of)
    if (const auto next = config.placement_of(members); next != config.placement) place(next);
  admit_clients();
}

void dns_state::admit_clients() {
  if (server.admit) server.admit(policies::services::dns_clients_of(config.client_cidrs, members, nodes));
}

void dns_state::place(dns_placement next) {
  config.placement = next;
  if (next.assigned) {
    drain_timer.cancel();
    if (std::exchange(phase, dns_phase::serving) == dns_phase::off) {
      const dependencies needs(self, directory);
      for (const auto type : record_types) needs.follow(type);
      needs.follow("nodes");
    }
    open();
    announce();
  } else if (phase == dns_phase::serving) {
    spdlog::info("dns: draining");
    phase = dns_phase::draining;
    if (proxy) self->send(proxy, open_atom::value, std::uint16_t{0});
    drain_timer.restart(config.drain);
  } else if (phase == dns_phase::off && config.has_standby) {
    // The server was removed together with a restart, and its clients still need time to move.
    announce();
    drain_timer.restart(config.linger);
  } else if (phase == dns_phase::off) {
    close();
  }
  if (!next.with_proxy && phase != dns_phase::off && config.release_address) config.release_address(server.port);
}

void dns_state::continue_drain() {
  if (phase != dns_phase::draining) {
    spdlog::info("dns: stopped");
    return close();
  }
  phase = dns_phase::withdrawn;
  announce();
  drain_timer.restart(config.linger);
}

void dns_state::close() {
  phase = dns_phase::off;
  const dependencies needs(self, directory);
  for (const auto type : record_types) needs.forget(roles::informer_of(type));
  needs.forget(roles::informer_of("nodes"));
  for (auto* table : {&services, &slices, &namespaces, &nodes}) table->clear();
  synced.clear();
  nodes_synced = config.has_standby = false;
  index.reset();
  server = {};
  if (config.release_address) config.release_address(0);
  unavailable.clear();
  health::reporter(*self).set(health::dns_not_listening, config.address, "");
  health::reporter(*self).clear_all(health::dns_settings_ignored);
  announce();
}

void dns_state::rebuild() {
  if (!is_synced()) return;
  const auto span = causes.begin("build records");
  const bool first = !index;
  index = policies::services::make_dns_index(config.domain, services, slices, namespaces, served_host_names(*this),
                                             index.get());
  if (server.publish) server.publish(index);
  health::reporter(*self).set(health::dns_settings_ignored, "coredns", text::join(index->coredns.warnings, "; "));
  causes.finish("DNS records updated", tracing::category::handler);
  const tracing::scope untraced({}, "announce");
  if (first) announce();
}

void dns_state::open() {
  if (phase != dns_phase::serving) return;
  error_or<> result;
  const bool starting = !server.publish;
  if (starting) result = start().map([this](running_server started) { server = std::move(started); });
  if (config.placement.with_proxy && server.restore_address) result = server.restore_address();
  if (starting && server.publish) {
    admit_clients();
    if (index) server.publish(index);
    announce();
  }
  health::reporter(*self).set(health::dns_not_listening, config.address, result ? "" : result.error().message());
  if (result) {
    unavailable.clear();
  } else {
    spdlog::error("dns: listen_failed address={} error=\"{}\"", config.address, result.error());
    unavailable.set("ListenFailed", fmt::format("the cluster DNS cannot use {}: {}", config.address, result.error()));
  }
  if (!result || server.restore_address) listen_timer.start(tick_delay(self->clock(), config.retry));
}

/// Queries go to a server only when it or its standby has records. Until then, the previous report stays.
void dns_state::announce() {
  const bool serves_pods = phase == dns_phase::serving && server.publish && config.placement.with_proxy;
  pod_failures::recorder(*self).with_log([=](auto& log, auto) { log.serves_dns = serves_pods; });
  const bool listed = phase == dns_phase::serving || phase == dns_phase::draining;
  if (listed && !index && !server.shares_sockets) return;
  if (proxy && phase == dns_phase::serving && server.port != 0) self->send(proxy, open_atom::value, server.port);
  const auto port = listed && server.cluster_port != 0 ? std::to_string(server.cluster_port) : std::string();
  if (annotator) self->send(annotator, write_atom::value, port);
}

namespace {

api::json::object describe(const dns_state& s) {
  constexpr std::string_view phases[] = {"off", "serving", "draining", "withdrawn"};
  return {{"domain", s.config.domain},
          {"address", s.config.address},
          {"phase", phases[static_cast<std::size_t>(s.phase)]},
          {"listening", bool(s.server.publish)},
          {"port", s.server.port},
          {"clusterPort", s.server.cluster_port},
          {"synced", listed(s.synced, [](auto& type) { return type; })},
          {"services", s.services.size()},
          {"endpointSlices", s.slices.size()},
          {"namespaces", s.namespaces.size()},
          {"addressesWithNames", s.index ? s.index->names.size() : 0}};
}

/// Ignores other types than addresses, because clients routinely probe for SRV, TXT and PTR records.
void record_lookup(const pod_failures::recorder& failures, const text::ip_address& client,
                   const net::dns::message& response) {
  using net::dns::rcode;
  const auto& query = response.questions.at(0);
  const bool is_ipv6 = query.kind == net::dns::type::aaaa;
  if (!is_ipv6 && query.kind != net::dns::type::a) return;
  const bool found =
      response.truncated || std::ranges::count(response.answers, query.kind, &net::dns::record::kind) > 0;
  const std::string_view error = found                                ? ""
                                 : response.code == rcode::no_error   ? "NODATA"
                                 : response.code == rcode::name_error ? "NXDOMAIN"
                                 : response.code == rcode::refused    ? "REFUSED"
                                                                      : "SERVFAIL";
  const auto family = is_ipv6 ? text::ip_family::ipv6 : text::ip_family::ipv4;
  failures.with_log([&](auto& log, auto now) { log.add_lookup(client, query.name, family, error, now); });
}

error_or<running_server> start_server(const dns_config& config, std::uint64_t seed, const health::reporter& problems,
                                      const pod_failures::recorder& failures) {
  auto address = policies::services::parse_address(config.address);
  if (!address) return failure("invalid IP address: " + config.address);
  service_config how{.address = *address, .port = 0, .own_address = false};
  how.node_address = policies::services::parse_address(config.node_ip).value_or(text::ip_address());
  how.cluster_port = policies::services::cluster_dns_port;
  how.external_network = config.external_network;
  how.on_response = std::bind_front(record_lookup, failures);
  // Every inspector can read a subject, so the tenant's name is in the cause.
  how.on_lookup_failure = [problems, subject = config.address](const std::string& name) {
    problems.record(health::external_name_not_resolved, subject,
                    "the upstream DNS servers failed or did not respond for " + name);
  };
  if (config.resolv_conf) {
    how.look = [read = config.resolv_conf, self = *address] { return upstreams_of(read(), self); };
    how.upstreams = how.look();
  }
  const auto report = [problems, subject = config.address](const auto& result) {
    if (!result) problems.record(health::dns_handover_failed, subject, result.error().message());
  };
  const auto inherited = net::dns::request_sockets(standby_socket(config.run_dir));
  report(inherited);
  if (inherited) how.shared = inherited->pairs;
  auto made = service::start(how, seed);
  if (!made) return tl::unexpected(made.error());
  const std::shared_ptr<service> running = std::move(*made);
  spdlog::info("dns: listening address={} port={} cluster_port={}", config.address, running->port(),
               running->cluster_port());
  running_server out{.port = running->port(), .cluster_port = running->cluster_port()};
  out.publish = [running, report, path = standby_socket(config.run_dir), first = true](auto index) mutable {
    running->publish(std::move(index));
    if (std::exchange(first, false)) report(net::dns::end_handover(path, false));
  };
  auto changes = std::make_shared<net::process::fd>(net::netlink::subscribe_to_changes().value_or(net::process::fd()));
  out.restore_address = [own = *address, changes, is_added = false]() mutable -> error_or<> {
    if (*changes && !net::netlink::take_changes(changes->number()) && is_added) return {};
    auto added = net::netlink::add_loopback_address(own);
    is_added = added.has_value();
    return added;
  };
  out.admit = [running](policies::services::dns_clients clients) { running->admit(std::move(clients)); };
  out.shares_sockets = running->shares_sockets();
  out.hand_over = [running, report, how, run_dir = config.run_dir](const policies::services::dns_snapshot& records) {
    report(start_standby(run_dir, *running, how, records));
    running->drain();
  };
  return out;
}

} // namespace

dns_actor::behavior_type dns(dns_state::self_pointer self, directory::directory_actor directory, dns_config config,
                             starter start) {
  auto& s = self->state;
  s.config = std::move(config);
  s.start = std::move(start);
  s.directory = directory;
  const dependencies needs(self, directory);
  needs.bind(roles::service_proxy, s.proxy, [&s] { s.announce(); });
  s.unavailable.bind(needs);
  needs.subscribe(roles::membership);
  if (!s.config.host.name.empty()) {
    s.annotator = events::spawn_annotator(*self, directory, s.config.host, policies::services::dns_port_annotation);
    self->link_to(s.annotator);
  }
  s.place(s.config.placement);
  tell_state(self, [&s] { return describe(s); });
  return {
      [&s](changed_atom, const shared<informer::update>& u) { s.changed(*u); },
      [&s](nodes_atom, const shared<node_list>& members) { s.members_changed(*members); },
  };
}

dns_actor spawn_dns(caf::local_actor& parent, const environment_ptr& env, const directory::directory_actor& directory,
                    dns_config config) {
  const auto standby = standby_socket(config.run_dir);
  config.has_standby = ::access(standby.c_str(), F_OK) == 0;
  if (const auto address = policies::services::parse_address(config.address))
    config.release_address = [own = *address, standby, problems = health::reporter(parent)](std::uint16_t port) {
      if (port == 0)
        if (const auto ended = net::dns::end_handover(standby, true); !ended)
          problems.record(health::dns_handover_failed, own.to_string(), ended.error().message());
      if (auto done = net::dns::release_loopback_address(own, port); !done)
        spdlog::debug("dns: address_not_removed error=\"{}\"", done.error());
    };
  const starter start = [config, seed = env->random()(), problems = health::reporter(parent),
                         failures = pod_failures::recorder(parent)] {
    return start_server(config, seed, problems, failures);
  };
  return parent.spawn(dns, directory, std::move(config), start);
}

} // namespace troupe::actors::dns
