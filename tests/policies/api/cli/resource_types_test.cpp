#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/resource_types.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

TEST(KubectlResourceTypes, AreFoundByAnyOfTheirNames) {
  resource_types read;
  read_discovery(parse_json(R"({"groupVersion":"v1","resources":[{"name":"pods/log","kind":"Pod"},
    {"name":"pods","kind":"Pod","namespaced":true,"shortNames":["po"]}]})"),
                 read);
  read_discovery(parse_json(R"({"items":[{"metadata":{"name":"example.com"},"versions":[
    {"version":"v2","resources":[{"resource":"pods","responseKind":{"kind":"Pod"},"scope":"Cluster"}]},
    {"version":"v1","resources":[{"resource":"pods","responseKind":{"kind":"Pod"},"scope":"Cluster"}]}]}]})"),
                 read);
  const auto types = read_types(types_text(read));
  const auto path = [&](const char* word) {
    return find_resource(types, word) != nullptr ? find_resource(types, word)->path("n", "x") : "";
  };
  EXPECT_EQ(path("po"), "/api/v1/namespaces/n/pods/x");
  EXPECT_EQ(path("Pod.example"), "/apis/example.com/v2/pods/x");
  EXPECT_EQ(path("pods.v1.example.com"), "/apis/example.com/v1/pods/x");
  EXPECT_EQ(path("pods.other"), "");
  EXPECT_EQ(preferred_versions(types).size(), 2U);
  EXPECT_TRUE(read_types(types_text(read) + "cut\toff").empty());
}

} // namespace
} // namespace troupe::policies::kubectl
