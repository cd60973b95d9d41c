#include "annotated.hpp"

namespace troupe::policies::ingress {
namespace {

TEST(nginx_settings, an_unknown_annotation_is_reported) {
  const auto read = settings_for({{"configuration-snippet", "gzip on;"}, {"proxy-buffering", "off"}});
  ASSERT_EQ(read.problems.size(), 1u);
  EXPECT_EQ(read.problems[0].first, "UnsupportedAnnotation");
  EXPECT_FALSE(read.disabled);
}

TEST(nginx_settings, protocols_and_timeouts_reach_the_backend) {
  const auto read = settings_for({{"backend-protocol", "grpcs"}, {"proxy-read-timeout", "600"}});
  EXPECT_TRUE(read.backend.http2 && read.options.tls);
  EXPECT_EQ(read.backend.treats.timeout_ms, 600'000);
}

TEST(nginx_settings, a_wildcard_origin_stands_only_for_subdomains) {
  const auto read =
      settings_for({{"enable-cors", "true"}, {"cors-allow-origin", "https://*.a.example, https://*b.example, *://c"}});
  EXPECT_EQ(read.backend.treats.cors.value_or(http_routes::cross_origin{}).origins,
            std::vector<std::string>{"https://*.a.example"});
}

TEST(nginx_settings, a_restriction_that_cannot_be_enforced_disables_the_ingress) {
  for (const auto& annotations :
       std::vector<annotation_list>{{{"whitelist-source-range", "10.0.0.0/8, office"}},
                                    {{"denylist-source-range", "10.0.0.0/33"}},
                                    {{"auth-type", "digest"}, {"auth-secret", "users"}},
                                    {{"auth-type", "basic"}, {"auth-secret", "missing"}},
                                    {{"auth-secret", "users"}},
                                    {{"auth-url", "ftp://a"}},
                                    {{"auth-url", "http://a/\r\nb"}},
                                    {{"auth-url", "http://$http_x/"}},
                                    {{"auth-tls-secret", "b/ca"}},
                                    {{"auth-tls-verify-client", "on"}},
                                    {{"auth-tls-secret", "a/ca"}, {"auth-tls-match-cn", "CN=a"}},
                                    {{"backend-protocol", "HTTPS"}, {"proxy-ssl-verify", "on"}},
                                    {{"server-snippet", "deny all;"}}})
    EXPECT_TRUE(settings_for(annotations).disabled) << annotations.begin()->second;
}

TEST(nginx_settings, costly_password_hashes_are_left_out) {
  const auto read = settings_for({{"auth-type", "basic"}, {"auth-secret", "a/users"}});
  EXPECT_EQ(read.options.basic, (http_routes::basic_auth{"", {{"al", "$6$s$h"}}, {{"jo", "$apr1$s$h"}}}));
  EXPECT_EQ(read.problems.size(), 1u);
  EXPECT_FALSE(read.disabled);
}

TEST(nginx_settings, nodes_get_only_the_keys_they_need_and_earlier_releases_get_no_backend) {
  auto copy = annotated("a/i", {{"auth-type", "basic"}, {"auth-secret", "users"}, {"auth-tls-secret", "ca"}})->body();
  EXPECT_EQ(api::json::serialize(copy).find("private"), std::string::npos);
  copy.erase("nginx");
  EXPECT_EQ(api::json::serialize(copy).find("web"), std::string::npos);
}

} // namespace
} // namespace troupe::policies::ingress
