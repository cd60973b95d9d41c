#include "actors/framework/base/span_buffer.hpp"
#include "actors/framework/controller/controller.hpp"
#include "actors/framework/informer/cause.hpp"
#include "tests/support/actor_fixture.hpp"
#include "tests/support/fake_api.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::informer {
namespace {

struct change_cause_test : actor_fixture {
  static object_handle version(const std::string& name, std::int64_t revision = 1, const std::string& uid = "u") {
    return api::object::make({{"metadata", {{"name", name}, {"uid", uid}}}}, revision);
  }
  tracing::context begin(std::uint64_t id, tracing::trace_kind kind = tracing::trace_kind::requested) const {
    return spans->begin({0, id}, kind, std::chrono::minutes(10));
  }
  change traced(const tracing::context& cause, change made) {
    const tracing::scope write(sys, cause, "write");
    tracing::note_cause(change_key(made));
    return made;
  }
  void start_controller() {
    actors::notify(dir, offer_atom::value, std::string("apiserver"),
                   caf::actor_cast<caf::strong_actor_ptr>(own(sys.spawn(fake_api, &log))));
    controller::binding recording{.name = "recording", .types = {type}, .keys = nullptr, .plan = nullptr};
    recording.keys = [](const auto&, const change& c, const auto&, const auto& add) { add(c.after->key()); };
    recording.plan = [this](const controller::tables&, const api::object_key& key, api::time_point) {
      passes.push_back(key.name + std::to_string(tracing::current().trace.low));
      policies::controllers::plan out{};
      if (key.name == "delayed") out.look_again_after(std::chrono::seconds(10));
      return out;
    };
    loop = own(sys.spawn(controller::controller, std::move(recording), env, dir, controller::controller_config{}));
    run();
  }
  void publish(std::vector<change> changes) {
    actors::notify(loop, changed_atom::value, share(update{type, false, 1, std::move(changes)}));
    run();
  }
  [[nodiscard]] std::vector<std::string> milestones(std::uint64_t id) const {
    std::vector<std::string> out;
    const auto batch = spans->read({0, id});
    for (const auto& each : batch.spans)
      if (each.milestone) out.push_back(each.detail);
    return out;
  }

  const api::group_resource type{"", "services"};
  std::shared_ptr<tracing::span_buffer> spans = tracing::span_buffer::of(sys);
  api_log log;
  std::vector<std::string> passes; ///< The key and the trace of each
  caf::actor loop;
};

TEST_F(change_cause_test, only_the_key_of_a_removal_is_the_same_for_all_versions) {
  EXPECT_NE(change_key(*version("a", 1), false), change_key(*version("a", 2), false));
  EXPECT_NE(change_key(*version("a"), false), change_key(*version("a"), true));
  EXPECT_EQ(change_key(change{version("a", 1), {}}), change_key(*version("a", 2), true));
  EXPECT_NE(change_key(*version("a"), true), change_key(*version("a", 1, "recreated"), true));
}

TEST_F(change_cause_test, each_key_of_an_update_runs_in_its_own_trace) {
  start_controller();
  publish({traced(begin(1), {{}, version("a")}), change{{}, version("b")}, traced(begin(2), {{}, version("c")})});
  publish({change{version("a"), version("a", 2)}});
  EXPECT_THAT(passes, testing::ElementsAre("a1", "b0", "c2", "a0"));
}

TEST_F(change_cause_test, sampled_and_untraced_changes_do_not_replace_a_requested_trace) {
  start_controller();
  publish({traced(begin(1), {{}, version("a")}),
           traced(begin(2, tracing::trace_kind::sampled), {version("a"), version("a", 2)}),
           change{version("a", 2), version("a", 3)}});
  EXPECT_THAT(passes, testing::ElementsAre("a1"));
}

TEST_F(change_cause_test, a_delay_continues_the_trace_only_when_it_is_due) {
  start_controller();
  publish({traced(begin(1), {{}, version("delayed")})});
  publish({change{version("delayed"), version("delayed", 2)}});
  pass(std::chrono::seconds(11));
  EXPECT_THAT(passes, testing::ElementsAre("delayed1", "delayed0", "delayed1"));
}

TEST_F(change_cause_test, a_sync_gives_its_milestone_to_the_changes_before_its_start) {
  const tracing::scope outer(sys, begin(9), "test");
  tracing::batch_causes causes;
  const auto add = [&](std::uint64_t id, const std::string& subject) {
    const tracing::scope changed(begin(id), "changed");
    causes.add(subject);
  };
  add(1, "a");
  const auto failed = causes.begin("sync");
  add(2, "b");
  const auto retried = causes.begin("sync");
  add(3, "c");
  causes.finish("applied", tracing::category::outside);
  EXPECT_THAT(milestones(1), testing::ElementsAre("a"));
  EXPECT_THAT(milestones(2), testing::ElementsAre("b"));
  EXPECT_THAT(milestones(3), testing::IsEmpty());
}

} // namespace
} // namespace troupe::actors::informer
