#include "net/curl/url.hpp"
#include <gtest/gtest.h>
#include <map>

namespace troupe::net::curl {
namespace {

std::string way(const std::string& url, std::map<std::string, std::string> environment) {
  auto found = proxy_for(http::parse_url(url).value(), [&](const char* name) { return environment[name]; });
  return found.empty() ? "directly" : found;
}

TEST(proxy_for, chooses_by_scheme_and_exceptions) {
  EXPECT_EQ(way("https://reg.test/", {}), "directly");
  EXPECT_EQ(way("https://reg.test/", {{"HTTPS_PROXY", "http://p:3128"}}), "http://p:3128");
  EXPECT_EQ(way("https://reg.test/", {{"https_proxy", "p:3128"}}), "http://p:3128");
  EXPECT_EQ(way("http://reg.test/", {{"HTTPS_PROXY", "http://p:3128"}}), "directly");
  EXPECT_EQ(way("http://reg.test/", {{"HTTP_PROXY", "http://a:b@p:3128"}}), "http://a:b@p:3128");
  EXPECT_EQ(way("https://127.0.0.1:5000/", {{"HTTPS_PROXY", "http://p:3128"}}), "directly");
  EXPECT_EQ(way("https://localhost/", {{"HTTPS_PROXY", "http://p:3128"}}), "directly");
  auto with = [&](const std::string& url, const std::string& spared) {
    return way(url, {{"HTTPS_PROXY", "p:1"}, {"NO_PROXY", spared}}) == "directly";
  };
  EXPECT_TRUE(with("https://reg.test/", "other, reg.test"));
  EXPECT_TRUE(with("https://a.reg.test/", "reg.test"));
  EXPECT_TRUE(with("https://a.reg.test/", ".reg.test"));
  EXPECT_FALSE(with("https://reg.test/", ".reg.test"));
  EXPECT_FALSE(with("https://areg.test/", "reg.test"));
  EXPECT_TRUE(with("https://reg.test:5000/", "reg.test:5000"));
  EXPECT_FALSE(with("https://reg.test/", "reg.test:5000"));
  EXPECT_TRUE(with("https://10.1.2.3/", "10.0.0.0/8"));
  EXPECT_FALSE(with("https://11.1.2.3/", "10.0.0.0/8"));
  EXPECT_TRUE(with("https://[fd00::1]/", "fd00::/16"));
  EXPECT_TRUE(with("https://[fd00::1]/", "fd00:0::1"));
  EXPECT_TRUE(with("https://[fd00::1]:5000/", "[fd00::1]:5000"));
  EXPECT_FALSE(with("https://[fd00::1]/", "[fd00::1]:5000"));
  EXPECT_TRUE(with("https://Reg.Test/", "REG.test"));
  EXPECT_TRUE(with("https://reg.test/", "*"));
  EXPECT_EQ(way("https://reg.test/", {{"HTTPS_PROXY", "socks5://p:1"}}), "socks5h://p:1");
}

} // namespace
} // namespace troupe::net::curl
