#include "actors/cloud_controller/controller.hpp"
#include "actors/cloud_controller/load_balancer/provider.hpp"
#include "actors/cloud_controller/load_balancer/speaker.hpp"
#include "actors/framework/base/send.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "tests/support/api_fixture.hpp"
#include "tests/support/problems.hpp"

namespace troupe::actors::load_balancer {
namespace {

using namespace std::chrono_literals;

struct simulated_presence;
using simulated_lan = std::map<std::string, simulated_presence*>; ///< by node

struct simulated_presence final : net::lan::presence {
  simulated_presence(std::shared_ptr<simulated_lan> on, std::string name, listener told)
      : lan(std::move(on)), node(std::move(name)), heard(std::move(told)) {
    (*lan)[node] = this;
  }
  ~simulated_presence() override { lan->erase(node); }
  void hold(std::vector<net::lan::address> addresses, std::vector<net::lan::relay_rule>) override { held = addresses; }
  void announce(std::vector<net::lan::address>) override {}
  void advertise(net::lan::advertisement message) override {
    for (auto& [name, other] : *lan)
      if (plugged && other != this) other->heard(message);
  }
  std::shared_ptr<simulated_lan> lan;
  std::string node;
  listener heard;
  std::vector<net::lan::address> held;
  bool plugged = true;
};

/// The controller with the built-in provider, and the speakers of three nodes.
struct load_balancer_test : api_fixture {
  std::shared_ptr<simulated_lan> lan = std::make_shared<simulated_lan>();
  std::map<std::string, speaker_actor> speakers;
  std::vector<informer::follower_actor> elected;

  load_balancer_test() {
    start_api();
    elect();
    for (std::string name : {"n1", "n2", "n3"}) {
      call(apiserver::create(apiserver::admin(), {"", "v1", "nodes"},
                             object(R"({"apiVersion":"v1","kind":"Node","metadata":{"name":")" + name + R"("}})")));
      presence_maker open = [on = lan, name](net::lan::presence::listener heard) {
        return std::unique_ptr<net::lan::presence>(new simulated_presence(on, name, std::move(heard)));
      };
      speakers[name] = own(sys.spawn(speaker, dir, speaker_config{"c", name, open}));
    }
    pass(100ms);
  }
  void elect() {
    for (auto& each : elected)
      caf::anon_send_exit(each, caf::exit_reason::kill);
    const auto builtin = own(sys.spawn(provider, dir, *policies::load_balancer::parse_pool("192.0.2.9")));
    elected = {builtin, own(sys.spawn(cloud::controller, env, dir, cloud::controller_config{}))};
    actors::notify(builtin, nodes_atom::value, share(node_list{}));
  }
  void add(const std::string& name) {
    call(apiserver::create(apiserver::admin(), services,
                           object(R"({"apiVersion":"v1","kind":"Service","metadata":{"namespace":"a","name":")" + name +
                                  R"("},"spec":{"type":"LoadBalancer","ports":[{"port":80}]}})")));
    pass(100ms);
  }
  void drop(const std::string& name) {
    call(apiserver::remove(apiserver::admin(), services, {"a", name}));
    pass(100ms);
  }
  std::string address_of(const std::string& name) {
    auto service = call(apiserver::get(apiserver::admin(), services, {"a", name})).object;
    return std::string(policies::services::ingress_of(*service)[0].ip());
  }
  std::string holders() const {
    std::string out;
    for (auto& [name, presence] : *lan)
      if (presence->plugged && !presence->held.empty()) out += name;
    return out;
  }
  /// Messages that controller, provider and speakers get in ten minutes.
  std::uint64_t messages_at_rest() {
    auto count = [] {
      std::uint64_t all = 0;
      for (auto& row : probe_table::instance().rows())
        for (std::string_view name : {"cloud_controller", "builtin_provider", "speaker"})
          if (row.name == name) all += row.handled;
      return all;
    };
    pass(35s); // The limits of the last requests run out.
    const auto before = count();
    for (int second = 0; second < 600; ++second) {
      sched.advance_time(1s);
      run();
    }
    return count() - before;
  }
};

TEST_F(load_balancer_test, an_address_passes_to_who_waits_also_under_another_leader_and_then_all_is_still) {
  add("web");
  add("late");
  EXPECT_EQ(address_of("web"), "192.0.2.9");
  elect();
  pass(1s);
  EXPECT_EQ(address_of("web") + "," + address_of("late"), "192.0.2.9,");
  drop("web");
  EXPECT_EQ(address_of("late"), "192.0.2.9");
  drop("late");
  EXPECT_TRUE(call(apiserver::list(apiserver::admin(), services)).items.empty());
  EXPECT_TRUE(lan->empty());
  EXPECT_EQ(messages_at_rest(), 0u);
}

TEST_F(load_balancer_test, an_address_moves_from_a_silent_node_in_time_and_from_one_that_stops_at_once) {
  add("web");
  pass(5s);
  const auto first = holders();
  ASSERT_EQ(first.size(), 2u) << first;
  lan->at(first)->plugged = false;
  pass(1400ms);
  const auto second = holders();
  ASSERT_EQ(second.size(), 2u) << second;
  caf::anon_send_exit(speakers.at(second), caf::exit_reason::user_shutdown);
  pass(400ms);
  EXPECT_EQ(holders().size(), 2u) << holders();
}

TEST_F(load_balancer_test, an_impaired_host_releases_the_virtual_ip_only_if_another_server_is_fit) {
  call(apiserver::create(apiserver::admin(), namespaces,
                         object(R"({"apiVersion":"v1","kind":"Namespace","metadata":{"name":"kube-system"}})")));
  const presence_maker open = [on = lan](net::lan::presence::listener heard) {
    return std::unique_ptr<net::lan::presence>(new simulated_presence(on, "s1", std::move(heard)));
  };
  const auto vip = own(spawn_vip_speaker(sys, env, dir, {"c", "s1", {}, open}));
  actors::notify(vip, nodes_atom::value, share(node_list{{1, "s1", true}}));
  impairment_flag hung(env->fitness(), impairment::disk_hung);
  hung.set(true);
  pass(5s);
  EXPECT_EQ(holders(), "s1");
  env->fitness()->set_ranking({{}, true});
  pass(2s);
  EXPECT_EQ(holders(), "");
  hung.set(false);
  pass(5s);
  EXPECT_EQ(holders(), "s1");
}

TEST_F(load_balancer_test, reports_failing_probes_of_the_virtual_ip) {
  const presence_maker open = [on = lan](net::lan::presence::listener heard) {
    return std::unique_ptr<net::lan::presence>(new simulated_presence(on, "n1", std::move(heard)));
  };
  own(spawn_vip_speaker(sys, env, dir, {"c", "n1", {}, open}));
  pass(5s);
  EXPECT_FALSE(lists_problem(sys, "VirtualIPProbeFailed"));
  pass(27s);
  EXPECT_TRUE(lists_problem(sys, "VirtualIPProbeFailed"));
  call(apiserver::create(apiserver::admin(), namespaces,
                         object(R"({"apiVersion":"v1","kind":"Namespace","metadata":{"name":"kube-system"}})")));
  pass(2s);
  EXPECT_FALSE(lists_problem(sys, "VirtualIPProbeFailed"));
}

} // namespace
} // namespace troupe::actors::load_balancer
