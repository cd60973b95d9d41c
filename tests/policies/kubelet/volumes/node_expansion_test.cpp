#include "policies/kubelet/volumes/node_expansion.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::node {
namespace {

/// A PVC whose volume has been expanded to 9Gi.
api::object_ptr claim(std::string_view request, std::string_view resize_status) {
  api::json::object body{{"metadata", {{"name", "c"}}}};
  api::set_at(body, {"spec", "resources", "requests", "storage"}, api::json::string(request));
  api::set_at(body, {"status", "allocatedResources", "storage"}, "9Gi");
  if (!resize_status.empty())
    api::set_at(body, {"status", "allocatedResourceStatuses", "storage"}, api::json::string(resize_status));
  return api::object::make(std::move(body));
}

std::string resize_status(const api::json::object& body) {
  return std::string(api::string_at(body, {"status", "allocatedResourceStatuses", "storage"}));
}

api::json::object fail(const api::object_ptr& before, error_code code) {
  return expansion_failed(*before, error(code, "the driver's text"), api::time_point());
}

TEST(node_expansion, a_started_expansion_is_in_progress) {
  EXPECT_EQ(resize_status(expansion_started(*claim("9Gi", "NodeResizePending"))), "NodeResizeInProgress");
}

TEST(node_expansion, the_error_code_decides_whether_the_node_retries) {
  const auto running = claim("9Gi", "NodeResizeInProgress");
  EXPECT_EQ(fail(running, error_code::unavailable), running->body());
  EXPECT_EQ(resize_status(fail(running, error_code::invalid_argument)), "NodeResizeInfeasible");
  const auto denied = fail(running, error_code::unknown);
  EXPECT_EQ(resize_status(denied), "NodeResizeInProgress");
  const auto& condition = denied.at("status").at("conditions").at(0);
  EXPECT_EQ(api::string_at(condition, {"type"}), "NodeResizeError");
  EXPECT_EQ(api::string_at(condition, {"message"}), "failed to expand pvc with the driver's text");
}

TEST(node_expansion, the_node_gives_up_on_a_failing_size_that_is_no_longer_requested) {
  EXPECT_EQ(resize_status(fail(claim("5Gi", "NodeResizeInProgress"), error_code::unknown)), "NodeResizeInfeasible");
}

TEST(node_expansion, an_older_resizer_gets_no_resize_status) {
  const auto pending = claim("9Gi", "");
  EXPECT_EQ(expansion_started(*pending), pending->body());
  EXPECT_EQ(fail(pending, error_code::invalid_argument), pending->body());
}

} // namespace
} // namespace troupe::policies::node
