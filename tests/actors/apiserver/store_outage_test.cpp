#include "actors/apiserver/quorum_monitor.hpp"
#include "actors/apiserver/watch_cache/state.hpp"
#include "actors/store/interface/problems.hpp"
#include "tests/support/actor_fixture.hpp"

namespace troupe::actors::apiserver {
namespace {

using namespace std::chrono_literals;

struct leaderless_member_state {
  static inline const char* name = "leaderless_member";
};

/// A member that is reachable, but fails every read.
caf::behavior leaderless_member(stateful<leaderless_member_state>*) {
  return {
      [](read_atom) { return make_error(errc::unavailable, "no leader"); },
      [](list_atom, const shared<store::mvcc::range_request>&) { return make_error(errc::unavailable, "no leader"); },
      [](cancel_atom, std::uint64_t) {}};
}

task<shared<store::mvcc::range_response>> slow_page(actor_core& member) {
  const caf::timespan delay = 12s;
  co_await wait_for(member, delay);
  const auto kv = std::make_shared<store::mvcc::key_value>();
  kv->key = api::storage_key({"", "pods"}, {"a", "x"});
  kv->value = store::mvcc::make_bytes("unreadable");
  store::mvcc::range_response page;
  page.header_revision = 7;
  page.more = true;
  page.kvs.emplace_back(kv);
  co_return share(std::move(page));
}

struct store_outage_test : actor_fixture {
  void SetUp() override { start_store(); }
  void set_quorum(bool exists) {
    const auto member = exists ? caf::actor_cast<caf::strong_actor_ptr>(shard)
                               : caf::actor_cast<caf::strong_actor_ptr>(own(sys.spawn(leaderless_member)));
    notify(dir, offer_atom::value, std::string("store/0"), member);
    run();
  }
  void pass_in_seconds(std::chrono::seconds duration) {
    for (; duration > 0s; --duration) {
      sched.advance_time(1s);
      run();
    }
  }
  bool reports(std::string_view reason) {
    return std::ranges::count(health::problems_of(sys), reason, &health::listed_problem::reason) > 0;
  }
};

TEST_F(store_outage_test, a_host_without_a_member_reports_a_lost_quorum_but_not_an_election) {
  own(spawn_quorum_monitor(*self.ptr(), dir));
  pass(15s);
  set_quorum(false);
  pass(8s);
  EXPECT_FALSE(store::has_lost_quorum(sys));
  pass(5s);
  EXPECT_TRUE(store::has_lost_quorum(sys));
  set_quorum(true);
  pass(5s);
  EXPECT_FALSE(store::has_lost_quorum(sys));
}

TEST_F(store_outage_test, a_cache_gets_past_a_page_that_takes_longer_than_its_timeout) {
  const auto continued_at = std::make_shared<std::int64_t>(0);
  const auto slow = own(sys.spawn([continued_at](stateful<leaderless_member_state>* member) -> caf::behavior {
    return {[continued_at, member](list_atom, const shared<store::mvcc::range_request>& request) {
      *continued_at = request->at;
      return member->respond_with(slow_page(member->core()));
    }};
  }));
  notify(dir, offer_atom::value, std::string("store/0"), caf::actor_cast<caf::strong_actor_ptr>(slow));
  own(sys.spawn(watch_cache::watch_cache, watch_cache::watch_cache_config{.type = {"", "pods"}}, dir));
  pass_in_seconds(40s);
  EXPECT_EQ(*continued_at, 7);
}

TEST_F(store_outage_test, a_cache_reports_a_long_outage_until_it_ends) {
  set_quorum(false);
  const watch_cache::watch_cache_config config{.type = {"", "pods"}, .check_interval = 10s};
  own(sys.spawn(watch_cache::watch_cache, config, dir));
  pass_in_seconds(30s);
  EXPECT_FALSE(reports("CacheStale"));
  pass_in_seconds(21min);
  EXPECT_TRUE(reports("CacheStale"));
  EXPECT_TRUE(reports("CacheCheckFailing"));
  set_quorum(true);
  pass(20s);
  EXPECT_FALSE(reports("CacheStale"));
  EXPECT_FALSE(reports("CacheCheckFailing"));
}

} // namespace
} // namespace troupe::actors::apiserver
