#include "net/http/connection_budget.hpp"
#include "tests/net/http/h2_peer.hpp"

namespace troupe::net::http {
namespace {

constexpr std::size_t budgeted_connections = 32;
constexpr std::string_view request_with_token = "GET /1 HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer valid\r\n\r\n";

limits small_connection_budget() {
  limits out;
  out.connection_bytes_max = budgeted_connections * connection_budget::connection_bytes;
  return out;
}

/// The path is the size of the response.
void respond_with_size(const request& received, const responder& to) {
  to.respond(200, {}, std::string(std::stoul(received.path.substr(1)), '#'));
}

bool has_valid_token(const request& head) { return head.fields.find("authorization") == "Bearer valid"; }

void expect_served(raw_peer& client) {
  ASSERT_TRUE(client.send(request_with_token));
  EXPECT_TRUE(client.read("#").starts_with("HTTP/1.1 200 "));
}

TEST(connection_budget, a_flood_of_connections_displaces_neither_a_user_nor_a_new_client) {
  auto by_count = small_connection_budget();
  by_count.connection_bytes_max *= 100;
  by_count.connections_max = budgeted_connections;
  for (const auto& each : {small_connection_budget(), by_count}) {
    const loopback world(respond_with_size, false, each, has_valid_token);
    raw_peer user(world.server->port());
    expect_served(user);
    std::list<raw_peer> flood;
    while (flood.size() < 5 * budgeted_connections) {
      flood.emplace_back(world.server->port());
      ASSERT_TRUE(eventually([&] { return world.server->metrics().accepted == flood.size() + 1; }));
    }
    EXPECT_TRUE(eventually([&] { return world.server->metrics().connections <= budgeted_connections; }));
    EXPECT_GE(world.server->metrics().evictions, 4 * budgeted_connections);
    raw_peer newcomer(world.server->port());
    expect_served(newcomer);
    expect_served(user);
  }
}

TEST(connection_budget, open_requests_and_unread_responses_count) {
  const loopback world(respond_with_size, true, small_connection_budget());
  h2_peer with_open_requests(world.server->port());
  for (int i = 0; i < 200; ++i)
    with_open_requests.ask_open("/1");
  // The client opens only 100 streams until it has read the server's settings.
  with_open_requests.until([] { return false; });
  EXPECT_TRUE(eventually([&] { return world.server->metrics().evictions == 1; }));

  h2_peer without_window(world.server->port(), 0);
  for (int i = 0; i < 10; ++i)
    without_window.ask("GET", "/300000");
  without_window.flush();
  EXPECT_TRUE(eventually([&] { return world.server->metrics().evictions == 2; }));
  EXPECT_TRUE(eventually([&] { return world.server->metrics().connections == 0; }));
}

TEST(connection_budget, the_elements_of_a_query_count_even_after_an_upgrade) {
  std::string query;
  while (query.size() < 8000)
    query += "a%2C";
  for (const std::string fields : {"", "Connection: Upgrade\r\nUpgrade: x\r\n"}) {
    std::vector<byte_stream_ptr> sessions;
    std::vector<stream_writer> watches;
    const auto keep_open = [&](const request&, const responder& to) {
      if (to.can_upgrade()) return sessions.push_back(to.upgrade({{"Connection", "Upgrade"}, {"Upgrade", "x"}}));
      watches.push_back(to.stream(200, {}));
    };
    const loopback world(keep_open, false, small_connection_budget());
    const auto head = std::string("GET /?").append(query).append(" HTTP/1.1\r\nHost: x\r\n").append(fields) + "\r\n";
    std::list<raw_peer> clients;
    while (clients.size() < budgeted_connections / 4) {
      ASSERT_TRUE(clients.emplace_back(world.server->port()).send(head));
      (void)clients.back().read("\r\n\r\n");
    }
    EXPECT_TRUE(eventually([&] { return world.server->metrics().evictions > 0; })) << fields;
  }
}

TEST(connection_budget, a_response_that_was_read_no_longer_counts_and_may_be_larger_than_the_budget) {
  loopback world(respond_with_size, true, small_connection_budget());
  h2_peer multiplexed(world.server->port());
  const auto client = world.client(1);
  for (int i = 0; i < 8; ++i) {
    EXPECT_TRUE(client->call({.target = "/3000000"}).has_value());
    EXPECT_TRUE(multiplexed.done(multiplexed.ask("GET", "/3000000")));
  }
  EXPECT_EQ(world.server->metrics().evictions, 0U);
}

} // namespace
} // namespace troupe::net::http
