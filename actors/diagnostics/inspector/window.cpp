#include "actors/diagnostics/inspector/window.hpp"
#include "actors/apiserver/interface/render.hpp"
#include "actors/framework/base/send.hpp"
#include "policies/api/status.hpp"
#include "policies/cluster/interface/visitor.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::inspector {

namespace {

using policies::cluster::visitor;

constexpr std::size_t visitors_max = 32, refused_max = 8, body_bytes_max = 65'536;

void refuse(const net::http::responder& to, int code, std::string reason, std::string message) {
  const api::status s{code, std::move(reason), std::move(message)};
  to.respond(code, apiserver::answer_headers("application/json"), api::json::serialize(s.document()));
}

} // namespace

error_or<net::http::server*> window::server(bool refuses) {
  auto& slot = refuses ? refusing_ : server_;
  if (slot) return slot.get();
  net::http::server_config c;
  c.listens = false;
  c.limits.connections_max = refuses ? refused_max : visitors_max;
  c.limits.body_bytes_max = body_bytes_max;
  auto started = net::http::server::start(
    std::move(c), [this](net::http::request r, net::http::responder to) { ask(std::move(r), std::move(to)); });
  if (!started) return tl::make_unexpected(started.error());
  slot = std::move(*started);
  return slot.get();
}

void window::receive(const net::link::connection_ptr& c) {
  auto& subject = c->peer();
  auto may = visitor_of({subject.common_name, subject.organizations, subject.dns_names}, host_);
  auto to = server(may == visitor::refused);
  auto local = to ? c->relay() : error_or<int>(tl::make_unexpected(to.error()));
  if (!local) {
    spdlog::warn("inspector: visitor_not_served address={} why=\"{}\"", c->address(), local.error());
    return c->close();
  }
  net::http::peer who;
  who.address = c->address();
  who.tls = true;
  who.certificate.presented = who.certificate.verified = true;
  who.certificate.common_name = subject.common_name;
  who.certificate.organizations = subject.organizations;
  who.certificate.dns_names = subject.dns_names;
  (*to)->adopt(*local, std::move(who));
}

void window::stop() {
  set({});
  for (auto* slot : {&server_, &refusing_})
    if (const auto running = std::exchange(*slot, nullptr)) running->stop();
}

void window::ask(net::http::request r, net::http::responder to) const {
  auto& shown = r.peer->certificate;
  auto may = visitor_of({shown.common_name, shown.organizations, shown.dns_names}, host_);
  if (may == visitor::refused) {
    spdlog::warn("inspector: visitor_refused user=\"{}\" address={}", shown.common_name, r.peer->address);
    return refuse(to, 403, "Forbidden",
                  fmt::format("forbidden: User \"{}\" cannot ask node \"{}\" directly: this requires the node's own "
                              "certificate or one of system:masters",
                              shown.common_name, host_.name));
  }
  const auto target = inspector_.get();
  if (!target) return refuse(to, 503, "ServiceUnavailable", "the inspector of this node is unavailable; try again");
  apiserver::user who{shown.common_name, {}, shown.organizations, {}};
  auto x = std::make_shared<apiserver::http_exchange>(apiserver::http_exchange{std::move(r), std::move(to)});
  actors::notify(target, http_atom::value, apiserver::http_exchange_ptr(std::move(x)), std::move(who),
                 may == visitor::everybody);
}

} // namespace troupe::actors::inspector
