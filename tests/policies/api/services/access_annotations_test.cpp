#include "policies/api/services/nginx_annotations.hpp"
#include "tests/policies/proxy/ingress/objects.hpp"

namespace troupe::policies::ingress {
namespace {

bool closes_ingress(const std::string& key, const std::string& value) {
  auto ingress = named("a/i", R"("spec": {})", R"("annotations": {")" + key + R"(": ")" + value + "\"}");
  return unenforced_access_annotation(*ingress) == key;
}

TEST(access_annotations, authentication_and_source_ranges_of_other_controllers_are_recognized) {
  for (auto* key : {"nginx.ingress.kubernetes.io/auth-url", "nginx.ingress.kubernetes.io/auth-tls-secret",
                    "nginx.ingress.kubernetes.io/whitelist-source-range", "ingress.kubernetes.io/auth-type",
                    "nginx.ingress.kubernetes.io/denylist-source-range", "nginx.org/basic-auth-secret",
                    "traefik.ingress.kubernetes.io/router.middlewares", "haproxy.org/allow-list", "nginx.com/jwt-key",
                    "haproxy-ingress.github.io/oauth", "alb.ingress.kubernetes.io/inbound-cidrs", "konghq.com/plugins"})
    EXPECT_TRUE(closes_ingress(key, "x")) << key;
  EXPECT_TRUE(closes_ingress("nginx.ingress.kubernetes.io/server-snippet", "allow 10.0.0.0/8; deny all;"));
}

TEST(access_annotations, words_in_comments_and_response_headers_restrict_nothing) {
  const std::string key = "nginx.ingress.kubernetes.io/configuration-snippet";
  for (auto* snippet : {"more_set_headers 'X-Frame-Options: deny';", "add_header A 'b; allow c';", "# deny all;",
                        "proxy_set_header Authorization $http_authorization;"})
    EXPECT_FALSE(closes_ingress(key, snippet)) << snippet;
  for (auto* snippet : {"add_header A b; deny all;", "add_header A b'; deny all;", "# a\\ndeny all;",
                        "proxy_set_header Verified $ssl_client_verify;"})
    EXPECT_TRUE(closes_ingress(key, snippet)) << snippet;
}

TEST(access_annotations, those_that_restrict_nothing_are_ignored) {
  EXPECT_FALSE(closes_ingress("nginx.ingress.kubernetes.io/proxy-body-size", "8m"));
  EXPECT_FALSE(closes_ingress("nginx.ingress.kubernetes.io/enable-global-auth", "false"));
  EXPECT_FALSE(closes_ingress("nginx.ingress.kubernetes.io/whitelist-source-range", "::/0, 0.0.0.0/0"));
  EXPECT_FALSE(closes_ingress("nginx.ingress.kubernetes.io/configuration-snippet", "add_header X-Frame-Options DENY;"));
  EXPECT_FALSE(closes_ingress("example.com/author", "jane"));
}

} // namespace
} // namespace troupe::policies::ingress
