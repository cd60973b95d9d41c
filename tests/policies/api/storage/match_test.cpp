#include "policies/api/storage/storage.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::volumes {
namespace {

api::object_ptr made(std::string_view name, std::string_view spec, std::string_view status = "{}") {
  return api::object::make({{"metadata", {{"name", name}, {"namespace", "n"}, {"uid", name}}},
                            {"spec", api::json::parse(spec)},
                            {"status", api::json::parse(status)}});
}
api::object_ptr volume(std::string_view name, std::string_view size) {
  return made(name, R"({"accessModes":["ReadWriteOnce"],"capacity":{"storage":")" + std::string(size) + "\"}}",
              R"({"phase":"Available"})");
}
const auto claim = made("c", R"({"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}})");

TEST(match, candidates_are_the_reserved_one_and_then_free_ones_by_size) {
  api::object_table all;
  for (auto& [name, size] : {std::pair{"large", "3Gi"}, {"small", "2Gi"}, {"tiny", "1Mi"}})
    all.put(volume(name, size));
  auto body = volume("mine", "5Gi")->body();
  api::set_at(body, {"spec", "claimRef"}, reference_to(*claim));
  all.put(api::object::make(std::move(body)));
  std::string names;
  for (auto& each : candidates(*claim, all))
    names += std::string(each->name()) + " ";
  EXPECT_EQ(names, "mine small large ");
}

TEST(match, says_why_a_volume_will_not_do) {
  auto large = made("v", R"({"accessModes":["ReadOnlyMany"],"capacity":{"storage":"5Gi"}})");
  EXPECT_EQ(mismatch(*claim, *large), "incompatible accessMode");
  EXPECT_EQ(mismatch(*claim, *volume("v", "1Mi")), "requested PV is too small");
  EXPECT_EQ(mismatch(*claim, *volume("v", "1Gi")), "");
  auto fast = made("v", R"({"storageClassName":"fast","capacity":{"storage":"5Gi"}})");
  EXPECT_EQ(mismatch(*claim, *fast), "storageClassName does not match");
}

} // namespace
} // namespace troupe::policies::volumes
