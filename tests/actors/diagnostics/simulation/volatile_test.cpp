#include "actors/diagnostics/simulation/world.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/store/interface/interface.hpp"
#include "actors/store/interface/shards.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

/// Events in a volatile shard of a whole cluster, whose control-plane nodes crash.
namespace troupe::actors::simulation {
namespace {

using namespace std::chrono_literals;
namespace json = api::json;
namespace cluster = policies::cluster;
using map_change = std::function<cluster::shard_map(cluster::shard_map)>;

const apiserver::resource_path events{"", "v1", "events"};

struct operator_state {
  static inline const char* name = "operator";
};

/// As `troupe store` does it by way of an API server.
caf::behavior change_map(stateful<operator_state>* self, directory::directory_actor directory, map_change change,
                         std::function<void(bool)> done) {
  auto fail = [=](caf::error&) { done(false), self->quit(); };
  store::mvcc::range_request range;
  range.keys = {std::string(cluster::shard_map_key), {}};
  self->request(directory, caf::timespan{1s}, lookup_atom::value, std::string("store/0"))
    .then(
      [=](const caf::strong_actor_ptr& player) {
        auto shard_0 = caf::actor_cast<store::store_actor>(player);
        self->request(shard_0, caf::timespan{5s}, list_atom::value, share(range))
          .then(
            [=](const shared<store::mvcc::range_response>& found) {
              bool there = !found->kvs.empty();
              auto map = there ? *cluster::decode_shard_map(*found->kvs.front()->value) : cluster::shard_map{};
              store::mvcc::txn_request txn;
              txn.compares.push_back({range.keys, store::mvcc::compare_target::mod_revision,
                                      store::mvcc::compare_operator::equal,
                                      there ? found->kvs.front()->mod_revision : 0, {}});
              store::mvcc::put_request put;
              put.key = range.keys.key;
              put.value = store::mvcc::make_bytes(cluster::encode(change(std::move(map))));
              txn.success.emplace_back(std::move(put));
              self->request(shard_0, caf::timespan{5s}, write_atom::value, share(std::move(txn)))
                .then([=](const shared<store::mvcc::txn_response>& r) { done(r->succeeded), self->quit(); }, fail);
            },
            fail);
      },
      fail);
  return {[](tick_atom) {}};
}

caf::behavior ask_shards(stateful<operator_state>* self, directory::directory_actor directory,
                         std::function<void(shared<shards::shards_status>)> done) {
  auto fail = [=](caf::error&) { done({}), self->quit(); };
  self->request(directory, caf::timespan{1s}, lookup_atom::value, roles::shard_manager.name())
    .then(
      [=](const caf::strong_actor_ptr& player) {
        self->request(caf::actor_cast<shards::shards_actor>(player), caf::timespan{5s}, status_atom::value)
          .then([=](const shared<shards::shards_status>& s) { done(s), self->quit(); }, fail);
      },
      fail);
  return {[](tick_atom) {}};
}

struct volatile_cluster {
  explicit volatile_cluster(std::uint64_t seed) : w({.seed = seed, .shape = {.control_plane = 3, .workers = 1}}) {}

  void change(const map_change& what) {
    EXPECT_TRUE(w.pass_until(
      [&] {
        int said = -1;
        auto& h = *w.any_control_plane();
        h.system().spawn(change_map, h.directory(), what, [&](bool done) { said = done; });
        w.pass_until([&] { return said >= 0; }, 20s);
        return said == 1;
      },
      60s));
  }
  shared<shards::shards_status> status(host& h) {
    shared<shards::shards_status> out;
    bool said = false;
    h.system().spawn(ask_shards, h.directory(), [&](shared<shards::shards_status> s) { out = s, said = true; });
    w.pass_until([&] { return said; }, 20s);
    return out;
  }
  const cluster::volatile_group& group(const shards::shards_status& s) { return *s.map.find(1)->in_memory; }
  /// All three vote as what they are now, and have what the leader has.
  bool whole() {
    std::vector<std::uint64_t> now, voters;
    for (std::uint64_t node = 1; node <= 3; ++node) {
      auto s = w.at(node) ? status(*w.at(node)) : shared<shards::shards_status>{};
      if (!s || !s->map.find(1)) return false;
      for (auto& [shard, one] : s->members) {
        if (shard != 1) continue;
        // A host uses the member of another host until its own has caught up.
        if (cluster::node_of(one.self) != node) return false;
        now.push_back(one.self);
        if (!one.leading || one.changing || group(*s).voters.size() != 1) continue;
        for (auto& m : one.members)
          if (m.voter && m.alive && m.match + 5 >= one.last_index) voters.push_back(m.id);
      }
    }
    std::sort(now.begin(), now.end());
    return now.size() == 3 && now == voters;
  }
  void wait_whole() { ASSERT_TRUE(w.pass_until([&] { return whole(); }, 60s)) << "not whole"; }
  std::int64_t losses() { return group(*status(*w.any_control_plane())).losses; }

