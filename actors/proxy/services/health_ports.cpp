#include "actors/proxy/services/health_ports.hpp"
#include "net/http/server.hpp"
#include "policies/text/error.hpp"
#include <atomic>
#include <spdlog/spdlog.h>

namespace troupe::actors::proxy {

using policies::services::health_check;

struct health_ports::listener {
  std::atomic<std::shared_ptr<const health_check>> answer;
  std::unique_ptr<net::http::server> server; ///< null while the port is somebody else's; ends before `answer`

  error_or<> open(const std::string& address) {
    net::http::server_config config;
    config.address = address;
    config.port = answer.load()->port;
    config.limits.header_bytes_max = config.limits.body_bytes_max = 8192;
    config.limits.connections_max = 256;
    auto started = net::http::server::start(config, [this](const net::http::request&, const net::http::responder& to) {
      auto now = answer.load();
      to.respond(now->status,
                 {{"Content-Type", "application/json"},
                  {"X-Content-Type-Options", "nosniff"},
                  {"X-Load-Balancing-Endpoint-Weight", std::to_string(now->endpoints)}},
                 now->body);
    });
    if (!started) return tl::unexpected(started.error());
    server = std::move(*started);
    return {};
  }
};

void health_ports::set(const api::object_key& service, std::optional<health_check> check) {
  if (auto old = ports_.find(service);
      old != ports_.end() && (!check || old->second->answer.load()->port != check->port))
    ports_.erase(old);
  if (!check) return;
  auto [at, fresh] = ports_.try_emplace(service);
  if (fresh) at->second = std::make_shared<listener>();
  at->second->answer = std::make_shared<const health_check>(std::move(*check));
  if (!fresh) return;
  if (auto opened = at->second->open(address_); !opened)
    spdlog::warn("proxy: health_port_closed service={} error=\"{}\"", service.text(), opened.error());
}

error_or<> health_ports::open_missing() {
  error_or<> result;
  for (auto& [service, port] : ports_) {
    if (port->server) continue;
    if (const auto opened = port->open(address_))
      spdlog::info("proxy: health_port_opened service={}", service.text());
    else if (result)
      result = failure("Service " + service.text(), opened.error());
  }
  return result;
}

} // namespace troupe::actors::proxy
