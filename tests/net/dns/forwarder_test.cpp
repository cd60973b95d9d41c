#include "net/dns/forwarder.hpp"
#include "net/dns/server.hpp"
#include <boost/asio/ip/udp.hpp>
#include <gtest/gtest.h>

namespace troupe::net::dns {
namespace {

namespace ip = boost::asio::ip;

constexpr std::uint32_t loopback = 0x7f000001;

/// Forwarder and upstream in one context.
struct forwarder_test : testing::Test {
  void listen(server::resolver r) {
    auto made = server::listen(context, {.address = loopback, .port = 0}, std::move(r));
    ASSERT_TRUE(made) << made.error();
    s.emplace(std::move(*made));
    config.upstreams = {ip::address_v4(loopback)};
    config.port = s->port();
  }
  std::optional<message> ask(forwarder& f, const std::string& name, bool stream = false) {
    std::optional<message> out;
    bool done = false;
    f.ask({name, type::a, 1}, stream, [&](std::optional<message> m) {
      out = std::move(m);
      done = true;
    });
    auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    while (!done && std::chrono::steady_clock::now() < deadline) context.run_one_for(std::chrono::milliseconds(100));
    EXPECT_TRUE(done);
    return out;
  }
  server::resolver good = [this](const message& asked, bool stream, std::function<void(message)> reply) {
    if (asked.questions[0].kind == type::a) ++questions; // Health checks ask for NS.
    streamed = stream;
    auto out = reply_to(asked);
    out.answers = {{asked.questions[0].name, type::a, 1, 60, a_data(5)}};
    reply(out);
  };
  boost::asio::io_context context{1};
  std::optional<server> s;
  forwarder_config config;
  int questions = 0;
  bool streamed = false;
};

TEST_F(forwarder_test, asks_once_and_then_knows) {
  listen(good);
  forwarder f(context, config, 1);
  auto m = ask(f, "example.org");
  ASSERT_TRUE(m);
  EXPECT_EQ(m->answers[0].data, a_data(5));
  EXPECT_TRUE(ask(f, "EXAMPLE.org"));
  EXPECT_EQ(questions, 1);
}

TEST_F(forwarder_test, asks_over_a_stream_for_clients_that_do) {
  listen(good);
  forwarder f(context, config, 1);
  EXPECT_TRUE(ask(f, "example.org", true));
  EXPECT_TRUE(streamed);
}

TEST_F(forwarder_test, goes_to_the_next_server_when_one_is_silent_or_gone) {
  listen(good);
  config.upstreams = {ip::address_v4(0x7f000002), ip::address_v4(loopback)}; // Nobody listens on the first.
  forwarder f(context, config, 1);
  EXPECT_TRUE(ask(f, "example.org"));
  EXPECT_TRUE(ask(f, "example.net", true));
}

TEST_F(forwarder_test, gives_up_when_nobody_answers) {
  listen([](const message&, bool, std::function<void(message)>) {});
  config.timeout = config.total_timeout = std::chrono::milliseconds(100);
  forwarder f(context, config, 1);
  EXPECT_FALSE(ask(f, "example.org"));
  config.upstreams.clear();
  forwarder alone(context, config, 1);
  EXPECT_FALSE(ask(alone, "example.org"));
}

TEST_F(forwarder_test, an_answer_to_another_question_is_no_answer) {
  listen([](const message& asked, bool, std::function<void(message)> reply) {
    auto out = reply_to(asked);
    out.questions[0].name = "evil.org";
    reply(out);
  });
  config.timeout = config.total_timeout = std::chrono::milliseconds(100);
  forwarder f(context, config, 1);
  EXPECT_FALSE(ask(f, "example.org"));
}

/// A UDP server that sends whatever bytes `respond` returns, or nothing if they are empty.
struct raw_upstream {
  using responder = std::function<std::vector<std::uint8_t>(const message&)>;
  raw_upstream(boost::asio::io_context& context, const ip::udp::endpoint& at, responder r)
      : socket(context, at), respond(std::move(r)) {
    receive();
  }
  void receive() {
    socket.async_receive_from(boost::asio::buffer(in), peer, [this](boost::system::error_code e, std::size_t n) {
      if (e) return;
      const auto out = respond(decode({in.data(), n}).value());
      if (!out.empty()) socket.send_to(boost::asio::buffer(out), peer);
      receive();
    });
  }
  ip::udp::socket socket;
  responder respond;
  ip::udp::endpoint peer;
  std::array<std::uint8_t, 512> in{};
};

struct failover_test : forwarder_test {
  /// Puts a second server in front of the good one.
  void put_first(raw_upstream::responder respond) {
    listen(good);
    const ip::address_v4 address(0x7f000002);
    first.emplace(context, ip::udp::endpoint(address, config.port), std::move(respond));
    config.upstreams.insert(config.upstreams.begin(), address);
  }
  std::optional<raw_upstream> first;
};

TEST_F(failover_test, a_silent_server_is_skipped_until_it_passes_a_health_check) {
  bool silent = true;
  int queries = 0;
  put_first([&](const message& asked) {
    if (asked.questions[0].kind == type::a) ++queries;
    return silent ? std::vector<std::uint8_t>() : encode(reply_to(asked, rcode::name_error));
  });
  config.timeout = std::chrono::milliseconds(300);
  config.health_check_interval = std::chrono::milliseconds(1);
  forwarder f(context, config, 1);
  for (const auto* name : {"a.test", "b.test", "c.test"})
    EXPECT_EQ(ask(f, name).value().code, rcode::no_error);
  EXPECT_EQ(queries, 1);
  silent = false;
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  for (int i = 0; queries == 1 && std::chrono::steady_clock::now() < deadline; ++i)
    ask(f, std::to_string(i) + ".test");
  EXPECT_GT(queries, 1);
}

TEST_F(failover_test, the_next_server_is_asked_after_refused) {
  put_first([](const message& asked) { return encode(reply_to(asked, rcode::refused)); });
  forwarder f(context, config, 1);
  EXPECT_EQ(ask(f, "a.test").value().code, rcode::no_error);
  f.use({config.upstreams[0]});
  EXPECT_EQ(ask(f, "a.test").value().code, rcode::refused);
}

TEST_F(failover_test, a_response_cut_within_a_record_is_passed_on_as_truncated) {
  put_first([](const message& asked) {
    auto out = reply_to(asked);
    out.truncated = true;
    out.answers = {{"a.test", type::a, 1, 60, a_data(5)}};
    auto bytes = encode(out);
    bytes.resize(bytes.size() - 13);
    return bytes;
  });
  forwarder f(context, config, 1);
  EXPECT_TRUE(ask(f, "a.test").value().truncated);
}

TEST_F(failover_test, a_response_cut_without_the_flag_is_passed_on_as_truncated) {
  put_first([](const message& asked) {
    auto out = reply_to(asked);
    out.answers.assign(100, {"a.test", type::a, 1, 60, a_data(5)});
    auto bytes = encode(out);
    bytes.resize(512);
    return bytes;
  });
  forwarder f(context, config, 1);
  EXPECT_TRUE(ask(f, "a.test").value().truncated);
}

TEST_F(failover_test, a_server_without_edns_is_asked_again_without_it) {
  put_first([](const message& asked) {
    auto out = reply_to(asked, asked.udp_size ? rcode::format_error : rcode::name_error);
    if (asked.udp_size) out.questions.clear();
    return encode(out);
  });
  forwarder f(context, config, 1);
  EXPECT_EQ(ask(f, "a.test").value().code, rcode::name_error);
}

TEST_F(forwarder_test, a_lost_query_is_sent_again) {
  listen([this, lost = false](const message& asked, bool stream, std::function<void(message)> reply) mutable {
    if (std::exchange(lost, true)) good(asked, stream, std::move(reply));
  });
  config.timeout = std::chrono::milliseconds(100);
  forwarder f(context, config, 1);
  EXPECT_TRUE(ask(f, "example.org"));
}

TEST_F(forwarder_test, queries_beyond_the_limit_are_refused) {
  listen(good);
  config.in_flight_max = 1;
  forwarder f(context, config, 1);
  f.ask({"a.test", type::a, 1}, false, [](const std::optional<message>&) {});
  EXPECT_EQ(ask(f, "b.test").value().code, rcode::refused);
}

TEST_F(forwarder_test, an_upstream_may_have_an_ipv6_address) {
  std::optional<raw_upstream> upstream;
  try {
    upstream.emplace(context, ip::udp::endpoint(ip::address_v6::loopback(), 0),
                     [](const message& asked) { return encode(reply_to(asked)); });
  } catch (const boost::system::system_error&) {
    GTEST_SKIP() << "this host has no IPv6 loopback address";
  }
  forwarder f(context, {.upstreams = {ip::address_v6::loopback()}, .port = upstream->socket.local_endpoint().port()},
              1);
  EXPECT_TRUE(ask(f, "example.org"));
}

} // namespace
} // namespace troupe::net::dns
