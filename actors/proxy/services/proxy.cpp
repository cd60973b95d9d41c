#include "actors/proxy/services/proxy.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/ticks.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/events/annotator.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/informer/cause.hpp"
#include "actors/proxy/services/kernel.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/framework/health/problems/health_check_port_closed.hpp"
#include "policies/framework/health/problems/service_rules_not_written.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include "policies/proxy/services/proxy_health.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::proxy {

namespace {

api::json::object describe(const proxy_state& s) {
  return {{"synced", s.services_synced && s.slices_synced},
          {"localNode", s.local_node},
          {"localZone", s.local_zone},
          {"services", s.services.size()},
          {"endpointSlices", s.slices.size()},
          {"changed", listed(s.dirty, [](auto& key) { return key.text(); })},
          {"healthCheckPorts", s.health.size()},
          {"kernelKnown", s.known},
          {"writing", s.loop.is_busy()},
          {"retryAfterMs", s.loop.retry_delay_ms()}};
}

namespace services_policy = policies::services;
namespace nft = net::nftables;

constexpr const char* too_many_health_ports = "TooManyHealthCheckPorts";

/// 0 if the URL has no port.
std::uint16_t port_in_url(std::string_view url) {
  std::uint16_t port = 0;
  url.remove_prefix(url.rfind(':') + 1);
  std::from_chars(url.data(), url.data() + url.size(), port);
  return port;
}

/// Returns the unspecified address if the list has no such item.
text::ip_address address_at(std::string_view list, std::size_t index) {
  const auto items = services_policy::comma_separated(list);
  return services_policy::parse_address(index < items.size() ? items[index] : "").value_or(text::ip_address());
}

std::map<nft::frontend, nft::balance>
to_kernel(const std::map<services_policy::frontend, services_policy::route_ptr>& routes) {
  std::map<nft::frontend, nft::balance> out;
  for (auto& [f, r] : routes) {
    nft::balance b{{}, r->sticky_seconds, r->masquerade, r->otherwise == services_policy::when_empty::drop,
                   r->sources};
    b.endpoints.reserve(r->endpoints.size());
    for (auto& e : r->endpoints)
      b.endpoints.push_back({e.address, e.port});
    out.emplace(nft::frontend{f.proto == services_policy::protocol::udp, f.from == services_policy::client::inside,
                              f.address, f.port},
                std::move(b));
  }
  return out;
}

} // namespace

proxy_actor::behavior_type proxy(proxy_state::self_pointer self, environment_ptr env,
                                 directory::directory_actor directory, proxy_config config, kernel_actor kernel) {
  auto& s = self->state;
  s.env = std::move(env);
  s.loop.configure({config.settle, config.retry_min, config.retry_max});
  s.config = std::move(config);
  s.status = std::make_unique<proxy_status>(s.env, s.config.health_address,
                                            policies::services::families_in(s.config.service_cidr));
  if (policies::services::has_ipv6(s.config.service_cidr)) s.health = health_ports("::");
  s.outlying = policies::services::outlying_addresses(s.config.service_cidr);
  if (s.config.has_node) s.local_node = s.config.node_name;
  if (s.config.host_addresses) s.host_addresses = s.config.host_addresses();
  s.kernel = std::move(kernel);
  // They end together: without its kernel actor a proxy does not know what the table holds, and the kernel actor has a
  // thread that nobody else would end.
  self->link_to(s.kernel);
  const dependencies needs(self, directory);
  for (auto* type : {"services", "endpointslices.discovery.k8s.io", "nodes"})
    needs.follow(type);
  needs.bind(roles::event_recorder, s.recorder);
  self->state.unavailable.bind(needs);
  directory::offer(directory, roles::service_proxy, self);
  s.check_timer.start(s.config.check);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
      [self](nodes_atom, const shared<node_list>& members) { self->state.members_changed(*members); },
      [self](open_atom, std::uint16_t port) { self->state.dns_port_changed(port); },
  };
}

proxy_actor spawn_proxy(caf::local_actor& parent, const environment_ptr& env,
                        const directory::directory_actor& directory, const proxy_config& config) {
  auto k = spawn_kernel(parent, *env, config);
  return parent.spawn(proxy, env, directory, config, k);
}

