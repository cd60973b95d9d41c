#include "actors/diagnostics/simulation/observer.hpp"
#include "actors/diagnostics/simulation/world.hpp"
#include "actors/framework/api_client/client.hpp"
#include <algorithm>
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

/// Secrets of a whole simulated cluster.
namespace troupe::actors::simulation {
namespace {

using namespace std::chrono_literals;
namespace json = api::json;

const apiserver::resource_path secrets{"", "v1", "secrets"};

json::object secret(std::string_view name) {
  return {{"apiVersion", "v1"},
          {"kind", "Secret"},
          {"metadata", {{"name", name}, {"namespace", "default"}}},
          {"data", {{"password", "aGlkZGVu"}}}};
}

struct encryption_test : testing::Test {
  encryption_test() { spdlog::set_level(spdlog::level::off); }
  ~encryption_test() override { spdlog::set_level(spdlog::level::info); }

  /// Asks until it is answered as wanted. A creation without an answer may have happened, and is a conflict then.
  bool said(const apiserver::call_ptr& what, int code, apiserver::reply* last = nullptr) {
    bool open = false, good = false;
    return w.pass_until(
        [&] {
          if (good) return true;
          auto* h = w.any_control_plane();
          if (open || !h) return false;
          open = true;
          h->call(what, 5s, [&, code, last](const apiserver::reply* r) {
            open = false;
            good = r && (r->code == code || (code == 201 && r->code == 409));
            if (r && last) *last = *r;
          });
          return false;
        },
        60s);
  }

  world w{{.seed = 7, .shape = {.control_plane = 3, .workers = 1}}};
};

TEST_F(encryption_test, no_member_of_the_store_has_a_secret_in_plain_text) {
  ASSERT_TRUE(w.pass_until([&] { return w.at(1)->ready(); }, 60s));
  std::map<std::string, std::string> written;
  observer_listener listener;
  listener.changed = [&](const store::event_batch& batch) {
    for (auto& e : batch.events)
      if (e.kv->value) written[e.kv->key] = *e.kv->value;
  };
  std::ptrdiff_t voters = 0;
  listener.status = [&](const store::store_status& s) {
    voters = std::ranges::count_if(s.members, &store::store_member::voter);
  };
  listener.violated = [](const std::string& what) { ADD_FAILURE() << what; };
  listener.skipped = [](store::mvcc::revision) {};
  observe(*w.at(2), 1, std::make_shared<const observer_listener>(listener));
  ASSERT_TRUE(said(apiserver::create(apiserver::admin(), secrets, secret("first")), 201)) << w.stuck();
  ASSERT_TRUE(w.pass_until([&] { return voters == 3; }, 60s)) << "without them, nobody takes over";
  w.crash(1, true);
  ASSERT_TRUE(said(apiserver::create(apiserver::admin(), secrets, secret("second")), 201)) << w.stuck();
  apiserver::reply found;
  ASSERT_TRUE(said(apiserver::get(apiserver::admin(), secrets, {"default", "first"}), 200, &found));
  EXPECT_EQ(api::string_at(found.object->body(), {"data", "password"}), "aGlkZGVu");
  ASSERT_TRUE(w.pass_until([&] { return written.contains("/registry/secrets/default/second"); }, 10s));
  ASSERT_TRUE(written.contains("/registry/secrets/default/first"));
  for (auto& [key, value] : written)
    EXPECT_EQ(value.find("aGlkZGVu"), std::string::npos) << key;
}

} // namespace
} // namespace troupe::actors::simulation
