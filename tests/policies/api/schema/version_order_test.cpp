#include "policies/api/schema/registry.hpp"
#include <algorithm>
#include <gtest/gtest.h>

namespace troupe::policies::schema {

TEST(version_order, stable_and_new_versions_come_first) {
  const std::vector<std::string_view> wanted{"v10",     "v2",        "v1",   "v11beta2", "v10beta3",
                                             "v3beta1", "v12alpha1", "foo1", "foo10"};
  std::vector all(wanted.rbegin(), wanted.rend());
  std::ranges::sort(all, is_preferred);
  EXPECT_EQ(all, wanted);
}

TEST(version_order, other_servers_have_their_priorities_behind_the_built_in_groups) {
  auto remote = [](const std::string& spec) { return remote_group{api::object::parse(R"({"spec":{)" + spec + "}}")}; };
  const std::vector groups{remote(R"("group":"a.io","version":"v2","groupPriorityMinimum":1,"versionPriority":1)"),
                           remote(R"("group":"b.io","version":"v1","groupPriorityMinimum":2,"versionPriority":1)"),
                           remote(R"("group":"a.io","version":"v1","groupPriorityMinimum":1,"versionPriority":2)")};
  std::string order;
  for (auto& gv : in_discovery_order(registry::builtin().all().first(1), groups))
    order.append(gv.group).append("/").append(gv.version) += ' ';
  EXPECT_EQ(order, "/v1 b.io/v1 a.io/v1 a.io/v2 ");
}

} // namespace troupe::policies::schema
