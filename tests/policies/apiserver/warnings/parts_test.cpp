#include "policies/apiserver/warnings/warnings.hpp"
#include "tests/policies/apiserver/warnings/said.hpp"

namespace troupe::policies::warnings {
namespace {

texts of_bytes(std::string_view amount) {
  texts out;
  constexpr field_path at("limits");
  json::object amounts{{"memory", amount}};
  about_bytes(out, at, &amounts, "memory");
  return out;
}

TEST(warning_parts, fractions_of_a_byte_are_named_in_canonical_form) {
  EXPECT_EQ(of_bytes("100m"), texts{"limits[memory]: fractional byte value \"100m\" is invalid, must be an integer"});
  EXPECT_EQ(of_bytes("0.5"), texts{"limits[memory]: fractional byte value \"500m\" is invalid, must be an integer"});
  for (auto whole : {"100M", "1.5Gi", "2000m", "1e3", "128974848", "64E", "0"})
    EXPECT_EQ(of_bytes(whole), texts{}) << whole;
}

TEST(warning_parts, values_of_node_labels_are_checked_where_nothing_else_does) {
  auto term =
      parsed(R"({"matchExpressions": [{"key": "beta.kubernetes.io/os", "operator": "In", "values": ["a b"]}]})");
  constexpr field_path at("term");
  texts taken, checked;
  about_node_term(taken, at, term, term_values::taken);
  about_node_term(checked, at, term, term_values::checked);
  EXPECT_EQ(taken, texts{"term.matchExpressions[0].key: beta.kubernetes.io/os is deprecated since v1.14; use "
                         "\"kubernetes.io/os\" instead"});
  ASSERT_EQ(checked.size(), 2u);
  EXPECT_TRUE(checked[1].starts_with("term.matchExpressions[0].values[0]: a b is invalid, a valid label must be"))
      << checked[1];
}

TEST(warning_parts, names_that_pods_inherit_should_be_labels) {
  texts out;
  about_name(out, parsed(R"({"metadata": {"name": "web.v2"}})"), "Pod names and hostnames");
  EXPECT_EQ(out, texts{"metadata.name: this is used in Pod names and hostnames, which can result in surprising "
                       "behavior; a DNS label is recommended: [must not contain dots]"});
}

} // namespace
} // namespace troupe::policies::warnings
