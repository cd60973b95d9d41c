#include "policies/api/services/corefile.hpp"
#include "policies/dns/dns_answer.hpp"
#include "policies/text/strings.hpp"
#include <gmock/gmock.h>
#include <random>

namespace troupe::policies::services {
namespace {

api::json::object home_lab_dns() {
  return {{"Corefile", R"(.:53 {
             errors
             kubernetes cluster.local in-addr.arpa ip6.arpa {
               pods insecure
             }
             hosts /etc/coredns/NodeHosts {
               10.0.0.1 nas.lan *.nas.lan
               fallthrough
             }
             forward . /etc/resolv.conf
             import /etc/coredns/custom/*.override
           })"},
          {"a.override", R"(rewrite name regex (.*)\.apps\.test {1}.shop.svc.cluster.local answer auto
             rewrite continue name suffix .old .lan # The next rule sees the result.
             rewrite stop {
               name git.lan git.example.com
             }
             forward corp 10.0.0.53)"},
          {"b.server", R"(ip.test:53 {
             template IN A {
               match ^(?P<last>\d+)\.
               answer "{{ .Name }} 60 IN A 10.0.1.{{ .Group.last }}"
             }
             template ANY AAAA { rcode NXDOMAIN }
           }
           alias.test {
             rewrite name substring alias.test consul
             forward . 10.0.0.54:8600
           }
           home { file /etc/coredns/custom/home.db })"},
          {"home.db", "@ IN SOA ns admin (1 2 ; serial\n 3 4 5)\nwww 60 IN A 10.0.2.1\n AAAA fd00::1\n"
                      "*.app CNAME www\nloop CNAME loop\n"}};
}

dns_index index_with_corefile(const api::json::object& data) {
  dns_index out;
  auto web = std::make_shared<dns_service>();
  web->cluster_ips.emplace_back(0x0a600009U);
  out.services["shop"]["web"] = web;
  out.coredns = parse_corefile(data, "cluster.local", "10.96.0.10");
  return out;
}

TEST(corefile, skips_a_byte_order_mark) {
  api::json::object data;
  data["a.server"] = "\xef\xbb\xbfhome { forward . 10.0.0.53 }";
  const auto parsed = parse_corefile(data);
  EXPECT_THAT(parsed.warnings, testing::IsEmpty());
  EXPECT_TRUE(parsed.blocks.contains("home"));
}

TEST(corefile, resolves_the_common_forms) {
  const auto index = index_with_corefile(home_lab_dns());
  EXPECT_THAT(index.coredns.warnings, testing::IsEmpty());
  const std::map<std::string, std::string> cases{
      {"Web.apps.test", "10.96.0.9"}, {"nas.old", "10.0.0.1"},    {"a.b.nas.lan", "10.0.0.1"},
      {"7.ip.test", "10.0.1.7"},      {"x.app.home", "10.0.2.1"}, {"web.shop.svc.cluster.local", "10.96.0.9"}};
  for (const auto& [name, address] : cases) {
    const auto records = answer_dns(index, name, 1).answers;
    ASSERT_FALSE(records.empty()) << name;
    EXPECT_EQ(records.front().name, name);
    EXPECT_EQ(to_text(records.back().address), address);
  }
  EXPECT_EQ(to_text(answer_dns(index, "www.home", 28).answers.at(0).address), "fd00::1");
  EXPECT_EQ(answer_dns(index, "1.0.0.10.in-addr.arpa", 12).answers.at(0).target, "nas.lan");
  EXPECT_EQ(answer_dns(index, "7.ip.test", 28).outcome, dns_outcome::no_name);
  EXPECT_EQ(answer_dns(index, "777.ip.test", 1).outcome, dns_outcome::failed);
  EXPECT_EQ(answer_dns(index, "x.ip.test", 1).outcome, dns_outcome::failed);
  EXPECT_EQ(answer_dns(index, "x.home", 1).outcome, dns_outcome::no_name);
  EXPECT_EQ(answer_dns(index, "app.home", 1).outcome, dns_outcome::found);
  EXPECT_EQ(answer_dns(index, "git.old", 1).rewritten, "git.example.com");
}

TEST(corefile, the_defaults_of_k3s_and_kubeadm_change_nothing) {
  const api::json::object data{{"NodeHosts", ""}, {"Corefile-backup", ""}, {"Corefile", R"(.:53 {
      errors
      health { lameduck 5s }
      ready
      kubernetes cluster.local in-addr.arpa ip6.arpa {
        pods insecure
        fallthrough in-addr.arpa ip6.arpa
        ttl 30
      }
      hosts /etc/coredns/NodeHosts {
        ttl 60
        reload 15s
        fallthrough
      }
      prometheus :9153
      forward . /etc/resolv.conf { max_concurrent 1000 }
      cache 30 { disable success cluster.local }
      loop
      reload
      loadbalance
      import /etc/coredns/custom/*.override
    }
    import /etc/coredns/custom/*.server)"}};
  for (const auto* domain : {"", "cluster.local", "home.test"}) {
    const auto parsed = parse_corefile(data, domain);
    EXPECT_THAT(parsed.warnings, testing::IsEmpty());
    EXPECT_TRUE(parsed.blocks.empty());
  }
}

TEST(corefile, serves_ttls_fallthrough_zones_and_the_records_of_the_apex) {
  const auto index = index_with_corefile(
      {{"a.override", "template IN A all.test { answer \"{{ .Name }} 60 A 10.0.0.1\" }"},
       {"a.server", "lan { hosts { 10.0.0.2 nas.lan\n ttl 7\n fallthrough open.lan }\n forward . 10.0.0.53 }"},
       {"b.server", "home { file db }"},
       {"db", "$TTL 1h30m\n@ SOA ns admin 1 2 3 4 1m\n NS ns\na 9 A 10.0.0.3\nb A 10.0.0.4"}});
  EXPECT_THAT(index.coredns.warnings, testing::IsEmpty());
  EXPECT_EQ(answer_dns(index, "all.test", 1).answers.at(0).ttl, 30U);
  EXPECT_EQ(answer_dns(index, "nas.lan", 1).answers.at(0).ttl, 7U);
  EXPECT_EQ(answer_dns(index, "a.home", 1).answers.at(0).ttl, 9U);
  EXPECT_EQ(answer_dns(index, "b.home", 1).answers.at(0).ttl, 5400U);
  EXPECT_EQ(answer_dns(index, "home", 2).answers.at(0).target, "ns.home");
  EXPECT_EQ(answer_dns(index, "home", 6).answers.at(0).target, "ns.home admin.home 1 2 3 4 60");
  EXPECT_EQ(answer_dns(index, "x.open.lan", 1).outcome, dns_outcome::outside);
  EXPECT_EQ(answer_dns(index, "x.lan", 1).outcome, dns_outcome::failed);
}

TEST(corefile, forwards_with_the_server_block_of_the_original_name) {
  const auto index = index_with_corefile(home_lab_dns());
  EXPECT_EQ(upstream_for(index, "db.alias.test", "db.consul").value().servers->port, 8600);
  EXPECT_EQ(upstream_for(index, "a.Corp", "a.Corp").value().servers->port, 53);
  EXPECT_FALSE(upstream_for(index, "example.com", "example.com"));
}

TEST(corefile, warns_about_each_part_that_it_skips) {
  const std::vector<std::array<std::string, 3>> cases{
      {"a.override", "\nlog", "a.override: the built-in DNS server ignores line 2: \"log\" is not a supported plugin"},
      {"a.override", "rewrite type AAAA A", "only rewrite name"},
      {"a.override", "rewrite name regex ( b", "invalid or oversized"},
      {"a.override", "forward . tls://10.0.0.1", "is not an IP address"},
      {"a.override", "forward . 10.0.0.1 { force_tcp }", "force_tcp"},
      {"a.override", "template IN A { answer \"a A {{ .Remote }}\" }", ".Remote"},
      {"a.override", "kubernetes { ttl 5 }", "ttl 5"},
      {"a.override", "kubernetes { fallthrough }", "fallthrough"},
      {"a.override", "cache { serve_stale }", "serve_stale"},
      {"a.server", "lan { file db }", "is not a key"},
      {"a.server", "lan:5353 { errors }", "port 53"},
      {"a.server", "lan {", "closing brace"},
      {"a.conf", "", "does not end in"},
      {"a.server", std::string(corefile_bytes_max, ' '), "100 KiB"}};
  for (const auto& [key, content, cause] : cases) {
    api::json::object data;
    data[key] = content;
    EXPECT_THAT(parse_corefile(data).warnings, testing::ElementsAre(testing::HasSubstr(cause)));
  }
}

TEST(corefile, mutations_give_valid_names_and_printable_warnings) {
  std::mt19937 random(1);
  const std::string alphabet = "{}()\"\\#;.*@$:/ \n\r\x01-0a";
  for (int round = 0; round < 2000; ++round) {
    auto data = home_lab_dns();
    for (auto& entry : data) {
      std::string content(entry.value().get_string());
      content[random() % content.size()] = alphabet[random() % alphabet.size()];
      const auto position = random() % content.size();
      entry.value() = content.erase(position, random() % 8);
    }
    SCOPED_TRACE(api::json::serialize(data));
    const auto index = index_with_corefile(data);
    ASSERT_EQ(text::join(index.coredns.warnings, "").find_first_of("\r\n\x01"), std::string::npos);
    for (const auto* name : {"web.apps.test", "git.old", "7.ip.test", "x.app.home", "loop.home", "alias.test", ""}) {
      const auto answer = answer_dns(index, name, 1);
      ASSERT_TRUE(answer.rewritten.empty() || is_dns_name(answer.rewritten));
      ASSERT_TRUE(answer.follow.empty() || is_dns_name(answer.follow));
      ASSERT_TRUE(answer.answers.empty() || answer.answers[0].name == name);
    }
  }
}

} // namespace
} // namespace troupe::policies::services
