#include "policies/apiserver/pod_security/level.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pod_security {
namespace {

reading read(std::initializer_list<std::pair<std::string, std::string>> labels) {
  json::object all{{"kubernetes.io/metadata.name", "a"}};
  for (auto& [name, value] : labels)
    all["pod-security.kubernetes.io/" + name] = value;
  return read_labels(all);
}

std::string shown(const policy& p) { return text_of(p.enforce) + " " + text_of(p.audit) + " " + text_of(p.warn); }

TEST(level_test, without_labels_everything_is_allowed) {
  auto all = read({});
  EXPECT_TRUE(all.asked.silent());
  EXPECT_EQ(shown(all.asked), "privileged:latest privileged:latest privileged:latest");
}

TEST(level_test, each_mode_has_a_level_and_a_version) {
  auto all =
      read({{"enforce", "baseline"}, {"enforce-version", "v1.30"}, {"audit", "restricted"}, {"warn", "privileged"}});
  EXPECT_EQ(shown(all.asked), "baseline:v1.30 restricted:latest privileged:latest");
  EXPECT_TRUE(all.errors.empty());
}

TEST(level_test, what_is_enforced_is_warned_about_unless_a_label_says_otherwise) {
  EXPECT_EQ(shown(read({{"enforce", "restricted"}, {"enforce-version", "v1.9"}}).asked),
            "restricted:v1.9 privileged:latest restricted:v1.9");
  EXPECT_EQ(shown(read({{"enforce", "restricted"}, {"enforce-version", "v1.9"}, {"warn-version", "v1.10"}}).asked),
            "restricted:v1.9 privileged:latest restricted:v1.10");
}

TEST(level_test, unreadable_labels_enforce_the_strictest_level_and_are_named) {
  auto all = read({{"enforce", "strict"}, {"audit", "x"}, {"warn", "y"}, {"warn-version", "v1.01"}});
  EXPECT_EQ(shown(all.asked), "restricted:latest privileged:latest privileged:latest");
  ASSERT_EQ(all.errors.size(), 4u);
  EXPECT_EQ(all.errors[0].field, "metadata.labels[pod-security.kubernetes.io/enforce]");
  EXPECT_EQ(all.errors[0].message(), "Invalid value: \"strict\": must be one of privileged, baseline, restricted");
  EXPECT_EQ(all.errors[3].message(), "Invalid value: \"v1.01\": must be \"latest\" or \"v1.x\"");
}

TEST(level_test, versions_are_latest_or_a_minor_one) {
  for (std::string good : {"latest", "v1.0", "v1.36", "v1.999"})
    EXPECT_TRUE(read({{"enforce-version", good}}).errors.empty()) << good;
  for (std::string bad : {"", "1.2", "v1", "v1.", "v2.0", "v1.1.1", "v1.x", "v1.99999999999999999999"})
    EXPECT_EQ(read({{"enforce-version", bad}}).errors.size(), 1u) << bad;
}

} // namespace
} // namespace troupe::policies::pod_security
