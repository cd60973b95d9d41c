#include "tests/support/api_fixture.hpp"
#include <caf/scheduled_actor.hpp>

namespace troupe::actors::apiserver {
namespace {

using namespace std::chrono_literals;

struct conflict_test : api_fixture {
  void SetUp() override {
    start_api();
    ASSERT_EQ(call(create(admin(), deployments, web(1))).code, 201);
  }
  static api::json::object web(int replicas) {
    auto out = object(R"({"apiVersion":"apps/v1","kind":"Deployment","metadata":{"namespace":"a","name":"web"},
      "spec":{"selector":{"matchLabels":{"a":"b"}},
              "template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}}}})");
    api::set_at(out, {"spec", "replicas"}, replicas);
    return out;
  }
  /// Rewrites the Deployment before each step of a worker, until `rival_writes` is used up.
  reply race(const call_ptr& request, int writes = 60) {
    rival_writes = writes;
    store::mvcc::txn_request txn;
    txn.success.emplace_back(
        store::mvcc::put_request{.key = api::storage_key({"apps", "deployments"}, key), .ignore_value = true});
    const auto rival = share(std::move(txn));
    self->send(caf::actor_cast<caf::actor>(api), call_atom::value, request);
    reply out{.code = 0};
    for (int step = 0; step < 1000 && out.code == 0; ++step, sched.advance_time(5ms)) {
      for (; !sched.jobs.empty(); sched.try_run_once()) {
        const auto* next = dynamic_cast<caf::scheduled_actor*>(sched.jobs.front());
        if (rival_writes == 0 || !next || std::string_view(next->name()) != "apiserver") continue;
        --rival_writes;
        notify(shard, write_atom::value, rival);
      }
      self->receive([&](shared<reply>& response) { out = *response; }, caf::after(0ms) >> [] {});
    }
    return out;
  }

  const resource_path deployments{"apps", "v1", "deployments"};
  const api::object_key key{"a", "web"};
  int rival_writes = 0;
};

TEST_F(conflict_test, a_write_without_a_version_outlasts_other_writers) {
  auto apply = *merge_patch(admin(), deployments, key, web(4));
  apply.content_type = "application/apply-patch+yaml";
  apply.query = {{"fieldManager", "test"}, {"force", "true"}};
  auto at_zero = web(5);
  api::set_at(at_zero, {"metadata", "resourceVersion"}, "0");
  for (const auto& request : {merge_patch(admin(), deployments, key, web(2)), update(admin(), deployments, web(3)),
                              share(std::move(apply)), update(admin(), deployments, at_zero),
                              merge_patch(admin(), deployments, key, object(R"({"status":{"replicas":1}})"), "status"),
                              remove(admin(), deployments, key)}) {
    const auto response = race(request);
    EXPECT_EQ(response.code, 200) << response.message();
    EXPECT_EQ(rival_writes, 0);
  }
}

TEST_F(conflict_test, a_repeated_scale_returns_a_complete_scale) {
  const auto scale = race(merge_patch(admin(), deployments, key, object(R"({"spec":{"replicas":7}})"), "scale"));
  ASSERT_EQ(scale.code, 200);
  EXPECT_EQ(api::int_at(scale.object->spec(), {"replicas"}), 7);
  EXPECT_EQ(api::string_at(scale.object->status(), {"selector"}), "a=b");
}

TEST_F(conflict_test, a_write_with_a_version_gets_a_conflict) {
  auto body = call(get(admin(), deployments, key)).object->body();
  api::set_at(body, {"spec", "replicas"}, 2);
  EXPECT_EQ(race(merge_patch(admin(), deployments, key, body)).code, 409);
}

TEST_F(conflict_test, an_update_needs_a_consistent_read_only_if_the_cache_lags) {
  const auto first = call(get(admin(), deployments, key)).object;
  auto cached = first, latest = first;
  int consistent_reads = 0;
  const auto cache = own(sys.spawn([&](caf::event_based_actor*) -> caf::behavior {
    return {[&](read_atom, const std::string&, const std::string&, std::int64_t at_least) {
              if (at_least < 0) ++consistent_reads;
              return at_least < 0 ? latest : cached;
            },
            [](list_atom, const shared<watch_cache::list_query>&) { return make_error(errc::unavailable, "test"); },
            [](cancel_atom, std::uint64_t, const caf::actor&) {}};
  }));
  notify(dir, offer_atom::value, std::string("watch_cache/deployments.apps"),
         caf::actor_cast<caf::strong_actor_ptr>(cache));
  run();
  const auto expect_write = [&](const api::json::object& patch) {
    const auto response = call(merge_patch(admin(), deployments, key, patch));
    ASSERT_EQ(response.code, 200) << response.message();
    EXPECT_GT(response.object->revision(), latest->revision());
    latest = response.object;
  };
  expect_write(web(2));
  EXPECT_EQ(consistent_reads, 0);

  expect_write(web(1)); // This would not change the cached version.
  expect_write(web(3)); // The first transaction fails.
  auto versioned = web(4);
  api::set_at(versioned, {"metadata", "resourceVersion"}, api::json::string(std::to_string(latest->revision())));
  expect_write(versioned); // This conflicts with the cached version.
  cached = object_handle();
  expect_write(web(5));
  cached = first;
  latest = object_handle();
  EXPECT_EQ(call(update(admin(), deployments, first->body())).code, 404);
}

TEST_F(conflict_test, retries_back_off_and_end_at_the_timeout) {
  auto patch = *merge_patch(admin(), deployments, key, web(2));
  patch.query["timeout"] = "500ms";
  EXPECT_EQ(race(share(std::move(patch)), 1000).code, 504);
  EXPECT_GT(rival_writes, 800);
}

} // namespace
} // namespace troupe::actors::apiserver
