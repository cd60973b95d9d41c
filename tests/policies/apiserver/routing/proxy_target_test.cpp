#include "policies/apiserver/routing/proxy_target.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::routing {
namespace {

api::object_ptr object(const char* text) { return api::object::make(api::json::parse(text).as_object()); }

std::string text_of(const api::result<proxy_address>& r) {
  return r ? r->ip + ":" + std::to_string(r->port) : std::to_string(r.error().code) + " " + r.error().message;
}

TEST(proxy_target, names_may_have_a_scheme_and_a_port) {
  auto text = [](const char* name) {
    auto found = split_proxy_name(name);
    return found ? found->scheme + "|" + found->name + "|" + found->port : "none";
  };
  EXPECT_EQ(text("web"), "|web|");
  EXPECT_EQ(text("web:80"), "|web|80");
  EXPECT_EQ(text("https:web:"), "https|web|");
  EXPECT_EQ(text("http:web:www"), "http|web|www");
  for (auto bad : {"", ":80", "ftp:web:21", "https::443", "a:b:c:d"})
    EXPECT_EQ(text(bad), "none") << bad;
}

TEST(proxy_target, of_a_pod_is_its_address_and_its_first_port) {
  auto pod = object(R"({"metadata":{"name":"p"},"spec":{"containers":[{},{"ports":[{"containerPort":8080}]}]},
                       "status":{"podIP":"10.1.2.3"}})");
  auto bare = object(R"({"metadata":{"name":"p"},"spec":{"containers":[{}]},"status":{"podIP":"10.1.2.3"}})");
  EXPECT_EQ(text_of(proxy_address_of_pod(*pod, {"", "p", ""})), "10.1.2.3:8080");
  EXPECT_EQ(text_of(proxy_address_of_pod(*pod, {"", "p", "81"})), "10.1.2.3:81");
  EXPECT_EQ(text_of(proxy_address_of_pod(*bare, {"", "p", ""})), "10.1.2.3:80");
  EXPECT_EQ(text_of(proxy_address_of_pod(*bare, {"https", "p", ""})), "10.1.2.3:443");
  EXPECT_TRUE(text_of(proxy_address_of_pod(*pod, {"", "p", "70000"})).starts_with("503 error trying to reach"));
  EXPECT_TRUE(text_of(proxy_address_of_pod(*pod, {"", "p", "www"})).starts_with("503 error trying to reach"));
}

TEST(proxy_target, is_never_the_server_itself) {
  for (auto ip : {"", "127.0.0.1", "169.254.0.1", "0.0.0.0", "224.0.0.1", "255.255.255.255", "x", "10.0.0", "10.0.0.1x",
                  "::", "::1", "::ffff:127.0.0.1", "fe80::1", "ff02::1"}) {
    auto pod = object((R"({"spec":{},"status":{"podIP":")" + std::string(ip) + "\"}}").c_str());
    EXPECT_EQ(text_of(proxy_address_of_pod(*pod, {"", "p", ""})), "400 address not allowed") << ip;
    auto node =
        object((R"({"status":{"addresses":[{"type":"InternalIP","address":")" + std::string(ip) + "\"}]}}").c_str());
    EXPECT_EQ(text_of(proxy_address_of_node(*node, {"", "n", "80"})), "400 address not allowed") << ip;
  }
}

TEST(proxy_target, of_a_service_is_one_of_its_pods) {
  auto service = object(R"({"metadata":{"name":"s"},"spec":{"ports":[{"name":"www","port":80},{"port":81}]}})");
  EXPECT_EQ(port_name_of(*service, {"", "s", "80"}), "www");
  EXPECT_EQ(port_name_of(*service, {"", "s", "81"}), "");
  EXPECT_EQ(port_name_of(*service, {"", "s", "www"}), "www");
  EXPECT_EQ(port_name_of(*service, {"", "s", "82"}).error().message, "no service port 82 found for service \"s\"");
  auto endpoints = object(R"({"metadata":{"name":"s","namespace":"a"},"subsets":[{
      "addresses":[{"ip":"10.0.0.1","targetRef":{"kind":"Pod","namespace":"a","name":"p1"}},
                   {"ip":"10.0.0.9"}, {"ip":"10.0.0.8","targetRef":{"kind":"Pod","namespace":"b","name":"p"}},
                   {"ip":"10.0.0.2","targetRef":{"kind":"Pod","namespace":"a","name":"p2"}}],
      "ports":[{"name":"www","port":8080}]}]})");
  auto first = proxy_addresses_of(*endpoints, "www", 0), second = proxy_addresses_of(*endpoints, "www", 3);
  ASSERT_EQ(first.size(), 2U) << "only pods of its own namespace";
  EXPECT_EQ(first[0].ip, "10.0.0.1");
  EXPECT_EQ(first[0].port, 8080);
  EXPECT_EQ(first[0].pod, "p1");
  EXPECT_EQ(second[0].pod, "p2");
  EXPECT_TRUE(proxy_addresses_of(*endpoints, "", 0).empty());
  EXPECT_TRUE(proxy_addresses_of(*object(R"({"metadata":{}})"), "", 0).empty());
}

TEST(proxy_target, addresses_are_those_of_the_pod_now) {
  auto pod = object(R"({"status":{"podIPs":[{"ip":"10.0.0.1"}]}})");
  EXPECT_TRUE(has_address(*pod, "10.0.0.1"));
  EXPECT_FALSE(has_address(*pod, "10.0.0.2"));
}

TEST(proxy_target, of_a_node_is_its_internal_address) {
  auto node = object(R"({"status":{"addresses":[{"type":"Hostname","address":"n"},
                        {"type":"InternalIP","address":"192.168.0.2"}]}})");
  EXPECT_EQ(text_of(proxy_address_of_node(*node, {"", "n", "9100"})), "192.168.0.2:9100");
}

} // namespace
} // namespace troupe::policies::routing
