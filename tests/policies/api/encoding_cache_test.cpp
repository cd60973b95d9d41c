#include "policies/api/object.hpp"
#include <gtest/gtest.h>

namespace troupe::api {
namespace {

TEST(encoding_cache, is_bounded_in_bytes_and_forgets_destroyed_objects) {
  limit_cached_encodings(100'000);
  std::vector<object_ptr> objects(20);
  for (auto& each : objects) {
    each = object::make({{"data", std::string(20'000, 'x')}});
    EXPECT_EQ(each->encoded(), each->encoded());
    EXPECT_LE(cached_encoding_bytes(), 100'000U);
  }
  objects.clear();
  EXPECT_EQ(cached_encoding_bytes(), 0U);
  limit_cached_encodings(encoding_bytes_max);
}

} // namespace
} // namespace troupe::api
