#include "actors/proxy/services/health_ports.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::proxy {

using policies::services::health_check;

namespace {

net::http::server_config health_server_config(const std::string& address) {
  net::http::server_config config;
  config.address = address;
  auto& limits = config.limits;
  limits.header_bytes_max = limits.body_bytes_max = 8192;
  limits.stream_pending_bytes_max = 16 << 10;
  limits.connections_max = 2048;
  // All ports share the connections, so idle clients must not keep them for long.
  limits.header_timeout = limits.body_timeout = limits.idle_timeout = limits.write_timeout = std::chrono::seconds(5);
  return config;
}

} // namespace

error_or<> health_ports::open(health_port& port) {
  if (!server_) {
    auto started = net::http::multi_port_server::start(health_server_config(address_));
    if (!started) return failure(started.error());
    server_ = std::move(*started);
  }
  const auto respond = [current = port.current](const net::http::request&, const net::http::responder& to) {
    const auto check = current->load();
    to.respond(check->status,
               {{"Content-Type", "application/json"},
                {"X-Content-Type-Options", "nosniff"},
                {"X-Load-Balancing-Endpoint-Weight", std::to_string(check->endpoints)}},
               check->body);
  };
  if (const auto opened = server_->open(port.number, respond); !opened) return failure(opened.error());
  port.is_open = true;
  return {};
}

error_or<> health_ports::set(const api::object_key& service, std::optional<health_check> check) {
  if (const auto old = ports_.find(service); old != ports_.end() && (!check || old->second.number != check->port)) {
    if (old->second.is_open) server_->close(old->second.number);
    ports_.erase(old);
    if (ports_.empty()) server_.reset();
  }
  if (!check) return {};
  const bool is_new = !ports_.contains(service);
  if (is_new && is_full())
    return failure(error_code::limit_exceeded, fmt::format("the node serves at most {} such ports", ports_max_));
  auto& port = ports_[service];
  port.number = check->port;
  port.current->store(std::make_shared<const health_check>(std::move(*check)));
  if (!is_new) return {};
  if (const auto opened = open(port); !opened)
    spdlog::warn("proxy: health_port_closed service={} error=\"{}\"", service.text(), opened.error());
  return {};
}

error_or<> health_ports::open_missing() {
  error_or<> result;
  for (auto& [service, port] : ports_) {
    if (port.is_open) continue;
    if (const auto opened = open(port))
      spdlog::info("proxy: health_port_opened service={}", service.text());
    else if (result)
      result = failure("Service " + service.text(), opened.error());
  }
  return result;
}

} // namespace troupe::actors::proxy
