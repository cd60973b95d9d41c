#include "policies/kubelet/node/local_pods.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::node {
namespace {

struct local_pods_test : testing::Test {
  static api::json::object in_phase(std::string_view phase) { return {{"phase", phase}}; }
  static api::object_ptr version(std::string_view uid, std::int64_t revision, std::string_view phase) {
    return api::object::make({{"metadata", {{"name", "p"}, {"uid", uid}}}, {"status", in_phase(phase)}}, revision);
  }
  static std::string describe(const std::vector<local_pods::event>& events) {
    std::string out;
    for (const auto& each : events)
      out += fmt::format("{}{}@{} {};", " +~-"[static_cast<int>(each.type)], each.pod->uid(), each.pod->revision(),
                         api::string_at(each.pod->status(), {"phase"}));
    return out;
  }
  local_pods table;
};

TEST_F(local_pods_test, lists_become_events) {
  EXPECT_EQ(describe(table.replace({version("a", 1, "Pending")})), "+a@1 Pending;");
  EXPECT_EQ(describe(table.replace({version("a", 1, "Pending")})), "");
  EXPECT_EQ(describe(table.replace({version("a", 2, "Failed")})), "~a@2 Failed;");
  EXPECT_EQ(describe(table.replace({version("b", 3, "Pending")})), "-a@2 Failed;+b@3 Pending;");
  EXPECT_FALSE(table.find("a"));
  EXPECT_EQ(table.list().size(), 1U);
}

TEST_F(local_pods_test, the_observed_status_takes_precedence) {
  const auto initial = version("a", 1, "Pending"), written = version("a", 3, "Running");
  EXPECT_EQ(describe(table.observe(initial, in_phase("Running"))), "+a@1 Running;");
  EXPECT_EQ(describe(table.replace({version("a", 2, "Pending")})), "~a@2 Running;");
  EXPECT_EQ(describe(table.observe(initial, in_phase("Running"))), "");
  table.replace({written});
  EXPECT_EQ(table.find("a"), written) << "a pod whose status is written needs no copy";
}

} // namespace
} // namespace troupe::policies::node
