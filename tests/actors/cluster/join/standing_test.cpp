#include "actors/cluster/join/standing.hpp"
#include "actors/cluster/link/liveness.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/informer/history.hpp"
#include "tests/support/actor_fixture.hpp"
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

namespace troupe::actors::join {
namespace {

using namespace std::chrono_literals;

task<standing> respond(standing status) { co_return status; }

struct standing_test : actor_fixture {
  /// A process that has a link, and has had it for a while.
  void start(std::chrono::seconds grace = 0s) {
    standing_config c;
    c.ask = [this](actor_core&) {
      ++asked;
      return respond(says);
    };
    c.removed = [this] { ++removed; };
    c.grace = grace;
    c.directory = dir;
    c.unrecorded = says == standing::unrecorded;
    watch = own(sys.spawn(watch_standing, c));
    linked(true);
    pass(2s);
  }
  void linked(bool is) {
    actors::notify(watch, peer_atom::value, is);
    run();
  }
  void pass(std::chrono::seconds time) {
    for (auto gone = 0s; gone < time; gone += 1s) {
      sched.advance_time(1s);
      run();
    }
  }

  standing_actor watch;
  standing says = standing::member;
  int asked = 0, removed = 0;
};

TEST_F(standing_test, a_linked_node_keeps_asking_until_its_placement_is_recorded) {
  says = standing::unrecorded;
  start();
  pass(1min);
  EXPECT_GT(asked, 2);
  says = standing::member;
  const int before = asked;
  pass(10min);
  EXPECT_EQ(asked, before + 1);
}

TEST_F(standing_test, a_linked_worker_checks_in_once_after_each_change_of_history) {
  start();
  const caf::scoped_actor parent(sys);
  for (const int expected : {0, 1, 2}) {
    directory::offer(dir, roles::followed_history, own(link::spawn_presence(*parent)));
    pass(1min);
    EXPECT_EQ(asked, expected);
  }
}

TEST_F(standing_test, a_linked_node_with_an_outdated_record_retries_until_a_server_responds) {
  says = standing::unrecorded;
  start();
  says = standing::unanswered;
  pass(10min);
  EXPECT_GE(asked, 40);
  says = standing::member;
  const int before = asked;
  pass(10min);
  EXPECT_EQ(asked, before + 1);
}

TEST_F(standing_test, a_node_with_a_link_does_not_ask) {
  start();
  pass(10min);
  EXPECT_EQ(asked, 0);
}

TEST_F(standing_test, a_node_that_comes_back_and_is_linked_to_nobody_asks) {
  says = standing::removed;
  standing_config c{.ask = [this](actor_core&) { return respond(says); }, .removed = [this] { ++removed; }};
  watch = own(sys.spawn(watch_standing, c));
  run();
  EXPECT_EQ(removed, 0) << "links take a moment";
  pass(2s);
  EXPECT_EQ(removed, 1);
}

TEST_F(standing_test, a_worker_that_was_removed_learns_it_at_once) {
  start();
  says = standing::removed;
  linked(false);
  EXPECT_EQ(removed, 1);
}

TEST_F(standing_test, silence_is_no_word_and_is_asked_ever_less_often) {
  start();
  says = standing::unanswered;
  linked(false);
  pass(10min);
  EXPECT_EQ(removed, 0);
  EXPECT_GE(asked, 40) << "soon enough to learn it when the cluster comes back";
  EXPECT_LE(asked, 45);
  says = standing::removed;
  pass(16s);
  EXPECT_EQ(removed, 1) << "the cluster came back, and says it";
}

TEST_F(standing_test, a_member_whose_link_comes_back_stops_asking) {
  start();
  linked(false);
  linked(true);
  pass(1min);
  const auto before = asked;
  pass(10min);
  EXPECT_EQ(asked, before);
  EXPECT_EQ(removed, 0);
}

TEST_F(standing_test, the_last_control_plane_node_asks_nobody) {
  start();
  says = standing::alone;
  linked(false);
  pass(10min);
  EXPECT_EQ(asked, 1);
}

TEST_F(standing_test, a_control_plane_node_has_time_to_leave_and_asks_again) {
  start(10s);
  says = standing::removed;
  linked(false);
  pass(9s);
  EXPECT_EQ(removed, 0);
  pass(2s);
  EXPECT_EQ(removed, 1);
  EXPECT_EQ(asked, 2);
}

} // namespace
} // namespace troupe::actors::join
