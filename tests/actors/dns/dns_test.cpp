#include "actors/dns/dns.hpp"
#include "actors/framework/base/send.hpp"
#include "tests/support/actor_fixture.hpp"
#include "tests/support/problems.hpp"

namespace troupe::actors::dns {
namespace {

using namespace std::chrono_literals;
const api::group_resource services{"", "services"}, slices{"discovery.k8s.io", "endpointslices"},
    namespaces{"", "namespaces"};

api::object_ptr service_named(const std::string& name) {
  return api::object::parse(R"({"apiVersion":"v1","kind":"Service","metadata":{"name":")" + name +
                            R"(","namespace":"shop"},"spec":{"clusterIP":"10.96.0.9"}})");
}

struct dns_test : actor_fixture {
  std::vector<std::shared_ptr<const policies::services::dns_index>> published;
  int failures = 0;
  dns_config config;
  dns_actor d;
  void start() {
    d = own(sys.spawn(dns, dir, config, [this]() -> error_or<running_server> {
      if (failures > 0) {
        --failures;
        return tl::unexpected(std::string("address in use"));
      }
      return running_server{[this](auto index) { published.push_back(index); }, 40053};
    }));
    run();
  }
  ~dns_test() override { d = nullptr; }
  void update(const api::group_resource& type, bool replace, std::vector<informer::change> changes) {
    actors::notify(d, changed_atom::value, share(informer::update{type, replace, 1, std::move(changes)}));
    run();
  }
};

TEST_F(dns_test, publishes_when_it_has_seen_everything) {
  start();
  update(services, true, {{{}, service_named("web")}});
  update(slices, true, {});
  pass(100ms);
  EXPECT_TRUE(published.empty()) << "a wrong no would be kept by clients";
  update(namespaces, true, {});
  pass(100ms);
  ASSERT_EQ(published.size(), 1u);
  EXPECT_TRUE(published[0]->services.at("shop").contains("web"));
}

TEST_F(dns_test, joins_changes_that_come_together) {
  start();
  for (auto& t : {services, slices, namespaces})
    update(t, true, {});
  pass(100ms);
  update(services, false, {{{}, service_named("a")}});
  update(services, false, {{{}, service_named("b")}});
  pass(100ms);
  ASSERT_EQ(published.size(), 2u);
  EXPECT_EQ(published[1]->services.at("shop").size(), 2u);
}

TEST_F(dns_test, tries_again_when_it_cannot_listen) {
  failures = 1;
  start();
  for (auto& t : {services, slices, namespaces})
    update(t, true, {});
  pass(4s);
  EXPECT_TRUE(published.empty());
  pass(2s);
  EXPECT_EQ(published.size(), 1u) << "with the index that was made meanwhile";
}

struct dns_peer_state {
  static inline const char* name = "dns_peer";
};
caf::behavior dns_peer(stateful<dns_peer_state>*, std::shared_ptr<std::vector<std::string>> received) {
  return {[=](open_atom, std::uint16_t port) { received->push_back(std::to_string(port)); },
          [=](status_atom, const std::string& type, const std::string& reason, const std::string&) {
            received->push_back(type + "=" + reason);
          }};
}

TEST_F(dns_test, reports_a_failure_then_its_port_and_its_recovery) {
  auto received = std::make_shared<std::vector<std::string>>();
  auto peer = caf::actor_cast<caf::strong_actor_ptr>(own(sys.spawn(dns_peer, received)));
  for (auto* role : {"service_proxy", "node_conditions"})
    actors::notify(dir, offer_atom::value, std::string(role), peer);
  failures = 2;
  start();
  for (auto& t : {services, slices, namespaces})
    update(t, true, {});
  pass(11s);
  EXPECT_EQ(*received,
            (std::vector<std::string>{"ClusterDNSUnavailable=ListenFailed", "40053", "ClusterDNSUnavailable="}));
}

TEST_F(dns_test, gets_queries_only_when_it_has_records_and_drains_when_it_is_removed) {
  auto received = std::make_shared<std::vector<std::string>>();
  actors::notify(dir, offer_atom::value, std::string("service_proxy"),
                 caf::actor_cast<caf::strong_actor_ptr>(own(sys.spawn(dns_peer, received))));
  config.placement.assigned = false;
  config.placement_of = [](const node_list& members) { return dns_placement{!members.empty()}; };
  config.release_address = [=](std::uint16_t) { received->push_back("closed"); };
  start();
  for (int round = 0; round < 2; ++round) {
    received->clear();
    actors::notify(d, nodes_atom::value, share(node_list(1)));
    pass(100ms);
    EXPECT_TRUE(received->empty());
    for (auto& t : {services, slices, namespaces})
      update(t, true, {});
    pass(100ms);
    actors::notify(d, nodes_atom::value, share(node_list()));
    pass(11s);
    EXPECT_EQ(*received, (std::vector<std::string>{"40053", "0"}));
    pass(2s);
    EXPECT_EQ(received->back(), "closed");
  }
}

TEST_F(dns_test, reports_a_lasting_failure_until_it_ends) {
  failures = 100;
  start();
  pass(5s);
  EXPECT_FALSE(lists_problem(sys, "DNSNotListening"));
  pass(35s);
  EXPECT_TRUE(lists_problem(sys, "DNSNotListening"));
  failures = 0;
  pass(6s);
  EXPECT_FALSE(lists_problem(sys, "DNSNotListening"));
}

TEST_F(dns_test, takes_over_from_the_standby_and_hands_over_when_it_exits) {
  auto received = std::make_shared<std::vector<std::string>>();
  actors::notify(dir, offer_atom::value, std::string("service_proxy"),
                 caf::actor_cast<caf::strong_actor_ptr>(own(sys.spawn(dns_peer, received))));
  running_server inherited{[this](const auto& index) { published.push_back(index); }, 40053};
  inherited.shares_sockets = true;
  inherited.hand_over = [=](const auto& last) { received->push_back(std::to_string(last.services.size())); };
  d = own(sys.spawn(dns, dir, config, starter([=] { return inherited; })));
  run();
  EXPECT_EQ(*received, std::vector<std::string>{"40053"}) << "the proxy must keep the standby's port";
  update(services, true, {{{}, service_named("web")}});
  for (auto& t : {slices, namespaces})
    update(t, true, {});
  pass(100ms);
  EXPECT_TRUE(published.empty()) << "queries from other nodes would be dropped";
  update({"", "nodes"}, true, {});
  pass(100ms);
  EXPECT_EQ(published.size(), 1u);
  caf::anon_send_exit(d, caf::exit_reason::user_shutdown);
  run();
  EXPECT_EQ(received->back(), "1");
}

} // namespace
} // namespace troupe::actors::dns
