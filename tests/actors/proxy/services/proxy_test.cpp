#include "actors/framework/base/send.hpp"
#include "actors/proxy/services/kernel.hpp"
#include "actors/proxy/services/proxy.hpp"
#include "tests/support/actor_fixture.hpp"
#include "tests/support/problems.hpp"

namespace troupe::actors::proxy {
namespace {

using namespace std::chrono_literals;
using net::nftables::frontend;
const api::group_resource services{"", "services"}, slices{"discovery.k8s.io", "endpointslices"};
const frontend web{false, false, 0x0a600009, 80};

api::object_ptr service(const std::string& name = "web", const std::string& ip = "10.96.0.9") {
  return api::object::parse(R"({"apiVersion":"v1","kind":"Service","metadata":{"name":")" + name +
                            R"(","namespace":"shop"},
    "spec":{"clusterIP":")" +
                            ip + R"(","ports":[{"port":80,"protocol":"TCP"}]}})");
}
api::object_ptr slice(const std::string& address, const std::string& service = "web") {
  return api::object::parse(
      R"({"apiVersion":"discovery.k8s.io/v1","kind":"EndpointSlice","metadata":{"name":"web-x","namespace":"shop",
    "labels":{"kubernetes.io/service-name":")" +
      service + R"("}},"addressType":"IPv4","endpoints":[{"addresses":[")" + address +
      R"("],"nodeName":"n1"}],"ports":[{"name":"","port":8080,"protocol":"TCP"}]})");
}

/// What the fake kernel was told, and whether it obeys.
struct kernel_log {
  std::vector<kernel_job> jobs;
  bool broken = false, silent = false;
  bool lost = false; ///< somebody has flushed the table
};
struct fake_state {
  static inline const char* name = "fake_kernel";
};
kernel_actor::behavior_type fake_kernel(stateful<fake_state, kernel_actor::base>* self,
                                        std::shared_ptr<kernel_log> log) {
  return {[=](write_atom, const kernel_job& job) -> caf::result<std::uint64_t> {
    log->jobs.push_back(job);
    if (log->silent) return self->make_response_promise<std::uint64_t>();
    if (log->broken) return make_error(errc::unavailable, "no buffer space");
    if (job.replace) log->lost = false;
    return std::uint64_t{0};
  }, [=](status_atom) { return !log->lost; }};
}
/// An informer whose updates the test sends by itself.
struct fake_informer_state {
  static inline const char* name = "fake_informer";
};
caf::behavior fake_informer(stateful<fake_informer_state>*, std::shared_ptr<int> subscriptions) {
  return {[=](watch_atom, const caf::actor&, const std::string&) { ++*subscriptions; }};
}

struct proxy_test : actor_fixture {
  std::shared_ptr<kernel_log> log = std::make_shared<kernel_log>();
  proxy_actor p;
  proxy_test() {
    proxy_config config;
    config.instance = "x";
    config.node_name = "n1";
    config.service_cidr = "10.96.0.0/16";
    config.cluster_cidr = "10.244.0.0/16";
    config.dns_address = "10.96.0.10";
    config.kernel_timeout = 1s;
    p = own(sys.spawn(proxy, env, dir, config, own(sys.spawn(fake_kernel, log))));
    run();
  }
  ~proxy_test() override { p = nullptr; }
  void update(const api::group_resource& type, bool replace, std::vector<informer::change> changes) {
    actors::notify(p, changed_atom::value, share(informer::update{type, replace, 1, std::move(changes)}));
    run();
  }
  void start() {
    update(services, true, {{{}, service()}});
    update(slices, true, {{{}, slice("10.244.0.5")}});
    pass(20ms);
  }
};

TEST_F(proxy_test, subscribes_to_both_informers_each_time_they_come) {
  auto count = std::make_shared<int>(0);
  for (auto* role : {"informer/services", "informer/endpointslices.discovery.k8s.io", "informer/services"}) {
    auto m = own(sys.spawn(fake_informer, count));
    actors::notify(dir, offer_atom::value, std::string(role), caf::actor_cast<caf::strong_actor_ptr>(m));
    run();
  }
  EXPECT_EQ(*count, 3);
}

TEST_F(proxy_test, waits_until_it_has_seen_everything_and_then_writes_once) {
  update(services, true, {{{}, service()}});
  pass(100ms);
  EXPECT_TRUE(log->jobs.empty()) << "services without slices would be refused";
  update(slices, true, {{{}, slice("10.244.0.5")}});
  pass(20ms);
  ASSERT_EQ(log->jobs.size(), 1u);
  EXPECT_TRUE(log->jobs[0].replace);
  auto& to = log->jobs[0].what->added.at(web);
  ASSERT_EQ(to.endpoints.size(), 1u);
  EXPECT_EQ(to.endpoints[0], (net::nftables::endpoint{0x0af40005, 8080}));
  EXPECT_EQ(log->jobs[0].what->hairpins_added, std::vector<text::ip_address>{0x0af40005});
}

