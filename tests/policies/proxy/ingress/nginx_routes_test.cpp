#include "annotated.hpp"

namespace troupe::policies::ingress {
namespace {

using http_routes::path_match;

http_routes::routing_table routes_of(std::initializer_list<api::object_ptr> ingresses) {
  return translate(table_of(ingresses), {}, {}, undecoded).table;
}

/// Returns the CA that a path requires, or "503".
std::string client_ca(const http_routes::routing_table& table, const std::string& path) {
  const auto& backend = table.backends.at(table.routes.at({"a.example", path, path_match::segments}));
  if (backend.treats.refusal != 0) return "503";
  return backend.options && backend.options->client ? backend.options->client->ca_pem : "";
}

TEST(nginx_routes, regular_expressions_spread_over_a_host_within_one_namespace) {
  const auto table = routes_of({annotated("a/1", {{"rewrite-target", "/$1"}}, "/a/(.*)"), annotated("a/2", {}, "/b"),
                                annotated("b/1", {}, "/c")});
  EXPECT_TRUE(table.routes.contains({"a.example", "/a/(.*)", path_match::regex}));
  EXPECT_TRUE(table.routes.contains({"a.example", "/b", path_match::regex}));
  EXPECT_TRUE(table.routes.contains({"a.example", "/c", path_match::segments}));
}

TEST(nginx_routes, client_certificates_cover_a_host_but_not_an_older_namespace) {
  const annotation_list with_ca{{"auth-tls-secret", "ca"}};
  auto table = routes_of({annotated("a/1", with_ca, "/a"), annotated("b/1", {}, "/b"), annotated("b/2", with_ca, "/c"),
                          annotated("c/1", {}, "/d"), annotated("c/2", {}, "/.well-known/acme-challenge/x")});
  EXPECT_EQ(client_ca(table, "/a"), "A");
  EXPECT_EQ(client_ca(table, "/b"), "503");
  EXPECT_EQ(client_ca(table, "/c"), "503");
  EXPECT_EQ(client_ca(table, "/d"), "A");
  EXPECT_EQ(client_ca(table, "/.well-known/acme-challenge/x"), "");
  table = routes_of({annotated("a/1", {}, "/a"), annotated("b/1", with_ca, "/b")});
  EXPECT_EQ(client_ca(table, "/a"), "");
  EXPECT_EQ(client_ca(table, "/b"), "B");
}

TEST(nginx_routes, a_canary_keeps_the_restrictions_of_the_main_ingress_in_its_namespace) {
  const annotation_list canary{{"canary", "true"}, {"canary-weight", "10"}};
  const auto table = routes_of({annotated("0/other", canary), annotated("a/canary", canary),
                                annotated("a/main", {{"allowlist-source-range", "10.0.0.1"}})});
  std::vector<std::string> owners;
  for (const auto& [name, backend] : table.backends)
    if (backend.options && backend.options->canary) {
      owners.push_back(backend.options->owner);
      EXPECT_EQ(backend.options->canary->replaces, table.routes.begin()->second);
      EXPECT_EQ(backend.options->allowed, std::vector<std::string>{"10.0.0.1"});
    }
  EXPECT_EQ(owners, std::vector<std::string>{"a/canary"});
}

} // namespace
} // namespace troupe::policies::ingress
