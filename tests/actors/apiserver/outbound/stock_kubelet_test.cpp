#include "actors/apiserver/outbound/stock_kubelet.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "net/certificates/certificate.hpp"
#include "net/http/loop.hpp"
#include "net/http/server.hpp"
#include "net/spdy/session.hpp"
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

namespace troupe::actors::outbound {
namespace {

constexpr std::size_t long_log_size = 2 << 20;

/// Accepts SPDY streams, copies stdin to stdout, and ends with the request's target as the status.
void echo_over_spdy(const net::http::request& request, const net::http::responder& to) {
  const auto session = net::spdy::session::open(to.upgrade({{"Connection", "Upgrade"}, {"Upgrade", "SPDY/3.1"}}),
                                                net::spdy::role::server);
  static constexpr net::spdy::stream_id error = 1, out = 5; // In the order of opening: error, stdin, stdout
  session->start({.on_stream = [session](auto id, const auto&) { session->accept(id); },
                  .on_data = [session](auto, std::string_view bytes) { session->write(out, bytes); },
                  .on_end =
                      [session, target = request.path + "?" + request.query](auto) {
                        session->write(error, target);
                        session->close();
                      }});
}

void serve_as_kubelet(const net::http::request& request, const net::http::responder& to) {
  if (request.path.starts_with("/exec/")) return echo_over_spdy(request, to);
  if (request.path == "/containerLogs/d/p/waiting") return void(to.respond(400, {}, "container is waiting\n"));
  if (!request.path.starts_with("/containerLogs/")) return void(to.respond(200, {}, request.path));
  const auto body = to.stream(200, {});
  body.write(request.path.ends_with("/long") ? std::string(long_log_size, 'x') : request.query);
  request.path.ends_with("/cut") ? body.abort() : body.finish();
}

class stock_kubelet_test : public testing::Test {
protected:
  struct outcome {
    std::string out, status, error;
    bool complete = false;
  };

  stock_kubelet_test() {
    namespace certificates = net::certificates;
    const certificates::validity when{std::chrono::system_clock::now()};
    const auto random = certificates::system_random();
    const auto ca = certificates::make_authority("ca", when, random).value();
    const auto leaf =
        certificates::issue(ca, {.common_name = "n", .dns_names = {"n"}, .server = true}, when, random).value();
    authority = ca.certificate_pem;
    net::http::server_config settings;
    settings.tls = net::tls::context::server({leaf.certificate_pem, leaf.key.private_pem()}).value();
    server = net::http::server::start(std::move(settings), serve_as_kubelet).value();
    start("n");
  }
  ~stock_kubelet_test() override {
    caf::anon_send_exit(adapter, caf::exit_reason::user_shutdown);
    io->stop();
    server->stop();
  }

  void start(const std::string& node) {
    if (adapter) caf::anon_send_exit(adapter, caf::exit_reason::user_shutdown);
    const kubelet_connection to{
        {node, "127.0.0.1", server->port()}, io, net::tls::context::client({authority}).value()};
    adapter = any_actor(sys.spawn(stock_kubelet, to)).handle();
  }

  /// Acts as the client's end, and grants credit only when the other end cannot go on without it.
  outcome session(streams::request wanted, const std::string& input = {}) {
    wanted.ns = "d";
    wanted.pod = "p";
    outcome got;
    const caf::scoped_actor self{sys};
    caf::actor peer;
    self->request(adapter, std::chrono::seconds(30), open_atom::value, share(std::move(wanted)),
                  caf::actor_cast<caf::actor>(self))
        .receive([&](const caf::actor& opened) { peer = opened; }, [&](caf::error& e) { got.error = text_of(e); });
    if (!peer) return got;
    self->monitor(peer);
    if (!input.empty()) {
      self->send(peer, data_atom::value, streams::channel::in, input);
      self->send(peer, close_atom::value, streams::channel::in);
    }
    std::uint32_t owed = 0;
    for (bool open = true; open;)
      self->receive(
          [&](data_atom, streams::channel from, const std::string& bytes) {
            (from == streams::channel::status ? got.status : got.out) += bytes;
            owed += static_cast<std::uint32_t>(bytes.size());
            EXPECT_LE(owed, streams::initial_credit);
            if (owed > streams::initial_credit - streams::chunk_limit)
              self->send(peer, credit_atom::value, std::exchange(owed, 0));
          },
          [&](close_atom, streams::channel) { got.complete = true; }, [](credit_atom, std::uint32_t) {},
          [&](const caf::down_msg&) { open = false; }, caf::after(std::chrono::seconds(30)) >> [&] { open = false; });
    return got;
  }

  std::string authority;
  std::unique_ptr<net::http::server> server;
  std::shared_ptr<net::http::loop> io = net::http::loop::start("test");
  caf::actor_system_config config;
  caf::actor_system sys{config};
  caf::actor adapter;
};

TEST_F(stock_kubelet_test, passes_log_options_and_errors) {
  const auto got = session({.what = streams::kind::logs, .container = "c", .follow = true, .tail_lines = 0});
  EXPECT_EQ(got.out, "follow=true&tailLines=0");
  EXPECT_TRUE(got.complete);
  EXPECT_TRUE(session({.what = streams::kind::logs, .container = "waiting"}).error.ends_with("container is waiting"));
  EXPECT_FALSE(session({.what = streams::kind::logs, .container = "cut"}).complete);
}

TEST_F(stock_kubelet_test, sends_a_long_log_within_its_credit) {
  const auto got = session({.what = streams::kind::logs, .container = "long"});
  EXPECT_EQ(got.out.size(), long_log_size);
  EXPECT_TRUE(got.complete);
}

TEST_F(stock_kubelet_test, carries_the_streams_and_status_of_a_command) {
  const auto got = session({.container = "c", .command = {"sh", "a&b"}, .in = true, .err = false}, "typed");
  EXPECT_EQ(got.out, "typed");
  EXPECT_EQ(got.status, "/exec/d/p/c?command=sh&command=a%26b&input=1&output=1");
  EXPECT_TRUE(got.complete);
}

TEST_F(stock_kubelet_test, reads_pages_but_rejects_a_target_with_a_line_break) {
  const auto read = [&](const std::string& target) {
    std::string out;
    const caf::scoped_actor self{sys};
    self->request(adapter, std::chrono::seconds(30), read_atom::value, target)
        .receive([&](std::uint32_t, const std::string&, const std::string& body) { out = body; },
                 [&](caf::error& e) { out = text_of(e); });
    return out;
  };
  EXPECT_EQ(read("/healthz"), "/healthz");
  EXPECT_TRUE(read("/a HTTP/1.1\r\n\r\nPOST /run").ends_with("the path is invalid"));
}

TEST_F(stock_kubelet_test, rejects_the_certificate_of_another_node) {
  start("other");
  const auto got = session({.what = streams::kind::logs, .container = "c"});
  EXPECT_NE(got.error.find("hostname mismatch"), std::string::npos) << got.error;
  EXPECT_NE(got.error.find("serverTLSBootstrap"), std::string::npos) << got.error;
}

} // namespace
} // namespace troupe::actors::outbound
