#include "policies/cloud_controller/load_balancer/address_book.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::load_balancer {
namespace {

namespace json = api::json;

struct address_book_test : testing::Test {
  address_book book;
  json::value nodes = json::parse(R"([{"address":"192.0.2.1","ready":true,"kubeletPort":10250},
    {"address":"192.0.2.2","ready":true},{"address":"192.0.2.3"},{"address":"192.0.2.4","ready":true,"hollow":true}])");
  json::object last;

  static json::object service(const std::string& name, int port, const std::string& spec = "",
                              const std::string& shares = "") {
    return json::parse(
               fmt::format(R"({{"metadata":{{"namespace":"a","name":"{0}","uid":"{0}","annotations":{{"{3}":"{4}"}}}},
      "spec":{{"type":"LoadBalancer",{2}"ports":[{{"port":{1}}}]}}}})",
                           name, port, spec, sharing_annotation, shares))
        .as_object();
  }
  /// The addresses, or the refusal.
  std::string ask(const json::object& wanted) {
    last = book.ensure({{"service", wanted}, {"nodes", nodes}});
    std::string out(api::string_at(last, {"error"}));
    if (auto* ingress = api::array_at(last, {"ingress"}))
      for (auto& entry : *ingress)
        out += fmt::format("{}{}", out.empty() ? "" : " ", api::string_at(entry, {"ip"}));
    return out;
  }
  void shows(json::object one, const std::string& address) {
    one["status"] = json::parse(R"({"conditions":[{"type":"troupe.dev/AnnouncedByNodes","status":"True"}],
      "loadBalancer":{"ingress":[{"ip":")" +
                                address + R"("}]}})");
    book.observe(*api::object::make(std::move(one)));
  }
};

TEST_F(address_book_test, without_a_pool_a_port_of_the_ready_nodes_is_one_services) {
  EXPECT_EQ(ask(service("one", 80)), "192.0.2.1 192.0.2.2");
  EXPECT_FALSE(last.at("announce").as_bool());
  EXPECT_EQ(ask(service("other", 81)), "192.0.2.1 192.0.2.2");
  EXPECT_TRUE(ask(service("two", 80)).starts_with("port 80/TCP of the nodes is taken by the Service a/one"));
  EXPECT_TRUE(book.take_woken().empty());
  book.release("one");
  EXPECT_EQ(book.take_woken(), (std::set<api::object_key>{{"a", "two"}}));
  nodes.at(1).as_object()["endpoints"] = 1;
  EXPECT_EQ(ask(service("two", 80)), "192.0.2.2");
}

TEST_F(address_book_test, ports_that_the_cluster_needs_are_refused_and_taken_back) {
  book.reserve({}, {6443});
  for (int port : {6443, 10250, 22, 30000, 32767})
    EXPECT_TRUE(ask(service("one", port)).starts_with(fmt::format("port {}/TCP of the nodes is ", port)));
  ask(service("one", 8443));
  ask(service("one", 6443));
  EXPECT_FALSE(last.contains("ingress")) << "it keeps what it has";
  book.reserve({}, {6443, 8443});
  EXPECT_EQ(book.take_woken().size(), 1u);
  ask(service("one", 8443));
  EXPECT_TRUE(last.at("ingress").as_array().empty());
}

TEST_F(address_book_test, a_pool_gives_each_address_once_and_never_that_of_a_node) {
  book = address_book(*parse_pool("192.0.2.3-192.0.2.6,fd00::1-fd00::9"));
  EXPECT_EQ(ask(service("one", 6443)), "192.0.2.5 fd00::1");
  EXPECT_TRUE(last.at("announce").as_bool());
  EXPECT_EQ(ask(service("local", 80, R"("externalTrafficPolicy":"Local",)")), "192.0.2.6");
  EXPECT_EQ(ask(service("one", 443)), "192.0.2.5 fd00::1");
  EXPECT_EQ(ask(service("three", 81)), "the pool has no free address for it");
  auto at = [&](const std::string& address) {
    return ask(service("three", 81, R"("loadBalancerIP":")" + address + "\","));
  };
  EXPECT_EQ(at("192.0.2.5"), "loadBalancerIP 192.0.2.5 is in use by the Service a/one");
  EXPECT_EQ(at("192.0.2.3"), "loadBalancerIP 192.0.2.3 is in use by a node");
  EXPECT_EQ(at("192.0.2.9"), "loadBalancerIP 192.0.2.9 is not in the pool");
  book.forget("local");
  EXPECT_EQ(at("192.0.2.6"), "192.0.2.6 fd00::2");
}

TEST_F(address_book_test, addresses_are_shared_by_the_same_key_with_other_ports_and_the_same_traffic) {
  book = address_book(*parse_pool("198.51.100.0/24"));
  ask(service("first", 1));
  EXPECT_EQ(ask(service("a", 80, "", "key")), "198.51.100.2");
  book.release("first");
  EXPECT_EQ(ask(service("b", 81, "", "key")), "198.51.100.2");
  EXPECT_EQ(ask(service("same-port", 81, "", "key")), "198.51.100.1");
  EXPECT_EQ(ask(service("other-key", 82, "", "other")), "198.51.100.3");
  auto local = [](const std::string& app) {
    return R"("externalTrafficPolicy":"Local","selector":{"app":")" + app + "\"},";
  };
  EXPECT_EQ(ask(service("l1", 83, local("x"), "key")), "198.51.100.4");
  EXPECT_EQ(ask(service("l2", 84, local("x"), "key")), "198.51.100.4");
  EXPECT_EQ(ask(service("l3", 85, local("y"), "key")), "198.51.100.5");
}

