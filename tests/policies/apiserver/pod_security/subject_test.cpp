#include "policies/apiserver/pod_security/checks.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pod_security {
namespace {

TEST(subject_test, lists_are_quoted_and_counted) {
  EXPECT_EQ(in_quotes(names{}), "");
  EXPECT_EQ(in_quotes(sorted_names{"b", "a"}), R"("a", "b")");
  EXPECT_EQ(counted("volume", "volumes", {"x"}), R"(volume "x")");
  EXPECT_EQ(counted("volume", "volumes", {"x", "y"}), R"(volumes "x", "y")");
}

TEST(subject_test, setters_are_the_pod_and_its_containers) {
  EXPECT_EQ(setters(false, {}), "");
  EXPECT_EQ(setters(true, {}), "pod");
  EXPECT_EQ(setters(false, {"a"}), R"(container "a")");
  EXPECT_EQ(setters(true, {"a", "b"}), R"(pod and containers "a", "b")");
}

TEST(subject_test, containers_of_all_kinds_are_visited_init_containers_first) {
  auto spec = json::parse(R"({"containers":[{"name":"b"}],"initContainers":[{"name":"a"}],
                              "ephemeralContainers":[{"name":"c"}]})")
                  .as_object();
  const subject pod{spec, spec};
  EXPECT_EQ(pod.containers_where([](corev1::container) { return true; }), (names{"a", "b", "c"}));
}

} // namespace
} // namespace troupe::policies::pod_security
