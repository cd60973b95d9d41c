#include "policies/controller_manager/endpoints/service_backends.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

api::object_ptr pod() {
  return object("{'metadata':{'name':'p','namespace':'n','uid':'u','labels':{'a':'b'}},'spec':{'containers':[{'ports':["
                "{'name':'web','containerPort':8080},{'name':'dns','containerPort':53,'protocol':'UDP'}]}]},"
                "'status':{'podIP':'10.0.0.1','conditions':[{'type':'Ready','status':'True'}]}}");
}

TEST(service_backends, ports_are_found_at_the_pod) {
  struct { std::string port; std::int64_t number; } cases[] = {
    {"{'port':80}", 80},
    {"{'port':80,'targetPort':0}", 80},
    {"{'port':80,'targetPort':81}", 81},
    {"{'port':80,'targetPort':'web','protocol':'TCP'}", 8080},
    {"{'port':80,'targetPort':'dns','protocol':'UDP'}", 53},
    {"{'port':80,'targetPort':'dns','protocol':'TCP'}", 0},
    {"{'port':80,'targetPort':'nope'}", 0},
  };
  api::object_table pods;
  pods.put(pod());
  for (auto& c : cases) {
    auto service = object("{'metadata':{'namespace':'n'},'spec':{'selector':{'a':'b'},'ports':[" + c.port + "]}}");
    auto ports = service_backends(*service, pods, terminating::excluded).at(0).ports;
    EXPECT_EQ(ports->empty() ? 0 : ports->front().port, c.number) << c.port;
  }
}

TEST(service_backends, ports_times_pods_with_different_numbers_is_limited) {
  api::object_table pods;
  for (int i = 1; i <= 30; ++i) {
    auto body = editable(*pod());
    api::set_at(body, {"metadata", "name"}, json::value("p" + std::to_string(i)));
    body["spec"].at("containers").at(0).at("ports").at(0).at("containerPort") = i;
    pods.put(api::object::make(std::move(body)));
  }
  const auto omitted_with = [&](const std::string& port) {
    auto body = document("{'metadata':{'namespace':'n'},'spec':{'selector':{'a':'b'}}}");
    api::set_at(body, {"spec", "ports"}, json::array(5'000, json::value(document(port))));
    std::size_t omitted = 0;
    const auto backends = service_backends(*api::object::make(body), pods, terminating::excluded, &omitted);
    EXPECT_EQ(backends.size() + omitted, 30u);
    return omitted;
  };
  EXPECT_EQ(omitted_with("{'port':53,'targetPort':'dns','protocol':'UDP'}"), 0u);
  EXPECT_EQ(omitted_with("{'port':80,'targetPort':'web'}"), 10u);
}

TEST(service_backends, pods_that_leave_are_in_only_when_asked_for) {
  auto service = object("{'metadata':{'namespace':'n'},'spec':{'selector':{'a':'b'}}}");
  auto publishing =
      object("{'metadata':{'namespace':'n'},'spec':{'selector':{'a':'b'},'publishNotReadyAddresses':true}}");
  api::object_table pods;
  auto leaving = editable(*pod());
  leaving["metadata"].as_object()["deletionTimestamp"] = "x";
  pods.put(api::object::make(leaving));
  EXPECT_TRUE(service_backends(*service, pods, terminating::excluded).empty());
  auto included = service_backends(*service, pods, terminating::included);
  ASSERT_EQ(included.size(), 1u);
  EXPECT_FALSE(included[0].ready);
  EXPECT_TRUE(included[0].serving);
  EXPECT_TRUE(included[0].terminating);
  EXPECT_TRUE(service_backends(*publishing, pods, terminating::excluded).at(0).ready);
}

TEST(service_backends, services_without_selector_have_none) {
  EXPECT_FALSE(has_backends(*object("{'spec':{}}")));
  EXPECT_FALSE(has_backends(*object("{'spec':{'selector':{}}}")));
  EXPECT_FALSE(has_backends(*object("{'spec':{'type':'ExternalName','selector':{'a':'b'}}}")));
  EXPECT_TRUE(has_backends(*object("{'spec':{'selector':{'a':'b'}}}")));
}

} // namespace

} // namespace troupe::policies::controllers
