#include "policies/api/storage/storage.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::volumes {
namespace {

api::object_ptr storage_object(std::string_view body) { return api::object::make(api::json::parse(body).as_object()); }

struct storage_room_test : ::testing::Test {
  api::object_ptr claim = storage_object(R"({"metadata":{"name":"c","namespace":"n"},"spec":{"storageClassName":"fast",
    "resources":{"requests":{"storage":"5Gi"}}}})");
  api::object_ptr driver = storage_object(R"({"metadata":{"name":"d"},"spec":{"storageCapacity":true}})");
  api::object_table all;
  void add(std::string_view name, std::string_view rest) {
    all.put(storage_object(R"({"metadata":{"namespace":"kube-system","name":")" + std::string(name) + "\"}," +
                           std::string(rest) + "}"));
  }
  /// The zones where there is room.
  std::string zones() {
    std::string out;
    auto places = places_with_room(*claim, driver.get(), all);
    for (std::string zone : {"a", "b", "c"})
      if (!places || std::ranges::any_of(
                         *places, [&](auto& pool) { return pool.nodes.matches(api::json::object{{"zone", zone}}); }))
        out += zone;
    return out;
  }
};

TEST_F(storage_room_test, the_largest_volume_counts_before_the_free_space) {
  EXPECT_EQ(zones(), "") << "the driver says nothing of any place";
  add("1", R"("storageClassName":"fast","capacity":"5Gi","nodeTopology":{"matchLabels":{"zone":"a"}})");
  add("2", R"("storageClassName":"fast","capacity":"9Gi","maximumVolumeSize":"4Gi",
    "nodeTopology":{"matchLabels":{"zone":"b"}})");
  add("3", R"("storageClassName":"slow","capacity":"9Gi","nodeTopology":{"matchLabels":{"zone":"c"}})");
  add("4", R"("storageClassName":"fast","capacity":"9Gi")");
  EXPECT_EQ(zones(), "a");
}

TEST_F(storage_room_test, a_driver_that_does_not_tell_is_tried_everywhere) {
  driver = storage_object(R"({"metadata":{"name":"d"},"spec":{}})");
  EXPECT_EQ(zones(), "abc");
  driver = nullptr;
  EXPECT_EQ(zones(), "abc");
}

} // namespace
} // namespace troupe::policies::volumes
