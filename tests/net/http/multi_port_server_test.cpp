#include "net/http/multi_port_server.hpp"
#include "tests/net/http/loopback.hpp"

namespace troupe::net::http {
namespace {

TEST(multi_port_server, ports_have_their_own_handlers_and_share_the_connection_limit) {
  server_config config;
  config.limits.connections_max = 2;
  const auto ports = multi_port_server::start(config).value();
  const auto respond_with = [](const char* body) {
    return [body](const request&, const responder& to) { to.respond(200, {}, body); };
  };
  const auto first = ports->open(0, respond_with("first")).value();
  const auto second = ports->open(0, respond_with("second")).value();
  EXPECT_FALSE(ports->open(first, respond_with("taken")));
  const auto gets = [](raw_peer& client, std::string_view text) {
    return client.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n") && client.read(text).find(text) != std::string::npos;
  };
  raw_peer one(first), two(second);
  EXPECT_TRUE(gets(one, "first"));
  EXPECT_TRUE(gets(two, "second"));
  raw_peer three(second);
  three.read();
  EXPECT_TRUE(three.ended());
  ports->close(first);
  EXPECT_TRUE(gets(one, "404"));
  EXPECT_TRUE(ports->open(first, respond_with("again")));
}

} // namespace
} // namespace troupe::net::http
