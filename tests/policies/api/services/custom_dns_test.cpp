#include "policies/api/services/custom_dns.hpp"
#include <gmock/gmock.h>
#include <random>

namespace troupe::policies::services {
namespace {

error_or<custom_dns> parsed_dns(const api::json::object& data) {
  return parse_custom_dns(data, "cluster.local", "10.96.0.10");
}

TEST(custom_dns, reads_a_hosts_file) {
  const auto dns = parsed_dns({{"hosts", "# lab\r\n10.0.0.5\tNAS.lan.  files # disk\r\n\nfd00::5 nas.lan\n"}}).value();
  EXPECT_EQ(dns.hosts.at("nas.lan").size(), 2U);
  EXPECT_EQ(to_text(dns.hosts.at("files").at(0)), "10.0.0.5");
  EXPECT_EQ(dns.host_names.at(0x0a000005), "nas.lan");
}

TEST(custom_dns, the_closest_name_or_wildcard_wins) {
  const auto dns = parsed_dns({{"hosts", "10.0.0.1 *.lan\n10.0.0.2 *.apps.lan nas.lan"}}).value();
  EXPECT_EQ(to_text(dns.addresses_of("apps.lan")->at(0)), "10.0.0.1");
  EXPECT_EQ(to_text(dns.addresses_of("a.b.apps.lan")->at(0)), "10.0.0.2");
  EXPECT_EQ(to_text(dns.addresses_of("nas.lan")->at(0)), "10.0.0.2");
  EXPECT_EQ(dns.addresses_of("lan"), nullptr);
}

TEST(custom_dns, forwards_to_the_longest_domain) {
  const auto* stubs = R"({"corp": ["10.0.0.2", "fd00::2"], "consul.corp": ["[fd00::3]:8600", "10.0.0.3:8600"]})";
  const auto dns = parsed_dns({{"stubDomains", stubs}}).value();
  EXPECT_EQ(dns.servers_for("web.Consul.corp")->second.port, 8600);
  EXPECT_EQ(dns.servers_for("corp")->second.addresses.size(), 2U);
  EXPECT_EQ(dns.servers_for("xcorp"), nullptr);
  EXPECT_EQ(parsed_dns({{"upstreamNameservers", "- 10.0.0.1"}}).value().servers_for("example.com")->first, "");
}

TEST(custom_dns, an_error_names_the_key_and_the_cause) {
  const std::vector<std::array<std::string, 3>> cases{
      {"host", "", "host: unknown key"},
      {"hosts", "nas.lan 10.0.0.5", "is not an IP address followed by names"},
      {"hosts", "10.0.0.5 a.*.lan", "is not a DNS name"},
      {"hosts", "10.0.0.5 a.svc.cluster.local", "is in the cluster's domain"},
      {"stubDomains", "[10.0.0.2]", "expected a map"},
      {"stubDomains", "corp: 10.0.0.2", "expected a list"},
      {"stubDomains", "corp: [ns.corp]", "is not an IP address with an optional port"},
      {"stubDomains", "corp: [10.0.0.2, '10.0.0.3:54']", "must use the same port"},
      {"upstreamNameservers", "['::ffff:10.96.0.10']", "is cluster DNS itself"},
      {"upstreamNameservers", "[0.0.0.0]", "is cluster DNS itself"},
      {"upstreamNameservers", "[10.96.0.10]", "is cluster DNS itself"}};
  for (const auto& [key, content, cause] : cases) {
    const auto dns = parsed_dns({{key, content}});
    EXPECT_THAT(dns ? "accepted" : dns.error().message(), testing::HasSubstr(cause)) << content;
  }
}

TEST(custom_dns, accepted_mutations_never_forward_to_an_empty_list) {
  std::mt19937 random(1);
  const std::string valid = R"({"a.corp": ["10.0.0.2:53", "[fd00::3]:53"]})", alphabet = "[]{}:.,\" \n0a";
  for (int round = 0; round < 2000; ++round) {
    auto content = valid;
    content[random() % content.size()] = alphabet[random() % alphabet.size()];
    content.erase(random() % content.size(), random() % 3);
    const auto dns = parsed_dns({{"stubDomains", content}}).value_or(custom_dns{});
    for (const auto& [domain, servers] : dns.forwarded)
      EXPECT_TRUE(!domain.empty() && !servers.addresses.empty() && servers.port != 0) << content;
  }
}

} // namespace
} // namespace troupe::policies::services
