#include "actors/apiserver/sessions/log_session.hpp"
#include "actors/framework/base/send.hpp"
#include "tests/support/api_fixture.hpp"
#include "tests/support/offline.hpp"
#include <caf/forwarding_actor_proxy.hpp>
#include <caf/make_actor.hpp>
#include <caf/node_id.hpp>

namespace troupe::actors::apiserver {
namespace {

/// Requests a log. The test plays the kubelet's end of the session.
struct log_session_test : api_fixture {
  void SetUp() override {
    start_api();
    node_end = own(sys.spawn([]() -> caf::behavior { return {[](credit_atom, std::uint32_t) {}}; }));
    auto kubelet = own(sys.spawn([this]() -> caf::behavior {
      return {[this](open_atom, const shared<streams::request>&, const caf::actor& client) {
        session = client;
        if (!early_output.empty()) actors::notify(client, data_atom::value, streams::channel::out, early_output);
        return foreign_end ? foreign_end : node_end;
      }};
    }));
    actors::notify(dir, offer_atom::value, std::string("kubelet/n"), caf::actor_cast<caf::strong_actor_ptr>(kubelet));
    put({"", "pods"}, "a", "p", R"({"spec":{"nodeName":"n","containers":[{"name":"c"}]}})");
    run();
    auto exchange = std::make_shared<http_exchange>();
    std::tie(client_call, exchange->responder) = clients.open();
    exchange->request.method = "GET";
    exchange->request.path = "/api/v1/namespaces/a/pods/p/log";
    auto peer = std::make_shared<net::http::peer>();
    peer->certificate = {true, true, "", "jane", {"system:masters"}, {}};
    exchange->request.peer = std::move(peer);
    entry->accept(std::move(exchange));
    entrance::end_burst();
    settle();
    ASSERT_TRUE(session);
  }
  void settle() {
    pass(std::chrono::milliseconds(200));
    clients.settle();
  }
  template <class... Ts> void from_node(Ts... message) {
    actors::notify(session, std::move(message)...);
    settle();
  }

  offline clients;
  offline::call client_call;
  caf::actor node_end, foreign_end, session;
  std::string early_output;
};

TEST_F(log_session_test, an_error_of_the_node_follows_the_lines) {
  from_node(data_atom::value, streams::channel::out, std::string("line\n"));
  from_node(close_atom::value, streams::channel::out);
  from_node(data_atom::value, streams::channel::status, std::string("error"));
  from_node(close_atom::value, streams::channel::status);
  EXPECT_TRUE(client_call.got->complete);
  EXPECT_FALSE(client_call.got->aborted);
  EXPECT_EQ(client_call.got->body, "line\nerror");
}

TEST_F(log_session_test, a_lost_node_aborts_the_response) {
  from_node(data_atom::value, streams::channel::out, std::string("line\n"));
  caf::anon_send_exit(node_end, caf::exit_reason::kill);
  settle();
  EXPECT_TRUE(client_call.got->aborted);
}

struct flooded_log_session_test : log_session_test {
  flooded_log_session_test() { early_output.assign(std::size_t{2} << 20, 'x'); }
};

TEST_F(flooded_log_session_test, output_beyond_the_credit_fails_the_request) {
  EXPECT_EQ(client_call.got->status, 500);
}

struct foreign_log_session_test : log_session_test {
  foreign_log_session_test() {
    caf::actor_config proxy_config;
    const auto elsewhere = *caf::make_node_id(4711, "0123456789abcdef0123456789abcdef01234567");
    foreign_end = caf::make_actor<caf::forwarding_actor_proxy, caf::actor>(77, elsewhere, &sys, proxy_config,
                                                                           caf::actor_cast<caf::actor>(dir));
  }
};

TEST_F(foreign_log_session_test, a_kubelet_cannot_return_an_actor_of_another_host) {
  EXPECT_NE(client_call.got->body.find("returned an invalid session"), std::string::npos);
}

} // namespace
} // namespace troupe::actors::apiserver
