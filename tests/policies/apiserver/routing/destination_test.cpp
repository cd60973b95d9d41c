#include "policies/apiserver/routing/destination.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::routing {

TEST(destination, a_service_leads_to_its_ready_ends_or_says_why_not) {
  const destination to{.ns = "d", .service = "s"};
  api::object_table services, slices;
  auto reason = [&] { return ends_of(to, services, slices).error().reason; };
  EXPECT_EQ(reason(), "ServiceNotFound");
  services.put(api::object::parse(R"({"metadata":{"name":"s","namespace":"d"},"spec":{"ports":[{"port":80}]}})"));
  EXPECT_EQ(reason(), "ServicePortError");
  services.put(
      api::object::parse(R"({"metadata":{"name":"s","namespace":"d"},"spec":{"ports":[{"name":"tls","port":443}]}})"));
  EXPECT_EQ(reason(), "EndpointsNotFound");
  auto slice = [&](const std::string& endpoints) {
    slices.put(
        api::object::parse(R"({"metadata":{"name":"x","namespace":"d","labels":{"kubernetes.io/service-name":"s"}},
      "ports":[{"name":"other","port":1},{"name":"tls","port":8443}],"endpoints":[{"addresses":["10.0.0.1"],"conditions":{"ready":false}})" +
                           endpoints + "]}"));
  };
  slice("");
  EXPECT_EQ(reason(), "MissingEndpoints");
  slice(R"(,{"addresses":["10.0.0.2"],"nodeName":"n","targetRef":{"kind":"Pod","name":"p"}})");
  const auto ends = ends_of(to, services, slices).value();
  ASSERT_EQ(ends.size(), 1U);
  EXPECT_EQ(ends[0].host + ":" + std::to_string(ends[0].port) + " " + ends[0].pod + " " + ends[0].node,
            "10.0.0.2:8443 p n");
}

} // namespace troupe::policies::routing
