#include "actors/kubelet/probes/http_fetch.hpp"
#include <arpa/inet.h>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>

namespace troupe::actors::kubelet {
namespace {

/// Listens on a free port of the loopback and answers so many connections with the same bytes.
struct listener {
  int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::uint16_t port = 0;
  std::string heard;
  std::thread worker;
  listener(std::string answer, int connections) {
    sockaddr_in a{};
    a.sin_family = AF_INET;
    a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof a;
    EXPECT_EQ(::bind(fd, reinterpret_cast<sockaddr*>(&a), size), 0);
    ::listen(fd, 8);
    ::getsockname(fd, reinterpret_cast<sockaddr*>(&a), &size);
    port = ntohs(a.sin_port);
    worker = std::thread([this, answer = std::move(answer), connections] {
      for (int i = 0; i < connections; ++i) {
        int c = ::accept(fd, nullptr, nullptr);
        char block[4096];
        auto n = ::recv(c, block, sizeof block, 0);
        if (n > 0) heard.assign(block, static_cast<std::size_t>(n));
        if (!answer.empty()) (void)!::send(c, answer.data(), answer.size(), MSG_NOSIGNAL);
        ::shutdown(c, SHUT_WR);
        while (answer.empty() && ::recv(c, block, sizeof block, 0) > 0) {}
        ::close(c);
      }
    });
  }
  ~listener() {
    worker.join();
    ::close(fd);
  }
};

network_check get(std::uint16_t port, std::string path = "/") {
  network_check c;
  c.what = network_check::kind::http;
  c.host = "127.0.0.1";
  c.port = port;
  c.timeout_us = 60'000'000;
  c.path = std::move(path);
  return c;
}

check_result poll_until_done(plain_check& check) {
  while (!check.is_done()) {
    auto awaited = check.awaited();
    ::poll(&awaited, 1, 10);
    check.advance(awaited.revents);
  }
  return check.result().value_or(check_result{});
}

TEST(http_fetch, codes_from_200_to_399_are_success) {
  listener l("HTTP/1.1 204 No Content\r\n\r\n", 1);
  auto check = get(l.port, "/healthz?x=1");
  check.headers = {{"X-A", "b"}};
  EXPECT_TRUE(carry_out(check).success);
  EXPECT_TRUE(l.heard.starts_with("GET /healthz?x=1 HTTP/1.1\r\nX-A: b\r\nHost: 127.0.0.1:"));
  EXPECT_NE(l.heard.find("User-Agent: kube-probe/"), std::string::npos);
}

TEST(http_fetch, other_codes_fail_with_the_code) {
  listener l("HTTP/1.1 503 Busy\r\nContent-Length: 1\r\n\r\nx", 1);
  auto r = carry_out(get(l.port));
  EXPECT_FALSE(r.success);
  EXPECT_EQ(r.output, "HTTP probe failed with statuscode: 503");
}

TEST(http_fetch, redirects_to_the_same_host_are_followed_to_a_bound) {
  listener l("HTTP/1.1 302 Found\r\nLocation: /again\r\n\r\n", 11);
  auto r = carry_out(get(l.port));
  EXPECT_FALSE(r.success);
  EXPECT_NE(r.output.find("stopped after 10 redirects"), std::string::npos);
}

TEST(http_fetch, a_redirect_elsewhere_is_success) {
  listener l("HTTP/1.1 302 Found\r\nLocation: http://else.test/\r\n\r\n", 1);
  const auto result = carry_out(get(l.port));
  EXPECT_TRUE(result.success);
  EXPECT_TRUE(result.warning);
}

TEST(http_fetch, a_refused_connection_is_told_as_go_tells_it) {
  std::uint16_t port = 0;
  {
    listener l("HTTP/1.1 200 OK\r\n\r\n", 1);
    port = l.port;
    EXPECT_TRUE(carry_out(get(port)).success);
  }
  auto where = "127.0.0.1:" + std::to_string(port);
  EXPECT_EQ(carry_out(get(port)).output,
            "Get \"http://" + where + "/\": dial tcp " + where + ": connect: connection refused");
  auto tcp = get(port);
  tcp.what = network_check::kind::tcp;
  EXPECT_EQ(carry_out(tcp).output, "dial tcp " + where + ": connect: connection refused");
}

TEST(http_fetch, an_answer_that_is_no_http_or_none_at_all_fails_in_time) {
  listener l("hello\r\n\r\n", 1);
  EXPECT_FALSE(carry_out(get(l.port)).success);
  listener silent("", 1);
  auto check = get(silent.port);
  check.timeout_us = 50'000;
  EXPECT_FALSE(carry_out(check).success);
}

TEST(http_fetch, a_hook_succeeds_with_any_status) {
  listener l("HTTP/1.1 404 Not Found\r\n\r\n", 1);
  auto check = get(l.port);
  check.is_hook = true;
  EXPECT_TRUE(carry_out(check).success);
  EXPECT_NE(l.heard.find("User-Agent: kube-lifecycle/"), std::string::npos);
}

TEST(http_fetch, empty_values_remove_default_headers) {
  listener l("HTTP/1.1 200 OK\r\n\r\n", 1);
  auto check = get(l.port);
  check.headers = {{"User-Agent", ""}, {"Accept", ""}, {"Host", "web"}};
  EXPECT_TRUE(carry_out(check).success);
  EXPECT_EQ(l.heard, "GET / HTTP/1.1\r\nHost: web\r\nConnection: close\r\n\r\n");
}

TEST(http_fetch, a_tcp_probe_closes_without_a_reset) {
  listener l("", 0);
  auto check = get(l.port);
  check.what = network_check::kind::tcp;
  check.host = "localhost";
  ASSERT_TRUE(carry_out(check).success);
  const int connection = ::accept(l.fd, nullptr, nullptr);
  char byte = 0;
  EXPECT_EQ(::recv(connection, &byte, 1, 0), 0);
  ::close(connection);
}

TEST(http_fetch, the_prober_starts_a_thread_only_for_a_redirect) {
  caf::actor_system_config config;
  caf::actor_system system(config);
  const auto prober = spawn_socket_prober(system, environment::production());
  const caf::scoped_actor self(system);
  const auto expect_blocking_result = [&](const network_check& check) {
    const auto expected = carry_out(check);
    const auto compare = [&](const check_result& result) {
      EXPECT_EQ(result.success, expected.success);
      EXPECT_EQ(result.output, expected.output);
    };
    self->request(prober, std::chrono::seconds(90), http_atom::value, share(network_check(check)))
        .receive(compare, [](caf::error&) { ADD_FAILURE(); });
  };
  const auto threads = system.detached_actors();
  const std::string ok = "HTTP/1.1 200 OK\r\n\r\n";
  const std::string responses[] = {ok, ok + std::string(100'000, 'x'), "HTTP/1.1 503 No\r\n\r\n", "hello", ""};
  for (const auto& response : responses) {
    const listener server(response, 2);
    expect_blocking_result(get(server.port));
  }
  for (const auto kind : {network_check::kind::http, network_check::kind::tcp}) {
    const listener silent("", 0);
    auto check = get(silent.port);
    check.what = kind;
    if (kind == network_check::kind::http) check.timeout_us = 50'000;
    expect_blocking_result(check);
    ::shutdown(silent.fd, SHUT_RDWR);
    check.timeout_us = 60'000'000;
    expect_blocking_result(check);
  }
  EXPECT_EQ(system.detached_actors(), threads);
  const listener redirecting("HTTP/1.1 302 Found\r\nLocation: /again\r\n\r\n", 22);
  expect_blocking_result(get(redirecting.port));
  self->send_exit(prober, caf::exit_reason::user_shutdown);
}

TEST(http_fetch, a_complete_response_ends_the_check_while_the_connection_stays_open) {
  const std::string_view responses[] = {
    "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", "HTTP/1.1 200 OK\ncontent-length:2\n\nok",
    "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n",
    "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"};
  for (const auto response : responses) {
    const listener server("", 0);
    auto check = plain_check::start(share(get(server.port)));
    ASSERT_TRUE(check);
    const net::process::fd accepted(::accept(server.fd, nullptr, nullptr));
    ASSERT_GT(::send(accepted.number(), response.data(), response.size(), MSG_NOSIGNAL), 0);
    for (int round = 0; round < 500 && !check->is_done(); ++round) {
      auto awaited = check->awaited();
      ::poll(&awaited, 1, 10);
      check->advance(awaited.revents);
    }
    EXPECT_TRUE(check->is_done()) << response;
    EXPECT_EQ(check->result().value_or(check_result{}).output, "ok") << response;
  }
}

TEST(http_fetch, a_body_that_breaks_off_within_10_kib_is_an_error) {
  const std::string sized = "200 OK\r\nContent-Length: 20000\r\n\r\n";
  const std::string chunked = "200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n";
  const std::pair<std::string, bool> cases[] = {
      {sized + std::string(10'239, 'x'), false},
      {sized + std::string(10'240, 'x'), true},
      {chunked, false},
      {chunked + "zz\r\n", false},
      {"302 Found\r\nLocation: http://else.test/\r\nContent-Length: 1\r\n\r\n", false},
      {"200 OK\r\n\r\nok", true}};
  for (const auto& [response, passes] : cases) {
    SCOPED_TRACE(response.substr(0, 80));
    const listener server("HTTP/1.1 " + response, 3);
    auto plain = plain_check::start(share(get(server.port)));
    ASSERT_TRUE(plain);
    auto check = get(server.port);
    for (const auto& result : {poll_until_done(*plain), carry_out(check)}) {
      EXPECT_EQ(result.success, passes);
      EXPECT_NE(result.errored, passes);
    }
    check.is_hook = true;
    EXPECT_TRUE(carry_out(check).success);
  }
}

TEST(http_fetch, a_stalled_body_is_an_error) {
  for (const std::string_view response :
       {"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nok", "HTTP/1.1 200 OK\r\n\r\n"}) {
    const listener server("", 0);
    auto check = get(server.port);
    check.timeout_us = 50'000;
    auto plain = plain_check::start(share(std::move(check)));
    ASSERT_TRUE(plain);
    const net::process::fd accepted(::accept(server.fd, nullptr, nullptr));
    ASSERT_GT(::send(accepted.number(), response.data(), response.size(), MSG_NOSIGNAL), 0);
    const auto result = poll_until_done(*plain);
    EXPECT_FALSE(result.success);
    EXPECT_TRUE(result.errored) << result.output;
  }
}

TEST(http_fetch, hanging_checks_do_not_delay_others) {
  caf::actor_system_config config;
  caf::actor_system system(config);
  const auto prober = spawn_socket_prober(system, environment::production());
  const caf::scoped_actor self(system);
  const listener silent("", 0), healthy("HTTP/1.1 200 OK\r\n\r\n", 1);
  auto hanging = get(silent.port), quick = get(healthy.port);
  hanging.timeout_us = quick.timeout_us = 60'000'000;
  for (int i = 0; i < 6; ++i)
    self->send(prober, http_atom::value, share(network_check(hanging)));
  self->request(prober, std::chrono::seconds(30), http_atom::value, share(std::move(quick)))
      .receive([](const check_result& result) { EXPECT_TRUE(result.success); }, [](caf::error&) { ADD_FAILURE(); });
  self->send_exit(prober, caf::exit_reason::user_shutdown);
}

TEST(socket_prober, a_hanging_check_yields_its_thread_and_ends_with_its_caller) {
  caf::actor_system_config config;
  caf::actor_system system(config);
  const auto prober = spawn_socket_prober(system, environment::production(), 1);
  // The kernel completes the connections to this port, and no handshake follows.
  const listener silent("", 0);
  auto hanging = get(silent.port);
  hanging.what = network_check::kind::https;
  hanging.timeout_us = 3'600'000'000;
  caf::scoped_actor first(system);
  auto interrupted = first->request(prober, std::chrono::seconds(30), http_atom::value, share(network_check(hanging)));
  std::optional<caf::scoped_actor> second(std::in_place, system);
  (*second)->send(prober, http_atom::value, share(network_check(hanging)));
  interrupted.receive([](const check_result& result) { EXPECT_TRUE(result.errored) << result.output; },
                      [](const caf::error&) { ADD_FAILURE(); });
  for (int i = 0; i < 2; ++i) {
    const net::process::fd client(::accept(silent.fd, nullptr, nullptr));
    if (i == 1) second.reset();
    const timeval timeout{30, 0};
    ::setsockopt(client.number(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    std::array<char, 4096> block{};
    ssize_t size = 1;
    while (size > 0)
      size = ::recv(client.number(), block.data(), block.size(), 0);
    EXPECT_EQ(size, 0) << i;
  }
  first->send_exit(prober, caf::exit_reason::user_shutdown);
}

} // namespace
} // namespace troupe::actors::kubelet