TEST_F(address_book_test, a_new_book_goes_on_from_the_statuses_and_parts_what_is_there_twice) {
  book = address_book(*parse_pool("198.51.100.0/24"));
  shows(service("one", 80), "198.51.100.1");
  shows(service("twin", 80), "198.51.100.1");
  EXPECT_EQ(ask(service("new", 80)), "198.51.100.2");
  EXPECT_EQ(ask(service("twin", 80)), "198.51.100.1");
  EXPECT_EQ(ask(service("one", 80)), "198.51.100.3");
}

TEST_F(address_book_test, a_book_that_was_not_told_of_the_pool_leaves_its_addresses) {
  shows(service("one", 80), "198.51.100.7");
  EXPECT_EQ(ask(service("one", 80)), "198.51.100.7");
  EXPECT_TRUE(last.at("announce").as_bool());
}

TEST_F(address_book_test, ingress_ports_go_only_to_an_earlier_holder_or_a_gateway) {
  EXPECT_EQ(ask(service("earlier", 443)), "192.0.2.1 192.0.2.2");
  nodes.at(1).as_object()["ingressPorts"] = json::array{80, 443};
  EXPECT_EQ(ask(service("earlier", 443)), "192.0.2.1 192.0.2.2");
  auto later = service("later", 80);
  later["spec"].at("ports").at(0).as_object()["nodePort"] = 30080;
  EXPECT_TRUE(ask(later).starts_with("port 80/TCP of the nodes serves Ingresses"));
  book.set_gateway_ports({{30080, "TCP"}, {30081, "HTTP"}});
  EXPECT_TRUE(ask(later).starts_with("port 80/TCP of the nodes serves Ingresses"));
  book.set_gateway_ports({{30080, "HTTP"}});
  EXPECT_TRUE(book.take_woken().contains({"a", "later"}));
  EXPECT_EQ(ask(later), "192.0.2.1 192.0.2.2");
}

TEST_F(address_book_test, the_external_address_of_a_node_precedes_its_internal_one) {
  nodes.at(0).as_object()["externalAddress"] = "198.51.100.1";
  nodes.at(1).as_object()["externalAddress"] = "2001:db8::2";
  EXPECT_EQ(ask(service("one", 80)), "198.51.100.1 192.0.2.1 192.0.2.2");
  EXPECT_EQ(ask(service("two", 81, R"("loadBalancerIP":"198.51.100.1",)")), "198.51.100.1 192.0.2.1");
  EXPECT_EQ(ask(service("private", 82, R"("loadBalancerIP":"192.0.2.1",)")), "192.0.2.1");
}

TEST_F(address_book_test, metallb_annotations_take_effect_or_are_reported) {
  const auto annotated = [](const std::string& name, int port, const char* addresses) {
    auto out = service(name, port);
    api::set_at(out, {"metadata", "annotations", "metallb.io/loadBalancerIPs"}, addresses);
    api::set_at(out, {"metadata", "annotations", "metallb.universe.tf/allow-shared-ip"}, "key");
    return out;
  };
  EXPECT_EQ(ask(annotated("one", 80, "192.0.2.245")), "192.0.2.1 192.0.2.2");
  EXPECT_TRUE(api::string_at(last, {"warning"}).starts_with("the annotation metallb.io/loadBalancerIPs is ignored"));
  book = address_book(parse_pool("192.0.2.240-192.0.2.250,fd00::1-fd00::9").value());
  EXPECT_EQ(ask(annotated("one", 80, "192.0.2.245, fd00::5")), "192.0.2.245 fd00::5");
  EXPECT_EQ(ask(annotated("two", 81, "192.0.2.245")), "192.0.2.245 fd00::5");
  EXPECT_FALSE(last.contains("warning"));
  for (const auto* invalid : {"192.0.2.245", "192.0.2.9", "nas", "192.0.2.241,192.0.2.242"})
    EXPECT_TRUE(ask(annotated("three", 80, invalid)).starts_with("metallb.io/loadBalancerIPs ")) << invalid;
}

TEST_F(address_book_test, an_annotation_that_an_earlier_release_ignored_applies_only_after_a_change) {
  auto annotated = service("one", 80);
  api::set_at(annotated, {"metadata", "annotations", "metallb.io/loadBalancerIPs"}, "192.0.2.245");
  book = address_book(parse_pool("192.0.2.240-192.0.2.250").value());
  shows(annotated, "192.0.2.241");
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(ask(annotated), "192.0.2.241");
  EXPECT_TRUE(api::string_at(last, {"warning"}).starts_with("the Service keeps its address"));
  EXPECT_EQ(ask(service("one", 80)), "192.0.2.241");
  shows(annotated, "192.0.2.241");
  EXPECT_EQ(ask(annotated), "192.0.2.245");
  EXPECT_FALSE(last.contains("warning"));

  book = address_book(parse_pool("192.0.2.243-192.0.2.250").value());
  shows(annotated, "192.0.2.241");
  EXPECT_EQ(ask(annotated), "192.0.2.245");
}

} // namespace
} // namespace troupe::policies::load_balancer