void proxy_state::touch_service(const informer::change& c) { dirty.insert((c.after ? c.after : c.before)->key()); }

void proxy_state::touch_slice(const informer::change& c) {
  if (c.before) {
    auto service = services_policy::service_of_slice(*c.before);
    auto at = slices_of.find(service);
    if (at != slices_of.end()) {
      at->second.erase(c.before->key());
      if (at->second.empty()) slices_of.erase(at);
    }
    dirty.insert(service);
  }
  if (c.after) {
    auto service = services_policy::service_of_slice(*c.after);
    if (service.name.empty() || c.after->labels().contains("service.kubernetes.io/headless")) return;
    slices_of[service].insert(c.after->key());
    dirty.insert(service);
  }
}

void proxy_state::nodes_changed(const informer::update& u) {
  informer::apply(nodes, u);
  auto reserved_by = [](const object_handle& node) {
    services_policy::reserved_addresses out;
    if (node) out.add_node(*node);
    return out;
  };
  // Most updates of a Node only report its health.
  auto matters = [&](const informer::change& c) { return reserved_by(c.before) != reserved_by(c.after); };
  auto is_local = [&](const informer::change& c) { return (c.after ? c.after : c.before)->name() == local_node; };
  const bool addresses_changed = u.replace || std::ranges::any_of(u.changes, matters);
  if (addresses_changed || std::ranges::any_of(u.changes, is_local)) update_local_node();
  if (!addresses_changed) return;
  nodes_synced = true;
  reserved_stale = true;
  settle();
}

void proxy_state::update_local_node() {
  const auto node = config.has_node
                        ? nodes.find({"", config.node_name})
                        : services_policy::node_on_machine(nodes, services_policy::primary_item(config.node_ip));
  status->set_node_eligible(node ? services_policy::is_eligible_for_traffic(*node) : !config.has_node);
  const std::string_view found = node ? node->name() : config.has_node ? config.node_name : std::string_view();
  const auto zone = node ? api::string_map(node->labels())["topology.kubernetes.io/zone"] : std::string_view();
  if (found == local_node && zone == local_zone) return;
  local_node = found;
  local_zone = zone;
  for (auto& service : services)
    dirty.insert(service->key());
  settle();
}

void proxy_state::members_changed(const node_list& now) {
  members = now;
  reserved_stale = true;
  settle();
}

void proxy_state::dns_port_changed(std::uint16_t port) {
  config.awaits_dns = false;
  auto address = services_policy::parse_address(config.dns_address);
  if (!address) return settle();
  // No Service has an empty namespace.
  local_dns = port != 0;
  update_fallback_address();
  routes.replace({"", "dns"},
                 local_dns ? services_policy::dns_routes(*address, port) : services_policy::service_routes{});
  for (auto& service : services)
    if (corev1::service(*service).spec().cluster_ip() == config.dns_address) dirty.insert(service->key());
  settle();
}

void proxy_state::changed(const informer::update& u) {
  if (u.type.resource == "nodes") return nodes_changed(u);
  bool is_services = u.type.resource == "services";
  auto& table = is_services ? services : slices;
  auto touch = [&](const informer::change& c) { is_services ? touch_service(c) : touch_slice(c); };
  if (u.replace)
    for (auto& object : table)
      touch({object, {}});
  informer::apply(table, u);
  for (auto& c : u.changes) {
    const tracing::scope span(informer::cause_of(c), "Service changed");
    touch(c);
    if (!tracing::is_active()) continue;
    const auto& object = c.after ? *c.after : *c.before;
    const auto service = is_services ? object.key() : services_policy::service_of_slice(object);
    if (dirty.contains(service)) causes.add(service.text());
  }
  if (!is_services && !u.replace) status->endpoints_changed();
  (is_services ? services_synced : slices_synced) = true;
  settle();
}

/// The DNS address and the pods' gateway stay on the host when its network is down.
void proxy_state::update_fallback_address() {
  std::optional<text::ip_address> next;
  if (config.is_host_address && !config.is_host_address(address_at(config.node_ip, 0))) {
    if (local_dns)
      next = address_at(config.dns_address, 0);
    else if (const auto pods = policies::network::parse_subnets(config.pod_cidr); !pods.empty())
      next = pods.front().first_host();
  }
  if (std::exchange(fallback_address, next) == next) return;
  spdlog::info("proxy: node_address_changed usable={}", !next.has_value());
  for (auto& service : services)
    dirty.insert(service->key());
  settle();
}

