#include "policies/scheduler/plugins/plugins.hpp"
#include "tests/policies/scheduler/storage_town.hpp"

namespace troupe::policies::scheduling {
namespace {

using volume_restrictions_test = storage_town;

TEST_F(volume_restrictions_test, one_pod_at_a_time_has_an_exclusive_claim) {
  add_volume("v", "a1");
  add_claim("shared", "disks", "v");
  add_claim("own", "disks", "v", "ReadWriteOncePod");
  for (auto* claim : {"shared", "own"})
    all.put_pod(user("first-" + std::string(claim), claim)->bound_to("a1"));
  EXPECT_EQ(place(user("p", "shared")), "a1");
  EXPECT_EQ(place(user("p", "own")),
            "0/3 nodes are available: 3 node has pod using PersistentVolumeClaim with the same name and "
            "ReadWriteOncePod access mode.");
  all.erase_pod({"default", "first-own"});
  EXPECT_EQ(place(user("p", "own")), "a1");
}

} // namespace
} // namespace troupe::policies::scheduling
