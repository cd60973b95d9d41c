#include "actors/store/interface/stores.hpp"
#include "tests/support/actor_fixture.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::shards {
namespace {

struct tracking_state {
  static inline const char* name = "tracking";
  stores members;
};

class stores_test : public actor_fixture {
protected:
  using shard_ids = std::vector<std::uint32_t>;

  void follow(const std::vector<shard_map>& maps) {
    own(sys.spawn([this, maps](stateful<tracking_state>* tracker) -> caf::behavior {
      tracker->state.members.bind(dependencies(tracker, dir), [this](std::uint32_t id) { changed.push_back(id); });
      for (const auto& map : maps)
        tracker->state.members.follow(map);
      return {[](tick_atom) {}};
    }));
    run();
  }

  shard_ids changed;
};

TEST_F(stores_test, asks_for_each_shard_once) {
  start_store();
  directory::offer(dir, roles::store_shard(1), shard);
  const auto two = policies::cluster::with_shard({}, 1);
  follow({shard_map(), two, two});
  EXPECT_EQ(changed, (shard_ids{0, 1}));
}

TEST_F(stores_test, knows_its_own_roles) {
  auto map = policies::cluster::with_shard({}, 1);
  map.shards.back().id = 12;
  follow({map});
  start_store();
  for (const auto* role : {"store/12", "store/0/member/1", "store/", "store/x", "informer/pods"})
    directory::offer(dir, typed_role<store::store_actor>(role), shard);
  run();
  EXPECT_EQ(changed, (shard_ids{0, 12}));
}

} // namespace
} // namespace troupe::actors::shards
