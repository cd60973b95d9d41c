#include "actors/apiserver/outbound/stock_nodes.hpp"
#include "actors/framework/health/reporter.hpp"
#include "net/certificates/signing_request.hpp"
#include "tests/support/actor_fixture.hpp"
#include <fmt/format.h>

namespace troupe::actors::outbound {
namespace {

struct stock_nodes_test : actor_fixture {
  int issued = 0;
  caf::actor subject;

  void SetUp() override { start_on("host"); }
  void start_on(const std::string& host) {
    namespace certificates = net::certificates;
    const certificates::validity when{std::chrono::system_clock::now()};
    const auto ca = certificates::make_authority("ca", when, certificates::system_random()).value();
    const auto sign = [=, this](const std::string& request, api::duration) {
      ++issued;
      return certificates::sign_request(ca, request, {"digitalSignature", "clientAuth"}, when,
                                        certificates::system_random());
    };
    subject = own(any_actor(sys.spawn(stock_nodes, dir, stock_nodes_config{ca.certificate_pem, sign, host})).handle());
  }
  void TearDown() override { subject = nullptr; }

  void report_node(std::string_view address) {
    informer::update update{{"", "nodes"}, true};
    if (!address.empty())
      update.changes.push_back({{},
                                api::object::parse(fmt::format(
                                    R"({{"metadata":{{"name":"n"}},"status":{{"addresses":[{{"type":"InternalIP",
                      "address":"{}"}}],"daemonEndpoints":{{"kubeletEndpoint":{{"Port":10250}}}}}}}})",
                                    address))});
    self->send(subject, changed_atom::value, share(std::move(update)));
    run();
  }
  void report_member(const std::string& name) {
    self->send(subject, nodes_atom::value, share(node_list{{.id = 1, .name = name}}));
    run();
  }
  /// Returns 0 if no actor provides the role.
  caf::actor_id adapter() {
    const auto found = ask<caf::strong_actor_ptr>(dir, lookup_atom::value, std::string("kubelet/n"));
    if (found) return (*found)->id();
    pass(std::chrono::seconds(6));
    self->receive([](caf::error&) {});
    return 0;
  }
};

TEST_F(stock_nodes_test, an_adapter_follows_its_node) {
  report_member("other");
  report_node("192.0.2.1");
  const auto first = adapter();
  EXPECT_NE(first, 0U);
  report_node("192.0.2.1");
  EXPECT_EQ(adapter(), first);
  report_node("192.0.2.2");
  EXPECT_GT(adapter(), first);
  report_node("");
  EXPECT_EQ(adapter(), 0U);
  EXPECT_EQ(issued, 1);
}

TEST_F(stock_nodes_test, a_troupe_node_never_gets_an_adapter) {
  report_node("192.0.2.1");
  EXPECT_EQ(adapter(), 0U) << "the members are not known yet";
  report_member("n");
  EXPECT_EQ(adapter(), 0U);
  EXPECT_EQ(issued, 0);
}

TEST_F(stock_nodes_test, the_local_kubelet_keeps_its_role_if_its_node_appears_before_its_member) {
  start_on("n");
  self->send(dir, offer_atom::value, std::string("kubelet/n"), caf::actor_cast<caf::strong_actor_ptr>(self));
  self->send(subject, nodes_atom::value, share(node_list{}));
  report_node("192.0.2.1");
  report_member("n");
  EXPECT_EQ(adapter(), self->id());
}

TEST_F(stock_nodes_test, adapters_restart_with_a_renewed_certificate) {
  report_member("other");
  report_node("192.0.2.1");
  const auto first = adapter();
  sched.advance_time(std::chrono::hours(24 * 31));
  run();
  EXPECT_GT(adapter(), first);
  EXPECT_EQ(issued, 2);
}

TEST_F(stock_nodes_test, a_certificate_that_cannot_be_signed_is_reported) {
  const auto fail = [](const std::string&, api::duration) { return troupe::failure("no CA key"); };
  subject = own(any_actor(sys.spawn(stock_nodes, dir, stock_nodes_config{"", fail})).handle());
  report_member("other");
  report_node("192.0.2.1");
  EXPECT_EQ(health::problems_of(sys).at(0).reason, "KubeletClientCertificateFailed");
}

} // namespace
} // namespace troupe::actors::outbound
