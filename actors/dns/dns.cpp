#include "actors/dns/dns.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/apply.hpp"
#include "net/dns/loopback_address.hpp"
#include <caf/actor_cast.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::dns {

void dns_state::changed(const informer::update& u) {
  auto& kind = u.type.resource;
  informer::apply(kind == "services" ? services : kind == "namespaces" ? namespaces : slices, u);
  synced.insert(kind);
  if (armed || synced.size() < 3) return;
  armed = true;
  self->delayed_send(self, config.settle, tick_atom::value);
}

void dns_state::rebuild() {
  armed = false;
  index = policies::services::make_dns_index(config.domain, services, slices, namespaces);
  if (server.publish) server.publish(index);
}

void dns_state::open() {
  tl::expected<void, std::string> result;
  if (!server.publish)
    result = start().map([this](running_server started) {
      server = std::move(started);
      if (index) server.publish(index);
      announce_port();
    });
  else if (server.restore_address)
    result = server.restore_address();
  if (result) {
    unavailable.clear();
  } else {
    spdlog::error("dns: listen_failed address={} error=\"{}\"", config.address, result.error());
    unavailable.set("ListenFailed", fmt::format("the cluster DNS cannot use {}: {}", config.address, result.error()));
  }
  if (!result || server.restore_address) self->delayed_send(self, config.retry, retry_atom::value);
}

void dns_state::announce_port() {
  if (proxy && server.port != 0) self->send(proxy, open_atom::value, server.port);
}

namespace {

api::json::object describe(const dns_state& s) {
  return {{"domain", s.config.domain},
          {"address", s.config.address},
          {"listening", bool(s.server.publish)},
          {"port", s.server.port},
          {"synced", listed(s.synced, [](auto& type) { return type; })},
          {"services", s.services.size()},
          {"endpointSlices", s.slices.size()},
          {"namespaces", s.namespaces.size()},
          {"addressesWithNames", s.index ? s.index->names.size() : 0}};
}

} // namespace

caf::behavior dns(dns_state::self_pointer self, directory::directory_actor directory, dns_config config,
                  starter start) {
  self->state.config = std::move(config);
  self->state.start = std::move(start);
  const dependencies needs(self, directory);
  for (auto* type : {"services", "endpointslices.discovery.k8s.io", "namespaces"})
    needs.follow(type);
  needs.bind("service_proxy", self->state.proxy, [self] { self->state.announce_port(); });
  needs.watch(events::node_conditions_role, [self](const caf::strong_actor_ptr& reporter) {
    self->state.unavailable.connect(reporter);
  });
  self->state.open();
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
      [self](tick_atom) { self->state.rebuild(); },
      [self](retry_atom) { self->state.open(); },
  };
}

caf::actor spawn_dns(caf::local_actor& parent, const environment_ptr& env, const directory::directory_actor& directory,
                     const dns_config& config) {
  auto seed = env->random()();
  return parent.spawn(dns, directory, config, [config, seed]() -> tl::expected<running_server, std::string> {
    auto address = policies::services::parse_ipv4(config.address);
    if (!address) return tl::unexpected("invalid IP address: " + config.address);
    service_config how{.address = *address, .port = 0};
    if (config.resolv_conf) {
      how.look = [read = config.resolv_conf, self = *address] { return upstreams_of(read(), self); };
      how.upstreams = how.look();
    }
    auto made = service::start(how, seed);
    if (!made) return tl::unexpected(made.error());
    const std::shared_ptr<service> running = std::move(*made);
    spdlog::info("dns: listening address={} port={}", config.address, running->port());
    return running_server{[running](auto index) { running->publish(std::move(index)); }, running->port(),
                          [own = *address] { return net::dns::add_loopback_address(own); }};
  });
}

} // namespace troupe::actors::dns
