#include "actors/proxy/ingress/router.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/events/annotator.hpp"
#include "actors/framework/events/node_conditions.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/proxy/sync_loop.hpp"
#include "policies/api/view.hpp"
#include "policies/framework/health/problems/ingress_proxy_failed.hpp"
#include "policies/framework/outside_text.hpp"
#include "policies/proxy/gateway/served_gateway.hpp"
#include "policies/proxy/ingress/status_addresses.hpp"
#include "policies/proxy/ingress/translation.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>
#include <caf/send.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::ingress {

namespace {

namespace model = policies::ingress;

const api::group_resource service_type{"", "services"}, slice_type{"discovery.k8s.io", "endpointslices"},
    node_type{"", "nodes"};
constexpr std::size_t followed_count = 4;

struct router_state {
  static inline const char* name = "ingress_router";
  using self_pointer = stateful<router_state, router_actor::base>*;
  explicit router_state(self_pointer s) : self(s) {}

  void changed(const informer::update& u);
  [[nodiscard]] bool concerns_routes(const informer::update& u) const;
  void settle();
  void translate();
  void write();
  void written(net::haproxy::outcome result);
  void check();
  [[nodiscard]] std::uint16_t taken_port();
  void report();
  [[nodiscard]] events::host_identity host() const { return {config.node_name, config.has_node}; }
  [[nodiscard]] api::object_ptr machine_node();

