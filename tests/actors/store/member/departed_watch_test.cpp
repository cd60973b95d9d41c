#include "actors/store/interface/move_margin.hpp"
#include "actors/store/member/watches.hpp"
#include "tests/actors/store/member/fixture.hpp"

namespace troupe::actors::store {
namespace {

/// Sends a shard the commands with which the mover takes the prefix "pods/" away and brings it back.
class departed_watch_test : public test::store_test {
protected:
  mvcc::revision place(mvcc::placement_request request) { return call(std::move(request)).value()->header_revision; }
  mvcc::revision close_fence() { return place(mvcc::fence_request{"pods/", true}); }
  void forget() { EXPECT_EQ(place(mvcc::forget_request{"pods/"}), 0); }
  /// `left_at` is the fence of the other shard. Returns the revision after which the prefix changes here again.
  mvcc::revision come_back(mvcc::revision left_at) {
    forget();
    place(mvcc::advance_request{left_at + move_margin});
    place(mvcc::floor_request{"pods/", left_at + 1});
    return place(mvcc::fence_request{"pods/", false});
  }
  std::shared_ptr<inbox> follow(watch_request request) {
    auto received = std::make_shared<inbox>();
    EXPECT_TRUE(watch(watcher(received), std::move(request)).has_value());
    return received;
  }
  bool is_compacted(mvcc::revision from) {
    const auto opened = watch(watcher(std::make_shared<inbox>()), {.keys = pods, .from = from});
    return !opened && code_of(opened.error()) == errc::compacted;
  }

  const mvcc::key_range pods = mvcc::key_range::prefix("pods/");
};

TEST_F(departed_watch_test, a_watch_ends_where_its_prefix_leaves) {
  const auto type = follow({.keys = pods}), key = follow({.keys = {"pods/a", {}}});
  const auto other = follow({.keys = mvcc::key_range::prefix("nodes/")});
  const auto everything = follow({.keys = mvcc::key_range::prefix("")});
  put("pods/a", "before");
  const auto fence = close_fence();
  EXPECT_EQ(show(*type), "+pods/a=before@2") << "the subscriber may still move to the new shard without a reload";
  forget();
  come_back(fence + move_margin + 1);
  const auto after = put("pods/a", "after");
  EXPECT_EQ(show(*type), "+pods/a=before@2 | end 1");
  EXPECT_EQ(show(*key), "+pods/a=before@2 | end 1");
  EXPECT_EQ(show(*other), "");
  EXPECT_EQ(show(*everything), "+pods/a=before@2 | +pods/a=after@" + std::to_string(after));
}

TEST_F(departed_watch_test, no_watch_resumes_across_the_absence) {
  put("pods/a", "before");
  const auto fence = close_fence();
  EXPECT_FALSE(is_compacted(fence + 1)) << "a cache must be able to load and follow a type while it is copied";
  forget();
  EXPECT_TRUE(is_compacted(fence + 1));
  const auto since = come_back(fence + move_margin + 1);
  EXPECT_TRUE(is_compacted(fence + 1));
  EXPECT_FALSE(is_compacted(since + 1));
}

TEST_F(departed_watch_test, a_lagging_member_keeps_a_watch_that_starts_after_the_return) {
  const auto left_at = put("pods/a", "before") + move_margin + 1;
  const auto ahead = follow({.keys = pods, .from = left_at + move_margin + 1});
  close_fence();
  forget();
  come_back(left_at);
  const auto after = put("pods/a", "after");
  EXPECT_EQ(show(*ahead), "+pods/a=after@" + std::to_string(after));
}

TEST_F(departed_watch_test, a_busy_shard_reports_no_revision_that_the_new_shard_may_use) {
  const auto received = follow({.keys = pods, .progress = true});
  const auto fence = close_fence();
  place(mvcc::advance_request{fence + (3 * move_margin)});
  put("nodes/a", "x");
  forget();
  ASSERT_GE(received->batches.size(), 2U);
  for (const auto& batch : received->batches)
    EXPECT_EQ(batch.revision, fence + move_margin);
}

TEST_F(departed_watch_test, a_snapshot_that_contains_the_departure_ends_the_watch) {
  std::vector<event_batch> sent;
  watch_table table({[&](const subscriber_actor&, event_batch batch) { sent.push_back(std::move(batch)); },
                     [](const subscriber_actor&) {}, [](const caf::actor_addr&) {}},
                    {.watches_max = 10, .lag_max = 1000, .page_events_max = 100});
  const auto& state = *files->state;
  put("pods/a", "before");
  ASSERT_FALSE(table.open({.keys = pods}, watcher(std::make_shared<inbox>()), state));
  close_fence();
  forget();
  table.replaced(state.current());
  table.placement_changed(state);
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_EQ(sent[0].ended, event_batch::end::compacted);
}

} // namespace
} // namespace troupe::actors::store
