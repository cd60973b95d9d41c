#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(device_claim_status, allocations_stay) {
  constexpr std::string_view claim = R"({"metadata":{"name":"c","namespace":"n"},"spec":{"devices":{"requests":[
{"name":"gpu","exactly":{"deviceClassName":"gpus","allocationMode":"ExactCount","count":1}}]}}})";
  constexpr std::string_view allocation =
      R"({"devices":{"results":[{"request":"gpu","driver":"d.io","pool":"p","device":"x"}]}})";
  constexpr std::string_view user = R"({"resource":"pods","name":"p","uid":"1"})";
  run_update_rules(
      "resource.k8s.io/v1", "ResourceClaim", claim,
      {{"nothing allocated", {{"status.allocation", "{}"}}, {}},
       {"a device and its user", {{"status.allocation", allocation}, {"status.reservedFor[0]", user}}, {}},
       {"a user without a device",
        {{"status.reservedFor[0]", user}},
        {"status.reservedFor: Forbidden: may not be specified when `allocated` is not set"}},
       {"news of a device that is not allocated",
        {{"status.devices[0]", R"({"driver":"d.io","pool":"p","device":"y"})"}},
        {"status.devices[0]: Invalid value: \"d.io/p/y\": must be an allocated device in the claim"}},
       {"an unknown request",
        {{"status.allocation", R"({"devices":{"results":[{"request":"a","driver":"d.io","pool":"p","device":"x"}]}})"}},
        {"status.allocation.devices.results[0].request: Invalid value: \"a\": must be the name of a request..."}}},
      write::status);
  auto allocated = json::parse(claim).as_object();
  allocated["status"] = json::object{{"allocation", json::parse(allocation)}};
  run_update_rules("resource.k8s.io/v1", "ResourceClaim", json::serialize(allocated),
                   {{"given back", {{"status.allocation", "-"}}, {}},
                    {"another device",
                     {{"status.allocation.devices.results[0].device", R"("y")"}},
                     {"status.allocation: Invalid value: ..."}}},
                   write::status);
}

} // namespace troupe::policies::validation