TEST_F(proxy_test, ignores_slices_that_are_labelled_as_headless) {
  start();
  auto body = slice("10.244.0.5")->body();
  api::ensure_object(body, {"metadata", "labels"})["service.kubernetes.io/headless"] = "";
  update(slices, false, {{slice("10.244.0.5"), api::object::make(body)}});
  pass(20ms);
  EXPECT_TRUE(log->jobs.back().what->added.at(web).endpoints.empty());
}

TEST_F(proxy_test, follows_the_hints_for_the_current_zone_of_its_node) {
  const auto node_in = [](const std::string& zone) {
    return api::object::parse(R"({"metadata":{"name":"n1","labels":{"topology.kubernetes.io/zone":")" + zone + "\"}}}");
  };
  auto body = slice("10.244.0.5")->body();
  body["endpoints"] = api::json::parse(R"([{"addresses":["10.244.0.5"],"hints":{"forZones":[{"name":"a"}]}},
                                           {"addresses":["10.244.0.6"],"hints":{"forZones":[{"name":"b"}]}}])");
  update({"", "nodes"}, true, {{{}, node_in("a")}});
  update(services, true, {{{}, service()}});
  update(slices, true, {{{}, api::object::make(body)}});
  pass(20ms);
  using endpoint_list = std::vector<net::nftables::endpoint>;
  EXPECT_EQ(log->jobs.back().what->added.at(web).endpoints, (endpoint_list{{0x0af40005, 8080}}));
  update({"", "nodes"}, false, {{node_in("a"), node_in("b")}});
  pass(20ms);
  EXPECT_EQ(log->jobs.back().what->added.at(web).endpoints, (endpoint_list{{0x0af40006, 8080}}));
}

TEST_F(proxy_test, writes_only_what_changes_and_joins_what_comes_together) {
  start();
  update(slices, false, {{slice("10.244.0.5"), slice("10.244.0.6")}});
  update(services, false, {{{}, service("other", "10.96.0.20")}});
  pass(20ms);
  ASSERT_EQ(log->jobs.size(), 2u);
  EXPECT_FALSE(log->jobs[1].replace);
  EXPECT_EQ(log->jobs[1].what->removed.size(), 1u);
  EXPECT_EQ(log->jobs[1].what->added.size(), 2u);
}

TEST_F(proxy_test, a_change_that_says_nothing_new_is_not_written) {
  start();
  update(services, false, {{service(), service()}});
  pass(50ms);
  EXPECT_EQ(log->jobs.size(), 1u);
}

TEST_F(proxy_test, a_slice_that_moves_to_another_service_leaves_the_first_one) {
  start();
  update(slices, false, {{slice("10.244.0.5"), slice("10.244.0.5", "other")}});
  pass(20ms);
  ASSERT_EQ(log->jobs.size(), 2u);
  EXPECT_TRUE(log->jobs[1].what->added.at(web).endpoints.empty());
}

TEST_F(proxy_test, an_informer_that_lists_anew_takes_away_what_is_gone) {
  start();
  update(services, true, {});
  pass(20ms);
  ASSERT_EQ(log->jobs.size(), 2u);
  EXPECT_TRUE(log->jobs[1].what->removed.contains(web));
  EXPECT_TRUE(log->jobs[1].what->added.empty());
}

TEST_F(proxy_test, a_table_that_somebody_flushed_is_written_again) {
  start();
  pass(30s);
  EXPECT_EQ(log->jobs.size(), 1u) << "it is there";
  log->lost = true;
  pass(6s);
  ASSERT_EQ(log->jobs.size(), 2u);
  EXPECT_TRUE(log->jobs[1].replace);
  EXPECT_EQ(log->jobs[1].what->added.size(), 1u);
  pass(30s);
  EXPECT_EQ(log->jobs.size(), 2u);
}

TEST_F(proxy_test, after_a_failure_the_whole_table_is_written_again_later_and_later) {
  log->broken = true;
  start();
  ASSERT_EQ(log->jobs.size(), 1u);
  pass(250ms);
  EXPECT_EQ(log->jobs.size(), 2u);
  pass(300ms);
  EXPECT_EQ(log->jobs.size(), 2u) << "the second pause is twice the first";
  log->broken = false;
  pass(200ms);
  ASSERT_EQ(log->jobs.size(), 3u);
  EXPECT_TRUE(log->jobs[2].replace);
  EXPECT_EQ(log->jobs[2].what->added.size(), 1u);
  pass(5s);
  EXPECT_EQ(log->jobs.size(), 3u);
}

