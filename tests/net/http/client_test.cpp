#include "net/http/client.hpp"
#include "tests/net/http/loopback.hpp"
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <thread>
#include <tuple>
#include <unistd.h>

namespace troupe::net::http {
namespace {

/// A server that says exactly what it is told to, one text a connection.
class scripted {
public:
  explicit scripted(std::vector<std::string> answers) {
    std::tie(fd_, port) = listen_on_loopback();
    thread_ = std::thread([this, answers = std::move(answers)] {
      for (const auto& each : answers) {
        const int peer = ::accept(fd_, nullptr, nullptr);
        if (peer < 0) return;
        ++accepted;
        std::string asked;
        char buffer[4096];
        while (asked.find("\r\n\r\n") == std::string::npos) {
          const auto n = ::recv(peer, buffer, sizeof buffer, 0);
          if (n <= 0) break;
          asked.append(buffer, static_cast<std::size_t>(n));
        }
        ::send(peer, each.data(), each.size(), MSG_NOSIGNAL);
        ::close(peer);
      }
    });
  }
  ~scripted() {
    ::shutdown(fd_, SHUT_RDWR);
    thread_.join();
    ::close(fd_);
  }
  std::uint16_t port = 0;
  std::atomic<int> accepted{0};

private:
  int fd_;
  std::thread thread_;
};

struct world {
  std::shared_ptr<loop> io = loop::start("test");
  ~world() { io->stop(); }
  std::shared_ptr<client> to(std::uint16_t port) {
    client_config config;
    config.host = "127.0.0.1";
    config.port = port;
    config.body_bytes_max = 1000;
    return client::make(io, config);
  }
};

TEST(client, closes_an_idle_connection_that_never_carried_a_request) {
  const auto [listener, port] = listen_on_loopback();
  world w;
  client_config config;
  config.host = "127.0.0.1";
  config.port = port;
  config.idle_timeout = std::chrono::milliseconds(20);
  const auto subject = client::make(w.io, config);
  ASSERT_TRUE(w.io->post([subject] { subject->stream({}, {})(); })); // Cancels it before the connection is open.
  pollfd peer{::accept(listener, nullptr, nullptr), POLLIN, 0};
  char byte = 0;
  EXPECT_EQ(::poll(&peer, 1, 20'000), 1);
  EXPECT_EQ(::recv(peer.fd, &byte, 1, MSG_DONTWAIT), 0);
  ::close(peer.fd);
  ::close(listener);
}

TEST(client, reads_every_way_to_end_a_body) {
  const std::pair<const char*, const char*> cases[] = {
      {"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi", "hi"},
      {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nh\r\n1\r\ni\r\n0\r\n\r\n", "hi"},
      {"HTTP/1.0 200 OK\r\n\r\nhi", "hi"},
      {"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", ""},
      {"HTTP/1.1 204 No Content\r\n\r\n", ""},
  };
  world w;
  for (const auto& [said, body] : cases) {
    scripted server({said});
    const auto got = w.to(server.port)->call({});
    ASSERT_TRUE(got.has_value()) << said << got.error().message;
    EXPECT_EQ(got->body, body) << said;
  }
}

TEST(client, says_what_is_wrong_with_a_server) {
  const std::pair<std::string, client_errc> cases[] = {
      {"", client_errc::closed},
      {"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhi", client_errc::closed},
      {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n", client_errc::closed},
      {"SSH-2.0-OpenSSH\r\n\r\n", client_errc::protocol},
      {"HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nhi", client_errc::protocol},
      {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n", client_errc::protocol},
      {"HTTP/1.1 200 OK\r\nContent-Length: 2000\r\n\r\n" + std::string(2000, 'x'), client_errc::too_large},
      {"HTTP/1.1 101 Switching Protocols\r\n\r\n", client_errc::protocol},
  };
  world w;
  for (const auto& [said, code] : cases) {
    scripted server({said});
    const auto got = w.to(server.port)->call({});
    ASSERT_FALSE(got.has_value()) << said;
    EXPECT_EQ(got.error().code, code) << said << got.error().message;
    EXPECT_TRUE(got.error().may_have_happened) << said;
  }
}

TEST(client, nobody_listening_means_nothing_happened) {
  world w;
  std::uint16_t port = 0;
  {
    scripted gone({});
    port = gone.port;
  }
  const auto got = w.to(port)->call({});
  ASSERT_FALSE(got.has_value());
  EXPECT_EQ(got.error().code, client_errc::connect);
  EXPECT_FALSE(got.error().may_have_happened);
  EXPECT_EQ(got.error().message, fmt::format("connect to 127.0.0.1:{}: Connection refused", port));
}

TEST(client, a_connection_under_way_does_not_outlive_a_stopped_loop) {
  // Nobody accepts here, and the queue is full: the client's connection stays under way.
  const auto [silent, port] = listen_on_loopback(0);
  const raw_peer first(port);
  std::weak_ptr<loop> left;
  {
    world w;
    left = w.io;
    const auto got = w.to(port)->call({.timeout = std::chrono::milliseconds(50)});
    ASSERT_FALSE(got.has_value());
    EXPECT_EQ(got.error().code, client_errc::timed_out);
  }
  EXPECT_TRUE(left.expired());
  ::close(silent);
}

TEST(client, a_request_does_not_run_beside_the_thread_of_a_stopping_loop) {
  world w;
  const auto client = w.to(1);
  flag blocked, released;
  w.io->post([&] {
    blocked.set();
    EXPECT_TRUE(released.wait());
  });
  ASSERT_TRUE(blocked.wait());
  std::thread stopper([&] { w.io->stop(); });
  EXPECT_TRUE(eventually([&] { return !w.io->post([] {}); }));
  std::atomic<int> results = 0;
  client->send({}, [&](const client_result<client_response>&) { ++results; });
  client->close();
  EXPECT_EQ(results, 0);
  released.set();
  stopper.join();
  EXPECT_EQ(results, 1);
}

TEST(client, repeats_what_is_safe_to_repeat_on_a_stale_connection) {
  const std::string good = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
  for (const std::string method : {"GET", "POST"}) {
    scripted server({good, good});
    world w;
    const auto client = w.to(server.port);
    ASSERT_TRUE(client->call({}).has_value());
    // The server has closed the connection that the client keeps, which may or may not have been noticed yet.
    const auto second = client->call({.method = method});
    if (method == "GET") {
      EXPECT_TRUE(second.has_value());
    } else if (!second) {
      EXPECT_TRUE(second.error().may_have_happened);
    }
  }
}

TEST(client, waits_no_longer_than_it_was_told) {
  std::vector<responder> kept;
  loopback net([&](const request&, const responder& answer) { kept.push_back(answer); });
  const auto client = net.client(1);
  // The second waits for the only connection, which is taken.
  std::atomic<int> late{0};
  for (int i = 0; i < 2; ++i)
    client->send({.timeout = std::chrono::milliseconds(100)}, [&](client_result<client_response> got) {
      if (!got && got.error().code == client_errc::timed_out) ++late;
    });
  EXPECT_TRUE(eventually([&] { return late == 2; }));
}

TEST(client, reads_a_watch_piece_by_piece_and_may_leave_it) {
  stream_writer writer;
  flag serving, begun, gone, ended;
  std::mutex mutex;
  std::string heard;
  loopback net([&](const request&, const responder& answer) {
    writer = answer.stream(200, {{"Content-Type", "application/json"}});
    writer.on_close([&] { gone.set(); });
    serving.set();
  });
  const auto client = net.client();
  const auto leave = client->stream({}, {.on_head = [&](int status, const headers& fields) {
                                           EXPECT_EQ(status, 200);
                                           EXPECT_EQ(fields.find("content-type"), "application/json");
                                           begun.set();
                                         },
                                         .on_data = [&](std::string_view bytes) {
                                           const std::lock_guard lock(mutex);
                                           heard += bytes;
                                         },
                                         .on_end = [&](std::optional<client_error> why) {
                                           EXPECT_EQ(why->code, client_errc::cancelled);
                                           ended.set();
                                         }});
  ASSERT_TRUE(serving.wait() && begun.wait());
  writer.write("{}\n");
  EXPECT_TRUE(eventually([&] {
    const std::lock_guard lock(mutex);
    return heard == "{}\n";
  }));
  leave();
  leave();
  EXPECT_TRUE(ended.wait());
  EXPECT_TRUE(gone.wait());
}

TEST(client, verifies_the_server_unless_told_not_to) {
  loopback net([](const request&, const responder& answer) { answer.respond(200, {}, "ok"); }, true);
  client_config config;
  config.host = "127.0.0.1";
  config.port = net.server->port();
  const auto ask = [&](const tls::client_options& options) {
    config.tls = tls::context::client(options).value();
    return client::make(net.io, config)->call({});
  };
  auto options = identities::get().client_options();
  EXPECT_TRUE(ask(options).has_value());
  config.server_name = "elsewhere.example";
  EXPECT_EQ(ask(options).error().code, client_errc::tls);
  EXPECT_NE(ask(options).error().message.find("hostname mismatch"), std::string::npos) << ask(options).error().message;
  options.verify = false;
  EXPECT_TRUE(ask(options).has_value());
}

TEST(client, closing_ends_what_is_under_way) {
  flag arrived;
  responder kept;
  loopback net([&](const request&, const responder& answer) {
    kept = answer;
    arrived.set();
  });
  const auto client = net.client();
  flag failed;
  client->send({}, [&](client_result<client_response> got) {
    EXPECT_FALSE(got.has_value());
    failed.set();
  });
  ASSERT_TRUE(arrived.wait());
  client->close();
  EXPECT_TRUE(failed.wait());
  EXPECT_EQ(client->call({}).error().code, client_errc::cancelled);
}

} // namespace
} // namespace troupe::net::http
