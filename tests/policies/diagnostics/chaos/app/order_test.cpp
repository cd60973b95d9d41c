#include "policies/diagnostics/chaos/app/order.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::chaos::app {
namespace {

TEST(app_order, survives_its_document) {
  const order sent{.type = fault_type::loss,
                   .id = "x",
                   .target = std::string(32, 'a'),
                   .for_ms = 5,
                   .amount = 20,
                   .addresses = {"10.0.0.1", "fd00::1"}};
  const auto received = read_order(document_of(sent));
  ASSERT_TRUE(received) << received.error();
  EXPECT_EQ(document_of(*received), document_of(sent));
  EXPECT_EQ(describe(received->type, received->amount), "loss 20%");
}

TEST(app_order, rejects_what_a_node_must_not_do) {
  const auto error_with = [](std::string_view field, const api::json::value& value) {
    auto document =
        document_of(order{.type = fault_type::loss, .target = std::string(32, 'a'), .for_ms = 5, .amount = 1});
    document[field] = value;
    const auto result = read_order(document);
    return result ? "" : result.error().message();
  };
  EXPECT_EQ(error_with("fault", "command"), "a node cannot inject \"command\"");
  EXPECT_EQ(error_with("forMs", -1), "a fault must last from 1 to 600000 ms");
  EXPECT_EQ(error_with("amount", 101), "loss needs an amount from 1 to 100");
  EXPECT_EQ(error_with("target", "a"), "the target is not a pod's UID");
  EXPECT_EQ(error_with("addresses", api::json::array{"1.2.3.4 }"}), "\"1.2.3.4 }\" is not an IP address");
}

} // namespace
} // namespace troupe::policies::chaos::app
