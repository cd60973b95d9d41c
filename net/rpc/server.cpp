#include "net/rpc/server.hpp"
#include "net/rpc/session.hpp"

namespace troupe::net::rpc {

error_or<std::unique_ptr<server>> server::start(server_config config, service& s) {
  auto shared = std::make_shared<shared_state>(std::move(config), s);
  http::listener::protocol speak = [shared](http::connection& link) { return std::make_unique<session>(link, shared); };
  auto door = http::listener::start(shared->config.where, speak);
  if (!door) return tl::unexpected(door.error());
  return std::unique_ptr<server>(new server(std::move(*door), std::move(speak)));
}

} // namespace troupe::net::rpc
