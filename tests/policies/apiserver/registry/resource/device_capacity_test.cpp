#include "policies/apiserver/registry/resource/device.hpp"
#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

namespace {

void expect_told(std::string_view policy, std::vector<std::string> messages, bool shared = true) {
  api::field_errors errors;
  report out(errors);
  json::object capacity{{"value", "10Gi"}, {"requestPolicy", json::parse(policy)}};
  check_device_capacity(out, field_path("c"), capacity, shared);
  expect_errors(errors, std::move(messages));
}

} // namespace

TEST(device_capacity, values_to_choose_from) {
  expect_told(R"({"default":"1Gi","validValues":["1Gi","2Gi"]})", {});
  expect_told(R"({"default":"1Gi","validValues":["1Gi"]})",
              {"c.requestPolicy: Forbidden: allowMultipleAllocations must be true"}, false);
  expect_told(R"({"validValues":["1Gi"]})",
              {"c.requestPolicy.default: Required value: required when validValues is defined"});
  expect_told(R"({"default":"3Gi","validValues":["2Gi","1Gi","11Gi"]})",
              {"c.requestPolicy.validValues[1]: Invalid value: \"1Gi\": values must be sorted in ascending order",
               "c.requestPolicy.validValues[2]: Invalid value: \"11Gi\": option is larger than capacity value: 10Gi",
               "c.requestPolicy.validValues: Invalid value: \"3Gi\": default value is not valid according to the "
               "requestPolicy"});
}

TEST(device_capacity, ranges) {
  expect_told(R"({"default":"2Gi","validRange":{"min":"1Gi","max":"4Gi","step":"1Gi"}})", {});
  expect_told(R"({"default":"2Gi","validRange":{}})",
              {"c.requestPolicy.validRange.min: Required value: required when validRange is defined"});
  expect_told(R"({"default":"5Gi","validRange":{"min":"1Gi","max":"4Gi"}})",
              {"c.requestPolicy.validRange.max: Invalid value: \"5Gi\": default is more than max: 4Gi"});
  expect_told(R"({"default":"2Gi","validRange":{"min":"1Gi","step":"2Gi"}})",
              {"c.requestPolicy.validRange.step: Invalid value: \"2Gi\": value is not a multiple of a given step (2Gi) "
               "from (1Gi)"});
}

} // namespace troupe::policies::validation
