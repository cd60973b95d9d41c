#include "actors/proxy/network/routes.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/ticks.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/events/annotator.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/proxy/network/kernel.hpp"
#include "net/netlink/monitor.hpp"
#include "policies/framework/health/problems/firewall_closed.hpp"
#include "policies/framework/health/problems/outgoing_rule_not_applied.hpp"
#include "policies/framework/health/problems/routes_not_written.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::network {

namespace policy = policies::network;

namespace {

/// What of the configuration the plans need; an error names what is wrong.
error_or<policy::cluster_view> view_of(const routes_config& c) {
  const auto pods = policy::parse_subnets(c.pod_cidr), cluster = policy::parse_subnets(c.cluster_cidr),
             services = policy::parse_subnets(c.service_cidr);
  if (pods.empty()) return failure("invalid pod CIDR of this node: \"" + c.pod_cidr + "\"");
  if (cluster.empty()) return failure("invalid cluster CIDR: \"" + c.cluster_cidr + "\"");
  if (services.empty()) return failure("invalid Service CIDR: \"" + c.service_cidr + "\"");
  const auto own_address = [&](const policy::subnet& cidr) {
    return policies::services::parse_address(policies::services::item_for(cidr.family(), c.node_ip));
  };
  const auto address = own_address(cluster[0]);
  if (!address) return failure("invalid address of this node: \"" + c.node_ip + "\"");
  policy::cluster_view out{
      c.instance, c.cluster_id, {c.node_name, *address, pods[0]}, cluster[0], services[0], c.vxlan_port, c.direct, {},
      c.api_port, {}, c.wireguard, {}, c.external_network};
  if (pods.size() < 2 || cluster.size() < 2 || services.size() < 2) return out;
  out.secondary = {cluster[1], services[1]};
  out.self.secondary = {own_address(cluster[1]).value_or(text::ip_address()), pods[1]};
  return out;
}

std::shared_ptr<void> watch_machine(std::function<void()> changed) {
  auto made = net::netlink::monitor::start(std::move(changed));
  if (made) return std::shared_ptr<net::netlink::monitor>(std::move(*made));
  spdlog::warn("routes: not_watching error=\"{}\"", made.error());
  return {};
}

} // namespace

void routes_state::changed(const informer::update& u) {
  if (u.type.resource == "services") {
    if (u.replace) outlying.clear();
    for (auto& c : u.changes) outlying.set((c.after ? c.after : c.before)->key(), c.after.pointer().get());
    if (!u.replace && outlying.all() == cluster.outlying) return;
  } else {
    informer::apply(objects, u);
    nodes_listed = true;
  }
  if (nodes_listed) look_timer.start(config.settle);
}

void routes_state::look() {
  auto found = policy::nodes_of(objects, cluster.self, cluster.cluster, cluster.secondary);
  node_problems = std::move(found.problems);
  // Most changes of nodes are reports of their health.
  auto addresses = outlying.all();
  const bool same_self = std::exchange(cluster.self.needs_tunnel, found.self_needs_tunnel) == found.self_needs_tunnel;
  if (known && same_self && found.nodes == cluster.nodes && addresses == cluster.outlying) return;
  cluster.outlying = std::move(addresses);
  cluster.nodes = std::move(found.nodes);
  known = false;
  start_task(write());
}

task<> routes_state::write() {
  again = true;
  if (loop.is_busy()) co_return;
  loop.begin_job();
  while (std::exchange(again, false)) {
    soon = false;
    const kernel_job job{std::make_shared<const policy::cluster_view>(cluster)};
    const auto report = co_await self->request(kernel, config.kernel_timeout, write_atom::value, job).or_error();
    if (!report) co_return failed(report.error());
    done(*report);
    if (!again) known = report->errors.empty();
  }
  known ? loop.end_job() : loop.end_job_with_backoff();
  loop.reschedule(!known ? loop.retry_delay() : soon ? config.repair : tick_delay(self->clock(), config.reconcile));
}

/// Also our own changes come back this way: a look at what was just written finds nothing, and that is the end of it.
void routes_state::disturbed() {
  if (soon || !(known || loop.is_busy())) return;
  soon = true;
  loop.reschedule(config.repair);
}

void routes_state::annotate(bool needs_tunnel) {
  if (!annotator) {
    if (needs_tunnel == cluster.self.needs_tunnel || config.external_network) return;
    annotator = events::spawn_annotator(*self, directory, {config.node_name}, policy::needs_tunnel_annotation);
    self->link_to(annotator);
  }
  self->send(annotator, write_atom::value, std::string(needs_tunnel ? "true" : ""));
}

