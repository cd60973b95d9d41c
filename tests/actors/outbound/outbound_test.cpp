#include "actors/outbound/outbound.hpp"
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

  caf::actor sender = own(sys.spawn(outbound, env, dir, outbound_config{}));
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

} // namespace
} // namespace troupe::actors::outbound