TEST_F(proxy_test, changes_wait_while_the_kernel_works) {
  start();
  log->silent = true;
  update(services, false, {{{}, service("b", "10.96.0.20")}});
  pass(20ms);
  update(services, false, {{{}, service("c", "10.96.0.21")}});
  pass(100ms);
  EXPECT_EQ(log->jobs.size(), 2u);
  log->silent = false;
  pass(1500ms); // The answer never comes: nobody knows what the kernel holds.
  ASSERT_EQ(log->jobs.size(), 3u);
  EXPECT_TRUE(log->jobs[2].replace);
  EXPECT_EQ(log->jobs[2].what->added.size(), 3u);
}

TEST_F(proxy_test, a_hollow_kernel_accepts_everything) {
  auto k = own(sys.spawn(hollow_kernel));
  EXPECT_EQ(ask<std::uint64_t>(k, write_atom::value, kernel_job{}), std::uint64_t{0});
}

TEST_F(proxy_test, an_external_ip_loses_a_port_when_a_node_turns_out_to_use_it) {
  const frontend link{false, false, 0xc0000202, 7440};
  start();
  update(services, false, {{{}, api::object::parse(R"({"metadata":{"name":"x","namespace":"shop"},
    "spec":{"clusterIP":"10.96.0.20","externalIPs":["192.0.2.2"],"ports":[{"port":7440}]}})")}});
  pass(20ms);
  ASSERT_TRUE(log->jobs.back().what->added.contains(link));
  actors::notify(p, nodes_atom::value, share(node_list{{.address = "192.0.2.2", .link_port = 7440}}));
  pass(20ms);
  EXPECT_TRUE(log->jobs.back().what->removed.contains(link));
  EXPECT_TRUE(log->jobs.back().what->added.empty());
}

TEST_F(proxy_test, port_53_of_the_dns_address_leads_to_the_dns_server_without_any_service) {
  start();
  actors::notify(p, open_atom::value, std::uint16_t{40053});
  pass(20ms);
  for (bool udp : {false, true})
    EXPECT_EQ(log->jobs.back().what->added.at({udp, false, 0x0a60000a, 53}).endpoints.at(0),
              (net::nftables::endpoint{0x0a60000a, 40053}));
}

TEST_F(proxy_test, a_warning_is_repeated_before_its_event_expires) {
  auto reasons = std::make_shared<std::vector<std::string>>();
  const auto recorder = own(sys.spawn([reasons]() -> caf::behavior {
    return {[reasons](event_atom, const shared<events::report>& r) { reasons->push_back(r->what.reason); }};
  }));
  actors::notify(dir, offer_atom::value, std::string("events"), caf::actor_cast<caf::strong_actor_ptr>(recorder));
  start();
  auto thief = service("thief", "10.96.0.20")->body();
  thief["spec"].as_object()["externalIPs"] = api::json::array{"10.96.0.9"};
  update(services, false, {{{}, api::object::parse(api::json::serialize(thief))}});
  pass(20ms);
  EXPECT_EQ(*reasons, std::vector<std::string>(1, "AddressReserved"));
  pass(31min);
  EXPECT_EQ(*reasons, std::vector<std::string>(2, "AddressReserved"));
}

TEST_F(proxy_test, reports_a_lasting_failure_until_it_ends) {
  log->broken = true;
  start();
  pass(5s);
  EXPECT_FALSE(lists_problem(sys, "ServiceRulesNotWritten"));
  pass(70s);
  EXPECT_TRUE(lists_problem(sys, "ServiceRulesNotWritten"));
  log->broken = false;
  pass(40s);
  EXPECT_FALSE(lists_problem(sys, "ServiceRulesNotWritten"));
}

TEST_F(proxy_test, the_first_table_waits_a_limited_time_for_the_dns_port) {
  for (const bool dns_starts : {true, false}) {
    log = std::make_shared<kernel_log>();
    const proxy_config config{.service_cidr = "10.96.0.0/16", .dns_address = "10.96.0.10", .awaits_dns = true};
    p = own(sys.spawn(proxy, env, dir, config, own(sys.spawn(fake_kernel, log))));
    start();
    EXPECT_TRUE(log->jobs.empty());
    if (dns_starts) actors::notify(p, open_atom::value, std::uint16_t{40053});
    pass(dns_starts ? 1s : 6s);
    ASSERT_EQ(log->jobs.size(), 1u);
    EXPECT_EQ(log->jobs[0].what->added.contains({true, false, 0x0a60000a, 53}), dns_starts);
  }
}

} // namespace
} // namespace troupe::actors::proxy