void proxy_state::settle() {
  status->change_queued();
  if (config.awaits_dns) return;
  if (!services_synced || !slices_synced || (!config.has_node && !nodes_synced)) return;
  const tracing::scope untraced({}, "sync");
  loop.request();
}

void proxy_state::update_reserved() {
  std::set<api::object_key> affected;
  for (auto& key : dirty) {
    const auto service = services.find(key);
    outlying.set(key, service.get());
    affected.merge(node_ports.update(key, service.get()));
  }
  dirty.insert(affected.begin(), affected.end());
  services_policy::reserved_addresses next;
  next.cluster_ips = outlying.all();
  if (!std::exchange(reserved_stale, false) && next.cluster_ips == reserved.cluster_ips) return;
  for (auto& list : {config.service_cidr, config.cluster_cidr})
    for (const auto cidr : services_policy::comma_separated(list))
      if (auto range = services_policy::parse_span(cidr)) next.ranges.push_back(*range);
  auto add_address = [&](std::string_view text) {
    if (auto address = services_policy::parse_address(text)) next.nodes.insert(*address);
  };
  std::ranges::for_each(services_policy::comma_separated(config.node_ip), add_address);
  next.host = host_addresses;
  next.tcp_ports.insert(config.own_ports.begin(), config.own_ports.end());
  for (auto& member : members) {
    if (member.removed) continue;
    add_address(member.address);
    next.tcp_ports.insert({member.api_port, member.link_port, port_in_url(member.etcd_url)});
  }
  for (auto& node : nodes)
    next.add_node(*node);
  if (next == reserved) return;
  reserved = std::move(next);
  for (auto& service : services)
    if (service->spec().contains("externalIPs") || services_policy::is_balanced(*service) ||
        corev1::service(*service).spec().type() == "NodePort")
      dirty.insert(service->key());
}

/// Returns the number of kernel entries that the Service needs.
std::size_t proxy_state::plan_service(const api::object_key& key) {
  const services_policy::routes_view view{local_node,
                                          address_at(config.dns_address, 0),
                                          address_at(config.node_ip, 0),
                                          &reserved,
                                          local_dns,
                                          local_zone,
                                          address_at(config.node_ip, 1),
                                          fallback_address,
                                          config.api_port,
                                          &node_ports};
  services_policy::service_routes next;
  std::optional<services_policy::health_check> check;
  auto service = services.find(key);
  if (service) {
    std::vector<api::object_ptr> of_service;
    if (auto all = slices_of.find(key); all != slices_of.end())
      for (auto& slice : all->second)
        of_service.push_back(slices.find(slice));
    next = services_policy::routes_of(*service, of_service, view);
    if (config.answers_health_checks) check = services_policy::health_check_of(*service, of_service, view.node);
  }
  serve_health_check(key, std::move(check), next.problems);
  if (next.problems.empty()) {
    problems.erase(key);
  } else if (recorder && std::exchange(problems[key], next.problems) != next.problems) {
    report_problems(key);
  }
  std::size_t entries = 0;
  for (auto& [front, route] : next.routes)
    entries += 1 + route.endpoints.size();
  routes.replace(key, std::move(next));
  return entries;
}

void proxy_state::serve_health_check(const api::object_key& key, std::optional<services_policy::health_check> check,
                                     std::map<std::string, std::string>& warnings) {
  const std::uint16_t port = check ? check->port : 0;
  if (check) {
    const auto use = config.ingress_ports.contains(port) ? std::string_view("is reserved for Ingresses")
                                                         : reserved.node_port_conflict(true, port);
    if (!use.empty()) {
      warnings.try_emplace("AddressReserved",
                           fmt::format("healthCheckNodePort {} is not served, because it {}", port, use));
      check.reset();
    }
  }
  if (const auto served = health.set(key, std::move(check)); !served)
    warnings[too_many_health_ports] = fmt::format("healthCheckNodePort {} is not served: {}", port, served.error());
}