  self_pointer self;
  router_config config;
  events::annotator_actor annotator;
  events::recorder_actor recorder;
  events::node_condition unavailable{"IngressProxyUnavailable"};
  driver_actor driver;                                     ///< null while no proxy is to run
  std::map<api::group_resource, api::object_table> tables; ///< of the types that have been seen
  model::translation wanted;
  std::shared_ptr<const policies::http_routes::routing_table> given; ///< to the driver
  std::optional<net::haproxy::outcome> outcome;                      ///< of the last job
  std::set<std::string> told;                                        ///< problems that have their event
  caf::actor_clock::time_point told_since;
  bool known = false;     ///< the proxy has `given`
  bool has_ports = false; ///< if it runs, it listens on the ports of ingresses
  bool dirty = false;     ///< `wanted` may be out of date
  sync_loop loop{self->core(), [this] { write(); }};
  actor_timer check_timer{self->core(), "check", [this] { check(); }};
};

bool router_state::concerns_routes(const informer::update& u) const {
  if (u.replace || u.type == model::served_type) return true;
  if (u.type == node_type || wanted.services.empty()) return false;
  auto is_used = [&](const object_handle& object) {
    if (!object) return false;
    return wanted.services.contains(u.type == service_type ? object->key()
                                                           : policies::services::service_of_slice(*object));
  };
  return std::ranges::any_of(u.changes, [&](auto& c) { return is_used(c.before) || is_used(c.after); });
}

void router_state::changed(const informer::update& u) {
  informer::apply(tables[u.type], u);
  dirty = dirty || concerns_routes(u);
  settle();
}

void router_state::settle() {
  if ((dirty || !known) && tables.size() >= followed_count) loop.request();
}

api::object_ptr router_state::machine_node() {
  auto& nodes = tables[node_type];
  return config.has_node ? nodes.find({"", config.node_name})
                         : policies::services::node_on_machine(nodes, config.node_ip);
}

void router_state::translate() {
  const policies::gateway::node_view view{
      tables[service_type], tables[slice_type], machine_node(),
      [](std::string_view text) { return text::decode_base64_strict(text).value_or(""); }, config.own_ports};
  auto& served = tables[model::served_type];
  auto ingresses = served;
  for (auto& each : served)
    if (each->kind() == "Gateway") ingresses.erase(each->key());
  wanted = model::translate(ingresses, view.services, view.slices, view.decode, !config.denies_external_names);
  wanted.table.has_routes = !ingresses.empty();
  for (auto& each : served)
    if (each->kind() == "Gateway") policies::gateway::translate(*each, view, wanted);
}

/// The first job also ends a proxy that an earlier process has left.
void router_state::write() {
  dirty = false;
  auto& served = tables[model::served_type];
  bool serves = !served.empty() && (config.http_port != 0 || config.https_port != 0);
  wanted = {};
  if (serves) translate();
  if (known && (given ? serves && *given == wanted.table : !serves)) return report();
  given = serves ? std::make_shared<const policies::http_routes::routing_table>(wanted.table) : nullptr;
  if (!driver) {
    driver = config.make_driver(*self);
    self->link_to(driver);
  }
  loop.begin_job();
  self->request(driver, config.timeout, write_atom::value, proxy_job{given})
      .then([this](proxy_report& answer) { written(std::move(answer.outcome)); },
            [this](caf::error& e) { written({.reason = "ProxyFailed", .error = text_of(e)}); });
}

void router_state::written(net::haproxy::outcome result) {
  known = result.reason.empty();
  health::reporter(*self).set(health::ingress_proxy_failed, config.node_name, known ? "" : result.error);
  // HAProxy can quote the configuration of any Ingress, and the error goes to the Node and to all Ingresses.
  if (result.reason == "ProxyFailed") {
    const auto cause = policies::outside_text::from_tenants(policies::secrecy::possible, result.error);
    result.error = "HAProxy has failed " + cause.shown_to(policies::audience::cluster());
  }
  unavailable.set(result.reason, result.error);
  if (!known && (!outcome || outcome->error != result.error))
    spdlog::error("ingress: proxy_failed error=\"{}\"", result.error);
  known ? loop.end_job() : loop.end_job_with_backoff();
  if (given && (known || !outcome)) has_ports = given->has_routes && (known || given->frontends.empty());
  const auto ports =
      result.running && has_ports ? model::ports_text(config.http_port, config.https_port) : std::string();
  outcome = std::move(result);
  if (known && !given) {
    self->unlink_from(driver);
    caf::anon_send_exit(std::exchange(driver, nullptr), caf::exit_reason::user_shutdown);
  }
  if (driver) check_timer.start(config.check);
  report();
  self->send(annotator, write_atom::value, ports);
  settle();
}

void router_state::check() {
  if (!driver) return;
  check_timer.start(config.check);
  if (!told.empty() && self->clock().now() - told_since >= config.remind) {
    told.clear();
    report();
  }
  if (!known || !loop.is_idle()) return;
  loop.begin_job();
  auto answered = [this](bool serving) {
    if (!serving) spdlog::warn("ingress: proxy_lost");
    loop.end_job();
    known = serving;
    settle();
  };
  self->request(driver, config.timeout, status_atom::value).then(answered, [=](caf::error&) { answered(false); });
}

std::uint16_t router_state::taken_port() {
  auto node = machine_node();
  if (!node || !wanted.table.has_routes || !given) return 0;
  for (auto& service : tables[service_type])
    if (auto port = model::port_taken_by(*service, *node, {config.http_port, config.https_port})) return port;
  return 0;
}

/// One event for each problem when it begins.
void router_state::report() {
  if (!recorder || !outcome) return;
  auto& served = tables[model::served_type];
  auto problems = wanted.problems;
  for (auto& [certificate, why] : outcome->refused)
    for (auto& user : wanted.certificate_users[certificate])
      problems.insert(
          {user, "InvalidCertificate",
           fmt::format("secret \"{}\" is not used: {}", certificate.substr(certificate.find('/') + 1), why)});
  for (auto& each : served)
    if (outcome->disabled.contains(each->key().text()))
      problems.insert({each->key(), "ConfigurationRejected",
                       "the Ingress is not served, because HAProxy rejects one of its regular expressions, "
                       "certificates or password hashes, or was built without Lua"});
  if (!outcome->reason.empty())
    for (auto& each : served)
      problems.insert({each->key(), outcome->reason, fmt::format("node {}: {}", config.node_name, outcome->error)});
  if (auto port = taken_port())
    for (auto& each : served)
      if (each->kind() != "Gateway")
        problems.insert({each->key(), "PortInUse",
                         fmt::format("node {}: a Service of type LoadBalancer uses port {} and receives its traffic",
                                     config.node_name, port)});
  if (told.empty()) told_since = self->clock().now();
  std::set<std::string> present;
  for (auto& [key, reason, message] : problems) {
    auto about = served.find(key);
    if (!about) continue;
    auto mark = fmt::format("{} {} {}", about->uid(), reason, message);
    if (!told.contains(mark)) {
      auto what = policies::node::reference_to(*about);
      what.resource_version.clear(); // That of the node's copy is not the ingress's.
      if (about->kind() == "Gateway") what.name.erase(0, policies::gateway::copy_prefix.size());
      actors::notify(
          recorder, event_atom::value,
          share(events::report{host().user(), {std::move(what), true, reason, message, "ingress", config.node_name}}));
    }
    present.insert(std::move(mark));
  }
  told = std::move(present);
}

api::json::object describe(const router_state& s) {
  return {{"synced", s.tables.size() == followed_count},
          {"routes", s.wanted.table.routes.size()},
          {"gatewayPorts", s.wanted.table.frontends.size()},
          {"backends", s.wanted.table.backends.size()},
          {"certificates", s.wanted.table.certificates.size()},
          {"running", s.outcome && s.outcome->running},
          {"error", s.outcome ? s.outcome->error : ""},
          {"problems", listed(s.wanted.problems, [](auto& p) { return p.ingress.text() + ": " + p.message; })}};
}

router_actor::behavior_type router(router_state::self_pointer self, const directory::directory_actor& directory,
                                   router_config config) {
  self->state.loop.configure({config.settle, config.retry_min, config.retry_max});
  self->state.config = std::move(config);
  const dependencies needs(self, directory);
  needs.bind(roles::event_recorder, self->state.recorder);
  self->state.annotator = events::spawn_annotator(*self, directory, self->state.host(), model::ports_annotation);
  self->link_to(self->state.annotator);
  self->state.unavailable.bind(needs);
  for (auto& type : {model::served_type, service_type, slice_type, node_type})
    needs.follow(type.text());
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
  };
}

} // namespace

router_actor spawn_router(caf::local_actor& parent, const directory::directory_actor& directory, router_config config) {
  return parent.spawn(router, directory, std::move(config));
}

} // namespace troupe::actors::ingress
