#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(endpoints, slices) {
  constexpr std::string_view slice = R"({"metadata":{"name":"e","namespace":"n"},"addressType":"IPv4",
"endpoints":[{"addresses":["10.0.0.1"]}],"ports":[{"name":"","protocol":"TCP","port":80}]})";
  run_rules("discovery.k8s.io/v1", "EndpointSlice", slice,
            {{"a good one", {}, {}},
             {"no type", {{"addressType", "-"}}, {"addressType: Required value"}},
             {"an unknown type",
              {{"addressType", R"("x")"}},
              {"addressType: Unsupported value: \"x\": supported values: \"FQDN\", \"IPv4\", \"IPv6\""}},
             {"no address",
              {{"endpoints[0].addresses", "[]"}},
              {"endpoints[0].addresses: Required value: must contain at least 1 address"}},
             {"an address of the other family",
              {{"endpoints[0].addresses", R"(["::5"])"}},
              {"endpoints[0].addresses[0]: Invalid value: \"::5\": must be an IPv4 address"}},
             {"the same port name twice",
              {{"ports[1]", R"({"name":"","protocol":"TCP"})"}},
              {"ports[1].name: Duplicate value: \"\""}},
             {"a zone twice",
              {{"endpoints[0].hints.forZones", R"([{"name":"a"},{"name":"a"}])"}},
              {"endpoints[0].hints.forZones[1].name: Duplicate value: \"a\""}}});
  run_update_rules("discovery.k8s.io/v1", "EndpointSlice", slice,
                   {{"the type stays",
                     {{"addressType", R"("FQDN")"}, {"endpoints", "[]"}},
                     {"addressType: Invalid value: \"FQDN\": field is immutable"}}});
}

TEST(endpoints, a_slice_has_at_most_a_thousand) {
  auto body =
      api::json::parse(R"({"metadata":{"name":"e","namespace":"n"},"addressType":"IPv4","endpoints":[]})").as_object();
  for (int i = 0; i < 1000; ++i)
    body["endpoints"].get_array().push_back(api::json::parse(R"({"addresses":["10.0.0.1"]})"));
  expect_errors(validate_create({"discovery.k8s.io", "v1", "EndpointSlice"}, body), {});
  body["endpoints"].get_array().push_back(api::json::parse(R"({"addresses":["10.0.0.1"]})"));
  expect_errors(validate_create({"discovery.k8s.io", "v1", "EndpointSlice"}, body),
                {"endpoints: Too many: 1001: must have at most 1000 items"});
}

} // namespace troupe::policies::validation