void proxy_state::update_host_addresses() {
  if (!config.host_addresses) return;
  auto current = config.host_addresses();
  // An empty set means that the kernel could not be asked.
  if (current.empty() || current == host_addresses) return;
  host_addresses = std::move(current);
  reserved_stale = true;
  settle();
}

void proxy_state::report_problems(const api::object_key& key) {
  const auto service = services.find(key);
  if (!service) return;
  for (const auto& [reason, message] : problems.at(key))
    events::record(recorder, events::host_identity{config.node_name, config.has_node}.user(), "service-proxy",
                   config.node_name, *service, true, reason, message);
}

void proxy_state::flush() {
  const auto span = causes.begin("write rules");
  status->sync_started();
  update_reserved();
  // nft needs memory in proportion to a transaction. A whole new table is split by the script writer instead.
  for (std::size_t entries = 0; !dirty.empty() && (!known || entries < services_policy::service_entries_max);)
    entries += plan_service(dirty.extract(dirty.begin()).value());
  write(!known);
  if (!dirty.empty()) settle();
}

void proxy_state::write(bool replace) {
  auto change = replace ? routes.take_all() : routes.take();
  auto now = outlying.all(), before = std::exchange(outlying_taken, now);
  const bool is_complete = dirty.empty();
  if (change.empty() && !replace && now == before) {
    if (is_complete) causes.discard();
    return status->sync_finished();
  }
  loop.begin_job();
  auto what = std::make_shared<const nft::change>(nft::change{to_kernel(change.removed), to_kernel(change.added),
                                                              std::move(change.hairpins_removed),
                                                              std::move(change.hairpins_added),
                                                              {before.begin(), before.end()},
                                                              {now.begin(), now.end()}});
  self->request(kernel, config.kernel_timeout, write_atom::value, kernel_job{what, replace})
      .then(
          [this, replace, is_complete](std::uint64_t) {
            if (is_complete) causes.finish("Service rules applied", tracing::category::outside);
            const tracing::scope untraced({}, "node_condition");
            if (replace) spdlog::info("proxy: table_written frontends={}", routes.size());
            loop.end_job();
            known = true;
            unavailable.clear();
            if (replace) health::reporter(*self).set(health::service_rules_not_written, config.node_name, "");
            status->sync_finished();
            if (!dirty.empty() || reserved_stale || routes.changed()) settle();
          },
          [this](caf::error& e) { failed(e); });
}

/// Somebody may have flushed the packet filter, as a restart of nftables.service does.
void proxy_state::check() {
  check_timer.start(tick_delay(self->clock(), config.check));
  if (std::exchange(config.awaits_dns, false)) settle();
  update_fallback_address();
  update_host_addresses();
  for (const auto& [key, warnings] : problems)
    if (!health.is_full() && warnings.contains(too_many_health_ports) && dirty.insert(key).second) settle();
  const auto opened = health.open_missing();
  health::reporter(*self).set(health::health_check_port_closed, config.node_name,
                              opened ? "" : opened.error().message());
  status->open_ports();
  if (reminder.is_due_after(config.check))
    for (const auto& entry : problems)
      report_problems(entry.first);
  if (!known || loop.is_busy()) return;
  self->request(kernel, config.kernel_timeout, status_atom::value)
      .then(
          [this](bool there) {
            if (there || !known || loop.is_busy()) return;
            spdlog::warn("proxy: table_lost table={}", nft::table_name(config.instance));
            known = false;
            settle();
          },
          [this](caf::error& e) {
            if (!loop.is_busy()) failed(e);
          });
}

void proxy_state::failed(const caf::error& e) {
  tracing::set_failed();
  const tracing::scope untraced({}, "node_condition");
  loop.end_job_with_backoff();
  spdlog::error("proxy: table_failed error=\"{}\" retry_ms={}", text_of(e), loop.retry_delay_ms());
  health::reporter(*self).set(health::service_rules_not_written, config.node_name, text_of(e));
  // An incremental change also fails when the table was just flushed, and the next write repairs that.
  if (!known) unavailable.set("RulesNotWritten", "Services and the cluster DNS may be unreachable: " + text_of(e));
  known = false;
  settle();
}

} // namespace troupe::actors::proxy
