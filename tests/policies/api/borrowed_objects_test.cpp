#include "policies/api/borrowed_objects.hpp"
#include <gtest/gtest.h>

namespace troupe::api {
namespace {

TEST(borrowed_objects, shares_the_members_and_leaves_them_to_their_owner) {
  const json::object owner{{"name", std::string(100, 'x')}};
  json::value slot, copy;
  {
    borrowed_objects borrowed;
    borrowed.borrow(slot, owner);
    EXPECT_TRUE(slot.as_object().cbegin() == owner.cbegin());
    copy = slot;
  }
  EXPECT_TRUE(slot.is_null());
  EXPECT_EQ(copy.as_object(), owner);
}

} // namespace
} // namespace troupe::api
