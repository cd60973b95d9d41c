#include "actors/framework/base/send.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/metrics/collector.hpp"
#include "tests/support/actor_fixture.hpp"
#include <fmt/format.h>

namespace troupe::actors::metrics {
namespace {

using namespace std::chrono_literals;

struct node_state {
  static inline const char* name = "kubelet";
};
caf::behavior node(stateful<node_state>*, const std::string& name, int* asked) {
  return {[=](stats_atom) {
    ++*asked;
    return fmt::format(R"({{"node":{{"metadata":{{"name":"{0}"}}}},
        "pods":[{{"metadata":{{"namespace":"d","name":"on-{0}"}}}}]}})",
                       name);
  }};
}

struct collector_test : actor_fixture {
  int asked = 0;
  metrics_actor subject;

  void SetUp() override {
    for (std::string name : {"a", "b"})
      actors::notify(dir, offer_atom::value, "kubelet/" + name,
                     caf::actor_cast<caf::strong_actor_ptr>(own(caf::actor(sys.spawn(node, name, &asked)))));
    subject = own(sys.spawn(collector, dir, collector_config{}));
    run();
  }
  void TearDown() override { subject = nullptr; }

  figures read(std::vector<std::string> nodes) {
    figures out;
    self->send(caf::actor_cast<caf::actor>(subject), read_atom::value, share(std::move(nodes)));
    bool answered = false;
    for (int i = 0; i < 100 && !answered; ++i) {
      run();
      self->receive(
          [&](shared<figures>& all) {
            out = *all;
            answered = true;
          },
          caf::after(0ms) >> [] {});
      if (!answered) pass(10ms);
    }
    EXPECT_TRUE(answered);
    return out;
  }
};

TEST_F(collector_test, asks_the_nodes_that_are_wanted) {
  auto got = read({"a"});
  ASSERT_EQ(got.size(), 1u);
  EXPECT_EQ(api::string_at(got.at("a")->node, {"metadata", "name"}), "a");
  EXPECT_TRUE(got.at("a")->pods.contains("d/on-a"));
  EXPECT_EQ(read({"a", "b"}).size(), 2u);
  EXPECT_EQ(asked, 2) << "what it knows is fresh";
  pass(6s);
  read({"a"});
  EXPECT_EQ(asked, 3);
}

TEST_F(collector_test, a_kubelet_never_learns_the_address_of_the_collector) {
  caf::actor_id caller = 0;
  const auto curious = own(caf::actor(sys.spawn([&caller](stateful<node_state>* me) -> caf::behavior {
    return {[me, &caller](stats_atom) {
      caller = me->current_sender()->id();
      return std::string("{}");
    }};
  })));
  actors::notify(dir, offer_atom::value, std::string("kubelet/c"), caf::actor_cast<caf::strong_actor_ptr>(curious));
  EXPECT_TRUE(read({"c"}).contains("c"));
  EXPECT_NE(caller, 0U);
  EXPECT_NE(caller, subject.id());
}

TEST_F(collector_test, a_node_that_is_away_holds_nobody_up) {
  auto got = read({"a", "gone"});
  EXPECT_TRUE(got.contains("a"));
  EXPECT_FALSE(got.contains("gone"));
  EXPECT_TRUE(read({}).empty());
}

TEST_F(collector_test, an_invalid_response_is_an_incident_for_an_hour) {
  const auto broken = own(sys.spawn(node, std::string("unescaped\""), &asked));
  actors::notify(dir, offer_atom::value, std::string("kubelet/c"), caf::actor_cast<caf::strong_actor_ptr>(broken));
  EXPECT_TRUE(read({"c"}).empty());
  EXPECT_EQ(health::problems_of(sys).at(0).reason, "NodeMetricsMissing");
  sched.advance_time(61min);
  EXPECT_TRUE(health::problems_of(sys).empty());
}

TEST_F(collector_test, a_report_is_about_its_sender_and_has_a_size_limit) {
  const auto misnamed = own(sys.spawn(node, std::string("a"), &asked));
  const auto oversized = own(sys.spawn(node, std::string(std::size_t{3} << 20, 'd'), &asked));
  actors::notify(dir, offer_atom::value, std::string("kubelet/c"), caf::actor_cast<caf::strong_actor_ptr>(misnamed));
  actors::notify(dir, offer_atom::value, std::string("kubelet/d"), caf::actor_cast<caf::strong_actor_ptr>(oversized));
  const auto got = read({"a", "c", "d"});
  EXPECT_EQ(api::string_at(got.at("c")->node, {"metadata", "name"}), "c");
  EXPECT_FALSE(got.contains("d"));
}

} // namespace
} // namespace troupe::actors::metrics
