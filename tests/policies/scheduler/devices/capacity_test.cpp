#include "tests/policies/api/devices/devices.hpp"

namespace troupe::policies::dra {
namespace {

TEST(device_capacity_policy, rounds_a_request_up) {
  const auto consumed = [](const std::string& policy, const std::string& requests) {
    const auto found =
        consumed_capacity(written("{" + requests + "}"),
                          written("{'capacity':{'m':{'value':'10','requestPolicy':{" + policy + "}}}}"), "d.io");
    return found ? found->at("m").text() : "none";
  };
  EXPECT_EQ(consumed("", ""), "10");
  EXPECT_EQ(consumed("'default':'2'", ""), "2");
  EXPECT_EQ(consumed("", "'d.io/m':'3'"), "3");
  EXPECT_EQ(consumed("", "'e.io/m':'3'"), "none");
  EXPECT_EQ(consumed("", "'m':'11'"), "none");
  EXPECT_EQ(consumed("", "'m':'-1'"), "0");
  EXPECT_EQ(consumed("'validValues':['2','4']", "'m':'3'"), "4");
  EXPECT_EQ(consumed("'validValues':['2','4']", "'m':'5'"), "none");
  const std::string range = "'validRange':{'min':'2','step':'3','max':'8'}";
  EXPECT_EQ(consumed(range, "'m':'1'"), "2");
  EXPECT_EQ(consumed(range, "'m':'5'"), "5");
  EXPECT_EQ(consumed(range, "'m':'5001m'"), "8");
  EXPECT_EQ(consumed(range, "'m':'9'"), "none");
  EXPECT_EQ(consumed(range, "'m':'1e30'"), "none");
  EXPECT_EQ(consumed("'validRange':{'min':'100m','step':'200m'}", "'m':'350m'"), "500m");
  EXPECT_EQ(consumed("'validRange':{'min':'1','step':'0'}", "'m':'3'"), "3");
  EXPECT_EQ(ambiguous_capacity(written("{'m':'1','d.io/m':'1'}"), "d.io"), "m");
}

} // namespace
} // namespace troupe::policies::dra
