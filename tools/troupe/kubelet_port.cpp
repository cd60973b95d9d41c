#include "tools/troupe/kubelet_port.hpp"
#include "actors/cluster/assembly/runtime.hpp"
#include "tools/troupe/api_server.hpp"
#include <spdlog/spdlog.h>

namespace troupe::tools {

using actors::cluster::cluster_config;

std::unique_ptr<net::http::server> serve_kubelet(cluster_config& config, const pki& keys,
                                                 const std::shared_ptr<actors::kubelet_port::entrance>& entry) {
  if (!actors::cluster::runs_containers(config)) return nullptr;
  constexpr std::uint16_t usual = 10250;
  std::string why;
  for (std::uint16_t port : {usual, std::uint16_t{0}}) {
    auto context = api_context(keys.node, keys.authority_pem);
    if (!context) {
      why = context.error();
      break;
    }
    net::http::server_config c;
    c.address = config.link_address;
    c.port = port;
    c.tls = std::move(*context);
    // Who reads pages sends nothing, and there are few of them.
    c.limits.body_bytes_max = 64 << 10;
    c.limits.buffered_bytes_max = 1 << 20;
    c.limits.connections_max = 256;
    c.limits.streams_per_connection_max = 8;
    auto started = net::http::server::start(std::move(c), [entry](net::http::request r, net::http::responder to) {
      entry->accept(std::move(r), std::move(to));
    });
    if (started) {
      config.kubelet_port = (*started)->port();
      return std::move(*started);
    }
    why = started.error();
  }
  spdlog::warn("troupe: kubelet_port_closed why=\"{}\"", why);
  return nullptr;
}

actors::supervisor::child_spec kubelet_port(const cluster_config& config, const actors::environment_ptr& env,
                                            const actors::directory::directory_actor& directory,
                                            const std::shared_ptr<actors::kubelet_port::entrance>& entry) {
  return {.name = "kubelet_port", .make = [=, node = config.node_name](caf::event_based_actor* parent) {
            auto made = caf::actor(parent->spawn(actors::kubelet_port::port, env, directory,
                                                 actors::kubelet_port::port_config{.node = node}));
            entry->lead_to(made);
            return made;
          }};
}

} // namespace troupe::tools
