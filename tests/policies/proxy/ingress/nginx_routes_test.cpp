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

TEST(nginx_routes, a_server_snippet_covers_its_host_within_one_namespace) {
  const auto with_snippet = annotated("a/2", {{"server-snippet", "location ~ /private { deny all; }"}}, "/b");
  EXPECT_TRUE(api::find(with_snippet->body(), {"nginx", "unenforcedAnnotation"})) << "release 0.3 must fail closed";
  const auto table = routes_of({annotated("a/1", {}, "/a"), with_snippet, annotated("b/1", {}, "/c"),
                                annotated("a/3", {}, "/.well-known/acme-challenge/x")});
  for (const auto& [route, name] : table.routes) {
    const auto& backend = table.backends.at(name);
    EXPECT_EQ(backend.treats.refusal, 0) << route.path;
    EXPECT_EQ(backend.options ? backend.options->path_rules.size() : 0,
              route.path == "/a" || route.path == "/b" ? 1U : 0U)
        << route.path;
  }
}

TEST(nginx_routes, every_server_snippet_of_a_host_applies_and_an_unenforced_one_closes_it) {
  const auto table = routes_of({annotated("a/1", {{"server-snippet", "location /x { return 301 /y; }"}}, "/a"),
                                annotated("a/2", {{"server-snippet", "location /z { deny all; }"}}, "/b"),
                                annotated("a/3", {{"server-snippet", "allow 10.0.0.0/8; deny all;"}}, "/c")});
  const auto& backend = table.backends.at(table.routes.at({"a.example", "/a", path_match::segments}));
  std::string rules;
  for (const auto& rule : backend.options.value_or(http_routes::route_options{}).path_rules)
    rules += rule.pattern + " " + std::to_string(rule.status) + ";";
  EXPECT_EQ(rules, "^/z 403;^ 503;^/x 301;");
}

TEST(nginx_routes, a_challenge_is_not_rewritten) {
  const auto table = routes_of({annotated("a/1", {{"rewrite-target", "/$2"}}, "/.well-known/acme-challenge/x")});
  ASSERT_EQ(table.backends.size(), 1U);
  EXPECT_FALSE(table.backends.begin()->second.options.value_or(http_routes::route_options{}).rewrite);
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

api::object_ptr with_rules(const api::object_ptr& served, const std::string& rules, const std::string& tls = "[]") {
  auto body = served->body();
  body["spec"] = api::json::parse(R"({"rules": )" + rules + R"(, "tls": )" + tls + "}");
  return api::object::make(std::move(body));
}

TEST(nginx_routes, a_wildcard_certificate_redirects_only_the_hosts_of_its_ingress) {
  auto redirects = [](const std::string& host) {
    const auto table =
        routes_of({annotated("a/1", {}), with_rules(annotated("b/1", {}), R"([{"host": ")" + host + "\"}]",
                                                    R"([{"hosts": ["*.example"]}])")});
    return table.backends.at(table.routes.begin()->second).options.value_or(http_routes::route_options{}).https_only;
  };
  EXPECT_TRUE(redirects("a.example"));
  EXPECT_FALSE(redirects("b.example"));
}

TEST(nginx_routes, a_rule_without_paths_redirects_its_host) {
  for (const auto& [name, status] : {std::pair("permanent-redirect", 301), std::pair("rewrite-target", 302)}) {
    const auto table = routes_of({with_rules(annotated("a/1", {{name, "https://new"}}), R"([{"host": "old"}])")});
    const auto& backend = table.backends.at(table.routes.at({"old", "", path_match::text}));
    EXPECT_EQ(backend.options.value_or(http_routes::route_options{}).redirect_status, status);
  }
}

TEST(nginx_routes, an_alias_gets_the_routes_of_its_namespace_and_takes_no_declared_host) {
  const auto table =
      routes_of({annotated("a/1", {{"server-alias", "B.example, taken"}}), annotated("a/2", {}, "/a"),
                 annotated("b/1", {}, "/b"), with_rules(annotated("b/2", {}), R"([{"host": "taken"}])")});
  EXPECT_EQ(table.routes.at({"b.example", "/a"}), table.routes.at({"a.example", "/a"}));
  EXPECT_EQ(table.routes.size(), 3u + 2u);
}

TEST(nginx_routes, large_annotations_on_many_paths_disable_the_ingress) {
  std::string paths = R"({"path": "/a"})";
  for (int i = 0; i < 9; ++i)
    paths += R"(, {"path": "/)" + std::to_string(i) + R"(", "backend": {"service": {"name": "web"}}})";
  const auto large = annotated("a/1", {{"use-regex", "true"}, {"cors-allow-origin", std::string(60'000, 'a')}});
  EXPECT_TRUE(routes_of({large}).routes.contains({"a.example", "/", path_match::regex}));
  const auto table = routes_of({with_rules(large, R"([{"http": {"paths": [)" + paths + "]}}]")});
  EXPECT_EQ(table.backends.at(table.routes.at({"", "/1", path_match::text})).treats.refusal, 503);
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