  apiserver::reply ask(const apiserver::call_ptr& what) {
    apiserver::reply out;
    out.code = -1;
    auto* h = w.any_control_plane();
    if (!h) return out;
    h->call(what, 10s, [&](const apiserver::reply* r) { r ? out = *r : out = {.code = 0}; });
    w.pass_until([&] { return out.code >= 0; }, 15s);
    return out;
  }
  /// The revision of an acknowledged event.
  std::int64_t record(const std::string& name) {
    std::int64_t revision = 0;
    json::object event{{"apiVersion", "v1"},
                       {"kind", "Event"},
                       {"metadata", {{"name", name}, {"namespace", "default"}}},
                       {"involvedObject", {{"kind", "Node"}, {"apiVersion", "v1"}, {"name", "x"}}},
                       {"reason", "Tested"},
                       {"message", name},
                       {"type", "Normal"}};
    EXPECT_TRUE(w.pass_until(
      [&] {
        auto r = ask(apiserver::create(apiserver::admin(), events, event));
        if (r.code == 201) revision = r.object->revision();
        return r.code == 201 || r.code == 409;
      },
      60s)) << name;
    return revision;
  }
  std::set<std::string> recorded() {
    std::set<std::string> out;
    apiserver::reply r;
    EXPECT_TRUE(w.pass_until(
      [&] {
        r = ask(apiserver::list(apiserver::admin(), events, "default"));
        return r.code == 200;
      },
      60s));
    for (auto& e : r.items)
      if (e->name().starts_with("test-")) out.insert(std::string(e->name()));
    return out;
  }
  void begin() {
    ASSERT_TRUE(w.pass_until([&] { return w.at(1)->ready(); }, 60s)) << "no cluster";
    change([](cluster::shard_map map) { return cluster::with_volatile_shard(std::move(map)); });
    wait_whole();
    change([](cluster::shard_map map) { return *cluster::with_move(std::move(map), "events", 1); });
    // A node that has not heard of the move yet has none in its map either.
    auto moved = [&] {
      const auto map = status(*w.any_control_plane())->map;
      return map.moves.empty() && cluster::where_of(map, "events").shard == 1;
    };
    ASSERT_TRUE(w.pass_until(moved, 60s));
  }

  world w;
};

class volatile_shard : public testing::TestWithParam<std::uint64_t> {
protected:
  volatile_shard() { spdlog::set_level(std::getenv("TROUPE_LOG") ? spdlog::level::info : spdlog::level::off); }
  ~volatile_shard() override { spdlog::set_level(spdlog::level::info); }
};

TEST_P(volatile_shard, keeps_all_when_one_restarts_at_a_time_and_begins_anew_when_all_do) {
  volatile_cluster c(GetParam());
  c.begin();
  std::set<std::string> names;
  std::int64_t newest = 0;
  auto write = [&](int some) {
    for (int i = 0; i < some; ++i) {
      auto name = fmt::format("test-{}", names.size());
      newest = std::max(newest, c.record(name));
      names.insert(name);
    }
  };
  for (std::uint64_t turn = 0; turn < 4; ++turn) {
    write(3);
    auto victim = 1 + (turn + GetParam()) % 3;
    c.w.crash(victim, turn % 2 == 1);
    write(2);
    EXPECT_EQ(c.recorded(), names);
    c.w.start(victim);
    c.wait_whole();
    EXPECT_EQ(c.losses(), 0);
  }
  EXPECT_EQ(c.recorded(), names);
  for (std::uint64_t node = 1; node <= 3; ++node) c.w.crash(node, true);
  for (std::uint64_t node = 1; node <= 3; ++node) c.w.start(node);
  c.wait_whole();
  EXPECT_EQ(c.losses(), 1);
  EXPECT_EQ(c.recorded(), std::set<std::string>{});
  EXPECT_GT(c.record("test-again"), newest) << "clients would take it for something old";
  EXPECT_EQ(c.recorded(), std::set<std::string>{"test-again"});
  EXPECT_EQ(c.w.stuck(), "");
}

TEST_P(volatile_shard, is_given_up_by_the_one_that_remembers_when_another_never_comes_back) {
  volatile_cluster c(GetParam());
  c.begin();
  auto newest = c.record("test-first");
  c.w.crash(2, true);
  c.w.crash(3, true);
  c.w.start(2);
  EXPECT_GT(c.record("test-second"), newest) << "two of three are there, one of which remembers";
  EXPECT_EQ(c.losses(), 1);
  EXPECT_EQ(c.recorded(), std::set<std::string>{"test-second"});
}

INSTANTIATE_TEST_SUITE_P(seeds, volatile_shard, testing::Values(1, 2, 3));

} // namespace
} // namespace troupe::actors::simulation
