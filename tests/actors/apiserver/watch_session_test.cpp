#include "actors/apiserver/sessions/watch_session.hpp"
#include "policies/apiserver/pipeline/paging.hpp"
#include "tests/support/api_fixture.hpp"
#include "tests/support/offline.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::apiserver {
namespace {

using std::chrono::seconds;
using testing::HasSubstr;
using testing::Not;

struct watch_session_test : api_fixture {
  void SetUp() override { start_api(); }

  /// Config maps that are larger than what a watch keeps for its client, all together.
  void put_large(int count) {
    const std::string data(100'000, 'x');
    for (int i = 0; i < count; ++i)
      last = put({"", "configmaps"}, "a", "large-" + std::to_string(i),
                 R"({"kind":"ConfigMap","apiVersion":"v1","data":{"k":")" + data + "\"}}");
    run();
  }
  offline::call watch(watch_config w, bool reads = true) {
    auto [c, to] = clients.open();
    c.got->reads = reads;
    w.exchange = std::make_shared<http_exchange>();
    w.exchange->responder = std::move(to);
    w.request.what.ns = "a";
    w.type = type_of(*context, "", "v1", "configmaps");
    w.filter = *policies::pipeline::list_filter::parse(*w.type, {});
    w.cache = caf::actor_cast<watch_cache::watch_cache_actor>(
        ask<caf::strong_actor_ptr>(dir, lookup_atom::value, std::string("watch_cache/configmaps")).value_or(nullptr));
    w.context = context;
    own(sys.spawn(watch_session, std::move(w)));
    settle();
    return c;
  }
  void settle() {
    run();
    clients.settle();
    run();
    clients.settle();
  }
  static std::size_t count(const offline::call& c, std::string_view what) {
    std::size_t n = 0;
    for (auto at = c.got->body.find(what); at != std::string::npos; at = c.got->body.find(what, at + 1))
      ++n;
    return n;
  }
  /// A slow client takes everything piece by piece; never more than `most` is kept for it.
  std::size_t read_all(const offline::call& c) {
    std::size_t most = 0;
    while (c.got->unread > 0) {
      most = std::max(most, c.got->unread);
      clients.read(c);
      settle();
    }
    return most;
  }

