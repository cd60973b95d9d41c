#include "policies/cloud_controller/protocol.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cloud {
namespace {

TEST(provider_url_test, has_host_port_and_path) {
  auto url = parse_provider_url("https://provider.example/troupe/");
  EXPECT_EQ(std::tuple(url->tls, url->host, url->port, url->path),
            std::tuple(true, "provider.example", 443, "/troupe"));
  EXPECT_EQ(parse_provider_url("http://127.0.0.1:8443")->port, 8443);
}

TEST(provider_url_test, says_what_is_wrong) {
  EXPECT_EQ(parse_provider_url("http://192.0.2.1").error().message(),
            "http://192.0.2.1 is not on this host, so it needs https://");
  for (auto* wrong : {"aws", "https://", "https://a:0", "https://a:65536", "https://a:", "https://u@a", "https://a/b c",
                      "https://a/\r\n", "http://127.0.0.1.example"})
    EXPECT_FALSE(parse_provider_url(wrong)) << wrong;
}

} // namespace
} // namespace troupe::policies::cloud
