#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/proxy/ingress/router.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include "tests/support/actor_fixture.hpp"

namespace troupe::actors::ingress {
namespace {

using namespace std::chrono_literals;
using policies::ingress::served_type;
using texts = std::vector<std::string>;

struct fake_state {
  static inline const char* name = "fake";
};

struct router_test : actor_fixture {
  std::vector<proxy_job> jobs;
  texts reasons;
  std::string failure;
  bool lost = false;
  router_actor router;
  api::object_ptr ingress = api::object::parse(R"({"metadata": {"namespace": "a", "name": "i"},
    "spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}})");

  /// Driver and event recorder.
  static caf::behavior fake(stateful<fake_state>*, router_test* test) {
    return {[=](write_atom, const proxy_job& job) {
              test->jobs.push_back(job);
              test->lost = false;
              return proxy_report{{.running = job.table && test->failure.empty(), .reason = test->failure}};
            },
            [=](status_atom) { return !test->lost; },
            [=](event_atom, const shared<events::report>& r) { test->reasons.push_back(r->what.reason); }};
  }
  router_test() {
    actors::notify(dir, offer_atom::value, std::string("events"),
                   caf::actor_cast<caf::strong_actor_ptr>(own(sys.spawn(fake, this))));
    auto make = [this](caf::local_actor& parent) { return caf::actor_cast<driver_actor>(parent.spawn(fake, this)); };
    router = own(spawn_router(*self.ptr(), dir, {.node_name = "n1", .make_driver = make}));
    for (auto* type : {"services", "endpointslices.discovery.k8s.io", "nodes"})
      update(api::parse_group_resource(type), true, {});
  }
  ~router_test() override { router = nullptr; }
  void update(const api::group_resource& type, bool replace, std::vector<informer::change> changes) {
    actors::notify(router, changed_atom::value, share(informer::update{type, replace, 1, std::move(changes)}));
    pass(50ms);
  }
};

TEST_F(router_test, the_proxy_runs_only_while_there_is_an_ingress) {
  EXPECT_TRUE(jobs.empty()) << "the proxy of the last process stays until everything is known";
  auto actors = probe_table::instance().rows().size();
  update(served_type, true, {{{}, ingress}});
  EXPECT_TRUE(jobs.at(0).table);
  update({"", "services"}, false, {{{}, api::object::parse(R"({"metadata": {"namespace": "a", "name": "other"}})")}});
  update(served_type, false, {{ingress, {}}});
  pass(70s);
  ASSERT_EQ(jobs.size(), 2u);
  EXPECT_FALSE(jobs[1].table);
  EXPECT_EQ(probe_table::instance().rows().size(), actors) << "the driver's thread has ended";
  EXPECT_FALSE(sched.has_pending_timeout());
}

TEST_F(router_test, a_proxy_that_fails_or_ends_is_tried_again_and_each_problem_told_once) {
  failure = "ProxyNotInstalled";
  update(served_type, true, {{{}, ingress}});
  pass(5s);
  EXPECT_GT(jobs.size(), 2u);
  EXPECT_EQ(reasons, (texts{"ProxyNotInstalled", "ServiceNotFound"}));
  failure.clear();
  pass(11s);
  jobs.clear();
  pass(11s);
  EXPECT_TRUE(jobs.empty());
  lost = true;
  pass(3s);
  EXPECT_EQ(jobs.size(), 1u);
  EXPECT_EQ(reasons.size(), 2u);
}

} // namespace
} // namespace troupe::actors::ingress
