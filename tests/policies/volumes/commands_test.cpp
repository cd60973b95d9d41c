#include "policies/volumes/commands.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(volume_commands_test, a_move_has_a_bounded_timeout) {
  move_request request;
  decode({}, request);
  EXPECT_EQ(request.timeout.count(), 300);
  decode(api::parse_or_empty(R"({"timeoutSeconds":-1,"disableEviction":true})"), request);
  EXPECT_EQ(request.timeout.count(), 1);
  EXPECT_FALSE(request.evicts);
}

TEST(volume_commands_test, results_keep_their_format) {
  const directory_size unknown{.state = directory_size::status::unknown, .error = "e"};
  const command_report report{
      .items = {volume_item{.claim = {"n", "c"}, .volume = "v", .node = "a", .capacity = 5, .size = unknown},
                restored_item{{"n", "c"}, "a"}},
      .warnings = {"w"},
      .lineage = "initial"};
  EXPECT_EQ(api::json::serialize(encode_result(report)),
            R"({"items":[{"namespace":"n","name":"c","volume":"v","node":"a","capacityBytes":5,"scheduled":false,)"
            R"("status":"Unknown","message":"e"},{"namespace":"n","reused":true,"name":"c","node":"a"}],)"
            R"("errors":[],"warnings":["w"],"lineage":"initial"})");
  const std::vector<directory_item> directories{{"v", "a", api::object_key{"n", "c"}, unknown}};
  EXPECT_EQ(api::json::serialize(encode_result(directories)),
            R"({"items":[{"volume":"v","node":"a","missing":false,"claim":"n/c","error":"e"}]})");
}

} // namespace
} // namespace troupe::policies::cluster
