#include "policies/apiserver/pod_security/evaluate.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::pod_security {
namespace {

using texts = std::vector<std::string>;

api::object_ptr named_pod(std::string_view name, std::string_view spec, std::string_view controller = "") {
  auto owners = controller.empty()
                    ? std::string()
                    : fmt::format(R"(,"ownerReferences":[{{"controller":true,"uid":"{}"}}])", controller);
  return api::object::make(
      json::parse(fmt::format(R"({{"metadata":{{"name":"{}"{}}},"spec":{}}})", name, owners, spec)).as_object());
}
constexpr auto harmless = "{}", on_host = R"({"hostPID":true})",
               with_path = R"({"volumes":[{"name":"v","hostPath":{}}]})";

TEST(existing_test, pods_are_summed_up_by_their_reasons) {
  EXPECT_EQ(warn_of_existing("n", {level::baseline}, {named_pod("a", harmless)}), texts{});
  EXPECT_EQ(warn_of_existing("n", {level::baseline, 30},
                             {named_pod("d", on_host), named_pod("c", on_host), named_pod("b", with_path),
                              named_pod("e", on_host), named_pod("x", harmless)}),
            (texts{"existing pods in namespace \"n\" violate the new PodSecurity enforce level \"baseline:v1.30\"",
                   "b: hostPath volumes", "c (and 2 other pods): host namespaces"}));
  EXPECT_EQ(warn_of_existing("n", {level::baseline}, {named_pod("a", on_host), named_pod("b", on_host)}).back(),
            "a (and 1 other pod): host namespaces");
}

TEST(existing_test, of_many_pods_one_of_each_controller_is_looked_at_first) {
  std::vector<api::object_ptr> pods;
  for (int i = 0; i < 3000; ++i)
    pods.push_back(named_pod(fmt::format("a{}", i), harmless, "x"));
  pods.push_back(named_pod("z", on_host, "y"));
  EXPECT_EQ(warn_of_existing("n", {level::baseline}, pods),
            (texts{"new PodSecurity enforce level only checked against the first 3000 of 3001 existing pods",
                   "existing pods in namespace \"n\" violate the new PodSecurity enforce level \"baseline:latest\"",
                   "z: host namespaces"}));
}

TEST(existing_test, only_what_may_refuse_more_is_looked_at) {
  auto labels = [](std::string_view what, std::string_view version = "latest") {
    return json::object{{"pod-security.kubernetes.io/enforce", what},
                        {"pod-security.kubernetes.io/enforce-version", version}};
  };
  EXPECT_EQ(newly_enforced({}, labels("baseline")), (standard{level::baseline}));
  EXPECT_EQ(newly_enforced(labels("baseline"), labels("restricted")), (standard{level::restricted}));
  EXPECT_EQ(newly_enforced(labels("restricted"), labels("baseline", "v1.20")), (standard{level::baseline, 20}));
  EXPECT_EQ(newly_enforced(labels("baseline"), labels("baseline")), std::nullopt);
  EXPECT_EQ(newly_enforced(labels("restricted"), labels("baseline")), std::nullopt);
  EXPECT_EQ(newly_enforced(labels("restricted"), {}), std::nullopt);
}

} // namespace
} // namespace troupe::policies::pod_security
