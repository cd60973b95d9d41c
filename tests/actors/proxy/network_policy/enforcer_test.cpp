#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/proxy/network_policy/enforcer.hpp"
#include "policies/proxy/interface/peer.hpp"
#include "tests/support/actor_fixture.hpp"
#include "tests/support/problems.hpp"

namespace troupe::actors::network_policy {
namespace {

using namespace std::chrono_literals;
namespace model = policies::network_policy;

struct fake_state {
  static inline const char* name = "fake";
};

struct enforcer_test : actor_fixture {
  std::vector<model::change> jobs;
  std::vector<std::string> reasons;
  int checks = 0;
  bool lost = false, broken = false;
  enforcer_actor enforcer;
  api::object_ptr policy = api::object::parse(R"({"metadata": {"namespace": "a", "name": "p"}, "spec": {}})");

  /// Kernel and event recorder.
  static caf::behavior fake(stateful<fake_state>*, enforcer_test* test) {
    return {[=](write_atom, const kernel_job& job) -> caf::result<bool> {
              if (test->broken) return make_error(errc::unavailable, "no buffer space");
              test->jobs.push_back(*job.what);
              test->lost = false;
              return !job.what->after->idle();
            },
            [=](status_atom) { return ++test->checks && !test->lost; },
            [=](event_atom, const shared<events::report>& r) { test->reasons.push_back(r->what.reason); }};
  }
  enforcer_test() {
    actors::notify(dir, offer_atom::value, std::string("events"),
                   caf::actor_cast<caf::strong_actor_ptr>(own(sys.spawn(fake, this))));
    auto make = [this](caf::local_actor& parent) { return caf::actor_cast<kernel_actor>(parent.spawn(fake, this)); };
    enforcer = own(spawn_enforcer(*self.ptr(), dir, {"n1", make}));
    for (auto& type : {model::peers_type, {"", "pods"}, {"", "namespaces"}})
      update(type, true, {});
  }
  ~enforcer_test() override { enforcer = nullptr; }
  void update(const api::group_resource& type, bool replace, std::vector<informer::change> changes) {
    actors::notify(enforcer, changed_atom::value, share(informer::update{type, replace, 1, std::move(changes)}));
    pass(30ms);
  }
};

TEST_F(enforcer_test, without_policies_it_clears_once_and_then_rests) {
  EXPECT_TRUE(jobs.empty()) << "the table of the last process stays until everything is known";
  auto actors = probe_table::instance().rows().size();
  update(model::policies_type, true, {});
  ASSERT_EQ(jobs.size(), 1u);
  update(model::policies_type, false, {{{}, policy}});
  EXPECT_EQ(probe_table::instance().rows().size(), actors + 1);
  update(model::policies_type, true, {});
  EXPECT_TRUE(jobs.back().after->idle());
  pass(70s);
  EXPECT_EQ(checks, 0);
  EXPECT_EQ(probe_table::instance().rows().size(), actors) << "the kernel's thread has ended";
  EXPECT_FALSE(sched.has_pending_timeout());
}

TEST_F(enforcer_test, a_table_that_is_lost_or_refused_is_written_whole) {
  update(model::policies_type, true, {{{}, policy}});
  lost = true;
  pass(3s);
  ASSERT_EQ(jobs.size(), 2u);
  EXPECT_TRUE(!jobs[1].before && jobs[1].after->closed[model::inbound]);
  lost = broken = true;
  pass(3s);
  EXPECT_EQ(reasons.at(0), "NotEnforced");
  broken = false;
  pass(10s);
  ASSERT_EQ(jobs.size(), 3u);
  EXPECT_FALSE(jobs[2].before);
}

TEST_F(enforcer_test, a_selected_pod_starts_only_when_its_policy_is_enforced) {
  const auto response_for = [this](const char* ns, const std::function<void()>& meanwhile) {
    const auto response = std::make_shared<std::string>("none");
    own(sys.spawn([this, ns, response](caf::event_based_actor* kubelet) {
      kubelet
          ->request(caf::actor_cast<caf::actor>(enforcer), caf::infinite, make_atom::value,
                    fmt::format(R"({{"namespace": "{}", "labels": {{}}}})", ns))
          .then([response](const std::string& text) { *response = text; });
    }));
    pass(1ms);
    meanwhile();
    return *response;
  };
  EXPECT_EQ(response_for("a", [this] { pass(6s); }), "the node has not received the NetworkPolicies yet");
  broken = true;
  EXPECT_EQ(response_for("a", [this] { update(model::policies_type, true, {{{}, policy}}); }).substr(0, 44),
            "the node cannot enforce the NetworkPolicy p:");
  EXPECT_EQ(response_for("b", [] {}), "") << "no policy selects it";
  broken = false;
  pass(10s);
  EXPECT_EQ(response_for("a", [] {}), "");
}

TEST_F(enforcer_test, a_warning_is_repeated_before_its_event_expires) {
  api::json::array peers, ports;
  for (int i = 1; i <= 101; ++i) {
    peers.push_back(api::json::object{{"podSelector", {{"matchLabels", {{"n", std::to_string(i)}}}}}});
    ports.push_back(api::json::object{{"port", i}});
  }
  auto large = policy->body();
  large["spec"] = {{"ingress", api::json::array{api::json::object{{"from", peers}, {"ports", ports}}}}};
  update(model::policies_type, true, {{{}, api::object::parse(api::json::serialize(large))}});
  EXPECT_EQ(reasons, std::vector<std::string>(1, "TooManyRules"));
  pass(31min);
  EXPECT_EQ(reasons, std::vector<std::string>(2, "TooManyRules"));
}

TEST_F(enforcer_test, reports_a_lasting_failure_until_it_ends) {
  broken = true;
  update(model::policies_type, true, {{{}, policy}});
  pass(5s);
  EXPECT_FALSE(lists_problem(sys, "NetworkPoliciesNotEnforced"));
  pass(70s);
  EXPECT_TRUE(lists_problem(sys, "NetworkPoliciesNotEnforced"));
  broken = false;
  pass(40s);
  EXPECT_FALSE(lists_problem(sys, "NetworkPoliciesNotEnforced"));
}

} // namespace
} // namespace troupe::actors::network_policy
