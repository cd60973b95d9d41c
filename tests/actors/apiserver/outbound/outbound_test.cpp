#include "actors/apiserver/outbound/outbound.hpp"
#include "net/http/loop.hpp"
#include "tests/support/actor_fixture.hpp"

namespace troupe::actors::outbound {
namespace {

using namespace std::chrono_literals;

struct outbound_test : actor_fixture {
  std::optional<answer> answered() {
    std::optional<answer> out;
    run();
    self->receive([&](answer& got) { out = got; }, caf::after(0ms) >> [] {});
    return out;
  }
  void ask_service() {
    self->send(sender, call_atom::value, review({.ns = "d", .service = "s", .path = "/check"}, "{}", 2s));
  }

  caf::actor sender = own(any_actor(sys.spawn(outbound, env, dir, outbound_config{})).handle());
};

TEST_F(outbound_test, a_call_is_answered_in_time_whatever_it_waits_for) {
  ask_service();
  pass(1900ms);
  EXPECT_FALSE(answered());
  pass(200ms);
  EXPECT_EQ(answered().value().body, R"(Post "https://s.d.svc:443/check?timeout=2s": context deadline exceeded)");
  sender = nullptr;
}

TEST_F(outbound_test, no_service_is_called_missing_before_all_are_known) {
  ask_service();
  self->send(sender, changed_atom::value, share(informer::update{{"", "services"}, true}));
  EXPECT_FALSE(answered());
  self->send(sender, changed_atom::value, share(informer::update{{"discovery.k8s.io", "endpointslices"}, true}));
  EXPECT_EQ(answered().value().reason, "ServiceNotFound");
  sender = nullptr;
}

TEST_F(outbound_test, unused_clients_and_tls_contexts_are_dropped_without_another_call) {
  run();
  auto& state = static_cast<outbound_state::self_pointer>(caf::actor_cast<caf::abstract_actor*>(sender))->state;
  state.io = net::http::loop::start("test");
  auto use = [&](const std::string& name) {
    EXPECT_TRUE(state.tls_for({.unverified = true}));
    return (state.clients[name] = {net::http::client::make(state.io, {}), sys.clock().now()}).client;
  };
  use("deleted");
  auto streaming = use("streaming");
  pass(59s);
  EXPECT_EQ(state.clients.size(), 2U);
  EXPECT_EQ(state.contexts.size(), 1U);
  pass(2s);
  EXPECT_EQ(state.clients.size(), 1U);
  EXPECT_TRUE(state.contexts.empty());
  streaming = nullptr;
  pass(61s);
  EXPECT_TRUE(state.clients.empty());
  EXPECT_FALSE(state.sweep_timer.is_pending());
  sender = nullptr;
}

} // namespace
} // namespace troupe::actors::outbound