  offline clients;
  std::int64_t last = 0;
};

constexpr std::string_view added = R"("type":"ADDED")";

TEST_F(watch_session_test, the_first_part_waits_for_a_slow_client) {
  put_large(60);
  auto c = watch({}, false);
  EXPECT_LT(count(c, added), 60U);
  put_large(1); // Changed meanwhile.
  EXPECT_LE(read_all(c), policies::pipeline::watch_pace{}.each_max);
  EXPECT_EQ(count(c, added), 60U);
  EXPECT_EQ(count(c, R"("type":"MODIFIED")"), 1U);
  EXPECT_FALSE(c.got->complete);
}

TEST_F(watch_session_test, so_do_the_events_since_an_older_revision) {
  put_large(1);
  const auto from = last;
  put_large(60);
  auto c = watch({.after = from}, false);
  EXPECT_LE(read_all(c), policies::pipeline::watch_pace{}.each_max);
  EXPECT_EQ(count(c, added), 59U);
  EXPECT_EQ(count(c, R"("type":"MODIFIED")"), 1U);
}

TEST_F(watch_session_test, a_watch_expires_if_the_store_has_not_reached_its_revision) {
  put_large(1);
  const auto newest = put({"", "secrets"}, "a", "other-type", R"({"kind":"Secret","apiVersion":"v1"})");
  const auto current = watch({.after = newest}), abandoned = watch({.after = newest + 1});
  pass(seconds(1));
  settle();
  EXPECT_THAT(abandoned.got->body, HasSubstr(R"("code":410)"));
  EXPECT_TRUE(abandoned.got->complete);
  EXPECT_EQ(current.got->body, "");
  EXPECT_FALSE(current.got->complete);
}

TEST_F(watch_session_test, a_streamed_list_of_an_unreached_revision_names_the_cause) {
  const auto abandoned = watch({.after = 1'000'000, .send_initial = true});
  for (int i = 0; i < 16; ++i)
    pass(std::chrono::milliseconds(250));
  settle();
  EXPECT_THAT(abandoned.got->body, HasSubstr("ResourceVersionTooLarge"));
}

TEST_F(watch_session_test, a_continue_token_expires_if_the_store_has_not_reached_its_revision) {
  auto request = *list(admin(), {"", "v1", "namespaces"});
  request.query = {{"limit", "1"}, {"continue", policies::pipeline::encode_continue({1'000'000, {"", "a"}})}};
  EXPECT_EQ(call(share(std::move(request))).code, 410);
}

TEST_F(watch_session_test, a_client_that_reads_nothing_is_cut_off) {
  put_large(60);
  auto reads = watch({.pace = {.look = seconds(1), .patience = seconds(3)}}, false),
       sleeps = watch({.pace = {.look = seconds(1), .patience = seconds(3)}}, false);
  for (int i = 0; i < 5; ++i) {
    pass(seconds(1));
    clients.read(reads);
    settle();
  }
  EXPECT_TRUE(sleeps.got->complete);
  EXPECT_FALSE(reads.got->complete);
}

TEST_F(watch_session_test, a_bookmark_ends_the_first_part_for_those_who_ask) {
  put_large(2);
  constexpr std::string_view end = R"("k8s.io/initial-events-end":"true")";
  auto plain = watch({.bookmarks = true}), mute = watch({.send_initial = true}),
       informer = watch({.send_initial = true, .bookmarks = true}),
       from_now = watch({.send_initial = false, .bookmarks = true});
  EXPECT_THAT(plain.got->body, Not(HasSubstr(end)));
  EXPECT_THAT(mute.got->body, Not(HasSubstr(end)));
  EXPECT_EQ(count(informer, added), 2U);
  EXPECT_GT(informer.got->body.find(end), informer.got->body.rfind(added));
  EXPECT_EQ(from_now.got->body, "");
  put_large(1);
  settle();
  for (auto* c : {&plain, &mute, &informer, &from_now})
    EXPECT_EQ(count(*c, R"("type":"MODIFIED")"), 1U);
}

TEST_F(watch_session_test, its_time_ends_it_in_order) {
  auto c = watch({.timeout = seconds(1)});
  pass(seconds(1));
  settle();
  EXPECT_TRUE(c.got->complete);
  EXPECT_EQ(c.got->status, 200);
}

TEST_F(watch_session_test, a_table_has_its_columns_once_and_marks_the_end_of_the_initial_events) {
  put_large(2);
  watch_config w;
  w.request.how.form.what = policies::routing::representation::shape::table;
  w.send_initial = true;
  w.bookmarks = true;
  const auto c = watch(std::move(w));
  EXPECT_EQ(count(c, R"("type":"ADDED")"), 2U);
  EXPECT_EQ(count(c, R"("columnDefinitions":[)"), 1U);
  EXPECT_THAT(c.got->body, HasSubstr(R"("k8s.io/initial-events-end":"true")"));
}

TEST_F(watch_session_test, watches_end_and_are_rejected_while_the_store_is_unreachable_for_long) {
  const auto offer_store = [this](bool reachable, seconds duration) {
    const auto member = reachable ? caf::actor_cast<caf::strong_actor_ptr>(shard) : nullptr;
    actors::notify(dir, offer_atom::value, std::string("store/0"), member);
    pass(duration);
    settle();
  };
  put_large(1);
  const auto client = watch({.after = last});
  offer_store(false, seconds(3));
  offer_store(true, seconds(9));
  EXPECT_FALSE(client.got->complete);

  offer_store(false, seconds(9));
  EXPECT_TRUE(client.got->complete);
  EXPECT_EQ(client.got->body, "") << "the client can resume without a list";
  EXPECT_EQ(watch({.after = last}).got->status, 503);
  EXPECT_EQ(health::problems_of(sys).at(0).reason, "WatchesUnavailable");

  offer_store(true, seconds(5));
  EXPECT_EQ(watch({.after = last}).got->status, 200);
  EXPECT_TRUE(health::problems_of(sys).empty());
}

TEST_F(watch_session_test, a_watch_ends_when_its_cache_is_killed) {
  const auto client = watch({});
  const auto cache = ask<caf::strong_actor_ptr>(dir, lookup_atom::value, std::string("watch_cache/configmaps"));
  caf::anon_send_exit(caf::actor_cast<caf::actor>(cache.value_or(nullptr)), caf::exit_reason::kill);
  settle();
  EXPECT_TRUE(client.got->complete);
}

} // namespace
} // namespace troupe::actors::apiserver
