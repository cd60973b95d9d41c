#include "policies/apiserver/registry/common/network_limits.hpp"
#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {
namespace {

TEST(network_limits, ports_times_addresses_is_limited_unless_an_update_does_not_raise_it) {
  auto errors = [](std::string_view list, std::size_t count, std::size_t count_before) {
    auto with = [list](std::size_t addresses) {
      json::object body;
      api::ensure_object(body, {"spec"})["ports"] = json::array(100, json::value());
      api::ensure_object(body, {"spec"})[list] = json::array(addresses, json::value());
      return body;
    };
    const auto old = with(count_before);
    api::field_errors found;
    report out(found, count_before == 0 ? nullptr : &old);
    check_service_size(out, with(count));
    return found.size();
  };
  for (auto* list : {"externalIPs", "loadBalancerSourceRanges"}) {
    EXPECT_EQ(errors(list, 100, 0), 0u);
    EXPECT_EQ(errors(list, 101, 0), 1u);
    EXPECT_EQ(errors(list, 600, 600), 0u);
    EXPECT_EQ(errors(list, 601, 600), 1u);
  }
}

TEST(network_limits, peers_times_ports_is_limited) {
  auto times = [](std::size_t count, const char* item) {
    return json::serialize(json::array(count, json::parse(item)));
  };
  const auto selectors = times(101, R"({"podSelector":{}})"),
             blocks = times(101, R"({"ipBlock":{"cidr":"10.0.0.0/8"}})"),
             ports = times(100, R"({"port":80,"protocol":"TCP"})");
  run_rules("networking.k8s.io/v1", "NetworkPolicy",
            R"({"metadata":{"name":"p","namespace":"n"},"spec":{"podSelector":{},"ingress":[{}]}})",
            {{"address blocks share a rule",
              {{"spec.ingress[0].from", blocks.c_str()}, {"spec.ingress[0].ports", ports.c_str()}},
              {}},
             {"selectors do not",
              {{"spec.ingress[0].from", selectors.c_str()}, {"spec.ingress[0].ports", ports.c_str()}},
              {"spec: Forbidden: the number of peers times ports in all rules is 10100, and the limit is 10000; split "
               "the object into smaller ones"}}});
}

} // namespace
} // namespace troupe::policies::validation
