#include "policies/runtime/session_limits.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

TEST(session_limits, a_pod_gets_only_a_share_of_the_sessions_of_its_node) {
  session_limits limits;
  const auto fill = [&](session_class kind, const std::string& pod) {
    std::size_t count = 0;
    while (limits.acquire(kind, pod))
      ++count;
    return count;
  };
  for (const auto& [kind, per_pod] : {std::pair(session_class::exec, 64U), std::pair(session_class::stream, 1024U)}) {
    for (const auto* pod : {"a", "b", "c", "d"})
      EXPECT_EQ(fill(kind, pod), per_pod);
    EXPECT_EQ(fill(kind, "e"), 0U);
    limits.release(kind, "a");
    EXPECT_EQ(fill(kind, "b"), 0U);
    EXPECT_EQ(fill(kind, "e"), 1U);
  }
}

} // namespace
} // namespace troupe::policies::oci
