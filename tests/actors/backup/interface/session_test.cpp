#include "tests/actors/backup/scene.hpp"
#include "tests/support/problems.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::backup {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
const api::group_resource things{"", "configmaps"}, others{"", "secrets"};

struct session_test : scene {
  session_test() {
    start();
    for (int i = 0; i < 5; ++i) put(things, "a", "thing-" + std::to_string(i));
    put(others, "a", "other");
  }
  std::shared_ptr<client> begin(session_config config = {}) {
    config.about = "me";
    auto to = std::make_shared<client>();
    reading = caf::actor_cast<caf::actor>(own(sys.spawn(session, env, dir, config, outlet_ptr(to))));
    run();
    return to;
  }
  ~session_test() override { reading = nullptr; }
  caf::actor reading;
};

TEST_F(session_test, gives_all_that_was_acknowledged_at_one_revision) {
  auto to = begin();
  EXPECT_TRUE(to->finished);
  EXPECT_EQ(content(to->bytes), "0:6 ");
  storage::backup::reader r(from(to->bytes));
  auto head = r.open();
  EXPECT_EQ(head->about, "me");
  EXPECT_EQ(head->taken_seconds, std::chrono::floor<std::chrono::seconds>(env->now()).time_since_epoch().count());
}

TEST_F(session_test, a_slow_client_holds_little_and_does_not_see_what_was_written_meanwhile) {
  const std::string large = R"({"data":")" + std::string(100'000, 'x') + "\"}";
  for (int i = 0; i < 40; ++i) put(things, "b", "large-" + std::to_string(i), large);
  auto to = begin({.ahead_bytes = 300'000});
  EXPECT_FALSE(to->finished);
  for (int i = 0; i < 40; ++i) erase(things, "b", "large-" + std::to_string(i));
  put(things, "c", "late");
  std::size_t most = 0;
  for (int i = 0; i < 100 && !to->finished; ++i) {
    most = std::max(most, to->pending());
    pass(2s);
    to->drain();
    for (int late = 0; late < 10; ++late) to->on_drained(); // Of pieces before, each of which it had taken at once.
    run();
  }
  EXPECT_TRUE(to->finished);
  EXPECT_LT(most, 1'000'000U);
  EXPECT_EQ(content(to->bytes), "0:46 ");
}

TEST_F(session_test, has_every_type_once_when_they_are_in_several_shards) {
  add_shard();
  move(things.text(), 1);
  pass(10s);
  ASSERT_TRUE(map()->moves.empty());
  // The map of shards is a key as well.
  EXPECT_EQ(content(begin()->bytes), "0:2 1:5 ");
}

TEST_F(session_test, omits_an_unreachable_shard_only_if_it_has_nothing_but_events) {
  auto lost = with_shard(*map(), 0);
  lost.shards[1].hosts = {2};
  lost.types["events"] = {1, 5, 4, 1};
  write_map(lost);
  auto to = begin();
  pass(6s);
  EXPECT_EQ(content(to->bytes), "0:7 1:0 ");
  EXPECT_TRUE(lists_problem(sys, "BackupIncomplete"));
  lost.types["pods"] = {1, 5, 4, 1};
  write_map(lost);
  to = begin();
  pass(11s);
  EXPECT_EQ(to->refused.code, 503);
}

TEST_F(session_test, waits_for_a_type_that_moves) {
  add_shard();
  move(things.text(), 1);
  auto to = begin();
  EXPECT_FALSE(to->begun);
  pass(15s);
  EXPECT_TRUE(to->finished);
  EXPECT_EQ(content(to->bytes), "0:2 1:5 ");
}

TEST_F(session_test, says_which_move_takes_too_long) {
  add_shard();
  caf::anon_send_exit(driver, caf::exit_reason::kill);
  move(things.text(), 1);
  auto to = begin();
  pass(31s);
  EXPECT_FALSE(to->begun);
  EXPECT_EQ(to->refused.code, 503);
  EXPECT_THAT(to->refused.message, HasSubstr("configmaps is being moved from shard 0 to 1; try again when"));
}

TEST_F(session_test, ends_with_its_client_and_when_the_member_wants_its_state_back) {
  put(things, "b", "large", R"({"data":")" + std::string(600'000, 'x') + "\"}");
  auto slow = session_config{.ahead_bytes = 1};
  auto to = begin(slow);
  ASSERT_TRUE(to->begun && !to->finished);
  to->on_closed();
  run();
  EXPECT_EQ(to.use_count(), 1) << "nobody writes any more";
  to = begin(slow);
  store::shard_view view = *ask<store::shard_view>(shard, state_atom::value);
  EXPECT_EQ(view.group->open, 2);
  const_cast<store::viewing&>(*view.group).recalled = true; // As the member does before it installs another state.
  pass(2s);
  EXPECT_EQ(view.group->open, 1) << "only ours is left";
  EXPECT_EQ(to.use_count(), 1);
  EXPECT_FALSE(to->finished);
}

TEST_F(session_test, a_store_that_does_not_answer_is_told) {
  caf::anon_send_exit(shard, caf::exit_reason::kill);
  run();
  auto to = begin();
  pass(11s);
  EXPECT_EQ(to->refused.code, 503);
  EXPECT_THAT(to->refused.message, HasSubstr("the cluster cannot be backed up now: "));
}

TEST_F(session_test, a_store_without_a_leader_reports_the_lost_quorum) {
  caf::anon_send_exit(shard, caf::exit_reason::kill);
  run();
  store::store_config config;
  config.join = true; // Such a member waits for a leader and never campaigns.
  shard = own(sys.spawn(store::store, store::store_dependencies{env, *store::open_shard(config), {}}, config));
  actors::notify(dir, offer_atom::value, std::string("store/0"), caf::actor_cast<caf::strong_actor_ptr>(shard));
  run();
  auto to = begin();
  pass(11s);
  EXPECT_EQ(to->refused.code, 503);
  EXPECT_THAT(to->refused.message, HasSubstr("backed up now: the store has no quorum. Run 'troupe store members'"));
}

TEST_F(session_test, does_not_wait_forever_for_a_move_out_of_a_lost_shard_of_events) {
  auto lost = with_shard(*map(), 0);
  lost.shards[1].hosts = {2};
  lost.types["events"] = {1, 5, 4, 1};
  write_map(with_fence(with_move(lost, "events", 0).value(), "events", 9));
  put({"", "events"}, "a", "partial-copy");
  auto to = begin();
  pass(37s);
  EXPECT_EQ(content(to->bytes), "0:7 1:0 ");
  EXPECT_THAT(to->bytes, HasSubstr(R"("moves":[])"));
}

} // namespace
} // namespace troupe::actors::backup