void routes_state::done(const kernel_report& r) {
  if (r.needs_tunnel) annotate(*r.needs_tunnel);
  for (auto& e : r.errors) spdlog::error("routes: step_failed error=\"{}\"", e);
  if (r.steps > 0)
    spdlog::info("routes: written nodes={} steps={} tunnel={}", cluster.nodes.size(), r.steps, r.tunnel);
  auto all = node_problems;
  all.insert(all.end(), r.problems.begin(), r.problems.end());
  tell(std::move(all));
  health::reporter(*self).set(health::routes_not_written, config.node_name, r.errors.empty() ? "" : r.errors.front());
  for (const auto* kind : {&health::firewall_closed, &health::outgoing_rule_not_applied}) {
    std::vector<std::string> causes;
    for (const auto& each : r.host)
      if (each.reason == kind->reason) causes.push_back(each.message);
    health::reporter(*self).set(*kind, config.node_name, text::join(causes, "; "));
  }
  auto host = r.host;
  // A single failed step is usually a race with another program, and the retry repairs it.
  if (!r.errors.empty() && loop.is_retrying()) host.push_back({health::routes_not_written.reason, r.errors.front()});
  if (!r.problems.empty()) host.push_back({"PodsUnreachable", r.problems.front()});
  set_host_problems(std::move(host));
}

void routes_state::failed(const caf::error& e) {
  health::reporter(*self).set(health::routes_not_written, config.node_name, text_of(e));
  known = false;
  if (loop.is_retrying()) set_host_problems({{health::routes_not_written.reason, text_of(e)}});
  loop.end_job_with_backoff();
  spdlog::error("routes: kernel_failed error=\"{}\" retry_ms={}", text_of(e), loop.retry_delay_ms());
  loop.reschedule(loop.retry_delay());
}

void routes_state::tell(std::vector<std::string> fresh) {
  if (fresh == problems) return;
  problems = std::move(fresh);
  for (auto& p : problems) spdlog::warn("routes: pods_unreachable reason=\"{}\"", p);
}

void routes_state::set_host_problems(std::vector<host_problem> now) {
  if (now == host_problems) return;
  host_problems = std::move(now);
  for (auto& p : host_problems) spdlog::warn("routes: host_problem reason={} message=\"{}\"", p.reason, p.message);
  report_host();
}

void routes_state::report_host() {
  if (!kubelet) return;
  std::string message;
  for (auto& p : host_problems) message += (message.empty() ? "" : "; ") + p.message;
  auto reason = host_problems.empty() ? std::string() : host_problems.front().reason;
  self->send(kubelet, status_atom::value, reason, message);
}

namespace {

api::json::object describe(const routes_state& s) {
  return {{"nodes", s.cluster.nodes.size()},
          {"kernelKnown", s.known},
          {"writing", s.loop.is_busy()},
          {"problems", listed(s.problems, [](auto& text) { return text; })},
          {"problemsOfNodes", listed(s.node_problems, [](auto& text) { return text; })},
          {"problemsOfHost", listed(s.host_problems, [](auto& p) { return p.message; })}};
}

} // namespace

routes_actor::behavior_type routes(routes_state::self_pointer self, directory::directory_actor directory,
                                   routes_config config, kernel_actor kernel, const watcher& watch) {
  auto view = view_of(config);
  auto& s = self->state;
  s.loop.configure({config.settle, config.retry_min, config.retry_max});
  s.config = std::move(config);
  s.kernel = std::move(kernel);
  s.directory = directory;
  // They end together: the kernel actor has a thread that nobody else would end.
  self->link_to(s.kernel);
  if (!view) {
    spdlog::error("routes: bad_config error=\"{}\"", view.error());
    self->quit(make_error(errc::invalid_argument, view.error().message()));
    return routes_actor::behavior_type::make_empty_behavior();
  }
  s.cluster = std::move(*view);
  s.outlying = policies::services::outlying_addresses(s.config.service_cidr);
  const dependencies needs(self, directory);
  // With an external network or WireGuard, only the routes for Services and the firewall rules are ours.
  s.nodes_listed = s.config.external_network || s.config.wireguard;
  if (!s.nodes_listed) needs.follow("nodes");
  needs.follow("services");
  needs.bind(roles::kubelet_of(s.config.node_name), s.kubelet, [&s] {
    // A new kubelet assumes that the host has no problems.
    if (!s.host_problems.empty()) s.report_host();
  });
  if (watch) s.watch = watch([weak = weak_handle<routes_actor>(self)] { weak.notify(netlink_atom::value); });
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
      [self](netlink_atom) { self->state.disturbed(); },
  };
}

routes_actor spawn_routes(caf::local_actor& parent, const environment_ptr& env,
                          const directory::directory_actor& directory, const routes_config& config) {
  auto k = spawn_kernel(parent, *env, config);
  return parent.spawn(routes, directory, config, k, config.hollow ? watcher{} : watch_machine);
}

} // namespace troupe::actors::network
