#include "net/http/connection_budget.hpp"
#include "net/http/held_requests.hpp"
#include "tests/net/http/h2_peer.hpp"

namespace troupe::net::http {
namespace {

TEST(held_requests, past_the_limit_only_the_large_holders_are_rejected) {
  held_requests counts(80);
  std::list<held_requests::ticket> held;
  const auto take_all = [&](std::string_view address, const std::string& credential) {
    const auto before = held.size();
    while (auto ticket = counts.admit({address, credential}))
      held.push_back(std::move(*ticket));
    return held.size() - before;
  };
  EXPECT_EQ(take_all("a", "first"), 80U);
  EXPECT_EQ(take_all("a", "second"), 10U);
  for (int token = 0; token < 100; ++token)
    take_all("a", std::to_string(token));
  EXPECT_EQ(held.size(), 160U);
  EXPECT_EQ(take_all("b", "first"), 10U);
  for (int address = 0; address < 100; ++address)
    take_all(std::to_string(address), "first");
  EXPECT_EQ(held.size(), 240U);
  held.clear();
  EXPECT_EQ(take_all("a", "first"), 80U);
}

TEST(held_requests, a_request_counts_after_its_client_has_disconnected) {
  constexpr std::size_t limit = 128;
  limits small;
  small.connection_bytes_max = limit * connection_budget::request_bytes;
  std::mutex mutex;
  std::vector<responder> queued;
  const auto handler = [&](const request& received, const responder& to) {
    const std::scoped_lock lock(mutex);
    if (received.path == "/slow") return queued.push_back(to);
    to.respond(200, {}, std::string("#"));
  };
  const loopback world(handler, false, small,
                       [](const request& head) { return head.fields.contains("authorization"); });
  const auto first_line = [&](std::string_view fields) {
    raw_peer client(world.server->port());
    EXPECT_TRUE(client.send("GET / HTTP/1.1\r\nHost: x\r\n" + std::string(fields) + "\r\n"));
    return client.read("\r\n").substr(0, 12);
  };
  for (std::size_t sent = 1; sent <= 2 * limit; ++sent) {
    raw_peer client(world.server->port());
    ASSERT_TRUE(client.send("GET /slow HTTP/1.1\r\nHost: x\r\n\r\n"));
    ASSERT_TRUE(eventually([&] { return world.server->metrics().requests == sent; }));
  }
  EXPECT_EQ(first_line(""), "HTTP/1.1 429");
  EXPECT_EQ(first_line("Authorization: Bearer valid\r\n"), "HTTP/1.1 200");
  {
    const std::scoped_lock lock(mutex);
    EXPECT_EQ(queued.size(), limit);
    queued.clear();
  }
  EXPECT_EQ(first_line(""), "HTTP/1.1 200");
}

} // namespace
} // namespace troupe::net::http
