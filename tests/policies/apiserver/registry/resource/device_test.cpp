#include "policies/apiserver/registry/resource/device.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::validation {

namespace {

/// The messages of one rule about one value.
std::vector<std::string> told(void (*rule)(report&, const field_path&, std::string_view), std::string_view value) {
  api::field_errors errors;
  report out(errors);
  rule(out, field_path("at"), value);
  std::vector<std::string> messages;
  for (auto& e : errors)
    messages.push_back(e.message());
  return messages;
}

} // namespace

TEST(device, names_of_drivers_and_pools) {
  EXPECT_TRUE(told(check_driver_name, "GPU.example.com").empty());
  EXPECT_EQ(told(check_driver_name, ""), std::vector<std::string>{"Required value"});
  EXPECT_EQ(told(check_driver_name, std::string(64, 'a')),
            std::vector<std::string>{"Too long: may not be more than 63 bytes"});
  EXPECT_EQ(told(check_driver_name, "a_b").size(), 1U);
  EXPECT_TRUE(told(check_pool_name, "rack-1/node-2").empty());
  EXPECT_EQ(told(check_pool_name, "rack//").size(), 2U);
  EXPECT_EQ(told(check_device_label, "a.b").size(), 1U);
}

TEST(device, names_of_attributes) {
  EXPECT_TRUE(told(check_attribute_name, "model").empty());
  EXPECT_TRUE(told(check_attribute_name, "example.com/_model2").empty());
  EXPECT_EQ(told(check_attribute_name, "2nd").size(), 1U);
  EXPECT_EQ(told(check_attribute_name, "/model"),
            std::vector<std::string>{"Invalid value: \"\": the domain must not be empty"});
  EXPECT_EQ(told(check_attribute_name, "example.com/"),
            std::vector<std::string>{"Invalid value: \"\": the name must not be empty"});
}

TEST(device, conditions_of_binding_go_together) {
  auto count = [](std::string_view device) {
    api::field_errors errors;
    report out(errors);
    check_binding_conditions(out, field_path(), json::parse(device).as_object());
    return errors.size();
  };
  EXPECT_EQ(count(R"({"bindingConditions":["a"],"bindingFailureConditions":["b"]})"), 0U);
  EXPECT_EQ(count(R"({"bindingConditions":["a"]})"), 1U);
  EXPECT_EQ(count(R"({"bindingConditions":["a"],"bindingFailureConditions":["a","a"]})"), 3U);
}

} // namespace troupe::policies::validation
