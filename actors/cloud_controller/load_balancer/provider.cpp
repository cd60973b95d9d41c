#include "actors/cloud_controller/load_balancer/provider.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/apply.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/cloud_controller/protocol.hpp"
#include "policies/proxy/interface/served_ingress.hpp"

namespace troupe::actors::load_balancer {

void provider_state::gateways_changed(const informer::update& u) {
  informer::apply(served, u);
  std::map<std::int64_t, std::string> protocols;
  for (auto& each : served)
    if (auto* listeners = api::array_at(each->body(), {"listeners"}))
      for (auto& listener : *listeners)
        protocols[api::int_at(listener, {"proxyPort"})] = api::string_at(listener, {"protocol"});
  book.set_gateway_ports(std::move(protocols));
  tell();
}

void provider_state::changed(const informer::update& u) {
  if (u.type == policies::ingress::ports_type) return gateways_changed(u);
  using policies::services::is_balanced;
  const auto before = services;
  informer::apply(services, u);
  auto forget_if_gone = [this](const api::object& old) {
    if (auto now = services.find(old.key()); !now || now->uid() != old.uid()) book.forget(old.uid());
  };
  if (u.replace)
    for (auto& old : before)
      forget_if_gone(*old);
  for (auto& c : u.changes) {
    if (c.after && (u.replace || is_balanced(*c.after) || (c.before && is_balanced(*c.before)))) book.observe(*c.after);
    if (c.before) forget_if_gone(*c.before);
  }
  knows_services = true;
  tell();
}

void provider_state::members_changed(const node_list& members) {
  std::set<policies::services::any_ip> addresses;
  std::set<std::int64_t> ports;
  for (auto& member : members) {
    if (member.removed) continue;
    if (auto address = policies::services::parse_any_ip(member.address)) addresses.insert(*address);
    ports.insert({member.api_port, member.link_port});
    if (auto etcd = policies::cloud::parse_provider_url(member.etcd_url)) ports.insert(etcd->port);
  }
  book.reserve(std::move(addresses), std::move(ports));
  knows_members = true;
  tell();
}

void provider_state::tell() {
  if (knows_services && knows_members && !std::exchange(offered, true))
    directory::offer(directory, roles::cloud_provider, self);
  for (auto& key : book.take_woken())
    if (controller) self->send_untyped(controller, cloud::refresh_atom::value, key.ns, key.name);
}

api::json::object provider_state::answer(std::string_view operation, const std::string& document) {
  namespace known = policies::cloud::operation;
  api::json::error_code wrong;
  const auto request = api::json::parse(document, wrong);
  if (wrong || !request.is_object()) return {{"error", "the request is not a JSON object"}, {"final", true}};
  if (operation == known::describe)
    return {{"name", policies::cloud::builtin_provider},
            {"loadBalancers", true},
            {"loadBalancerClass", policies::load_balancer::builtin_class},
            {"endpoints", true},
            {"resyncSeconds", 0}};
  if (operation == known::ensure_balancer) return book.ensure(request.get_object());
  if (operation != known::delete_balancer) return {{"error", "unknown operation"}, {"final", true}};
  book.release(api::string_at(request, {"id"}));
  return {};
}

builtin_provider_actor::behavior_type provider(provider_state::self_pointer self,
                                               const directory::directory_actor& directory,
                                               policies::load_balancer::address_pool pool) {
  self->state.directory = directory;
  self->state.book = policies::load_balancer::address_book(std::move(pool));
  const dependencies needs(self, directory);
  needs.follow("services");
  needs.subscribe(roles::membership);
  needs.follow(policies::ingress::ports_type.text());
  tell_state(self, [self] {
    auto& s = self->state;
    return api::json::object{{"serving", s.offered}, {"granted", s.book.granted()}, {"waiting", s.book.waiting()}};
  });
  return {
      [self](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
      [self](nodes_atom, const shared<node_list>& members) { self->state.members_changed(*members); },
      [self](watch_atom, const caf::actor& controller) { self->state.controller = controller; },
      [self](call_atom, const std::string& operation, const std::string& document) {
        auto text = api::json::serialize(self->state.answer(operation, document));
        self->state.tell();
        return text;
      },
  };
}

} // namespace troupe::actors::load_balancer
