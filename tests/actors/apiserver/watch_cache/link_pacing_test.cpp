#include "actors/apiserver/watch_cache/link_pacing.hpp"
#include "actors/framework/base/spawn.hpp"
#include "net/link/send_queue.hpp"
#include "tests/support/actor_fixture.hpp"

namespace troupe::actors::watch_cache {
namespace {

struct paced_sender_state {
  static inline const char* name = "paced_sender";
};

/// A sender waits up to one second for a congested link.
struct link_pacing_test : actor_fixture {
  void SetUp() override {
    queue.set_process(caf::to_string(process));
    ASSERT_TRUE(queue.push({std::string(net::link::send_queue::congested_bytes + 1, 'x'), 0}, {}));
    own(sys.spawn([this](stateful<paced_sender_state>* sender) -> caf::behavior {
      start_task(wait_for_room(sender->core()));
      return {[](status_atom) {}};
    }));
    pass(std::chrono::milliseconds(500));
    ASSERT_FALSE(has_room.has_value());
  }
  task<> wait_for_room(actor_core& sender) {
    auto pacing = wait_for_link(sender, process, std::chrono::seconds(1));
    const bool result = co_await pacing;
    has_room = result;
  }

  caf::node_id process = *caf::make_node_id(4711, "0123456789abcdef0123456789abcdef01234567");
  net::link::send_queue queue{std::make_shared<net::link::send_budget>(1U << 20)};
  std::optional<bool> has_room;
};

TEST_F(link_pacing_test, a_sender_continues_when_the_backlog_is_gone) {
  queue.clear();
  pass(std::chrono::milliseconds(150));
  EXPECT_TRUE(has_room.value_or(false));
}

TEST_F(link_pacing_test, a_lasting_backlog_ends_the_wait_at_the_timeout) {
  pass(std::chrono::seconds(1));
  EXPECT_FALSE(has_room.value_or(true));
}

} // namespace
} // namespace troupe::actors::watch_cache
