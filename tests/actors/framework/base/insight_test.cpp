#include "actors/framework/base/insight.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/trace.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <gmock/gmock.h>

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

struct quiet_state { static inline const char* name = "quiet"; };
caf::behavior quiet(stateful<quiet_state>*, std::shared_ptr<std::vector<int>> heard) {
  return {[=](int x) { heard->push_back(x); }, [](data_atom, const std::string&) {}};
}
struct minder_state { static inline const char* name = "minder"; };
caf::behavior minder(stateful<minder_state>* self, caf::actor watched, caf::actor linked, caf::actor asked) {
  self->monitor(watched);
  self->link_to(linked);
  self->request(asked, 1s, 1).then([] {}, [](caf::error&) {});
  return {[](start_atom) {}};
}

struct insight_test : testing::Test {
  struct config : caf::actor_system_config {
    config() { set("scheduler.policy", caf::atom("testing")); }
  } cfg;
  caf::actor_system sys{cfg};
  caf::scheduler::test_coordinator& sched = dynamic_cast<caf::scheduler::test_coordinator&>(sys.scheduler());
  std::shared_ptr<std::vector<int>> heard = std::make_shared<std::vector<int>>();
  std::vector<caf::actor> all{sys.spawn(quiet, heard), sys.spawn(quiet, heard), sys.spawn(quiet, heard)};

  ~insight_test() override {
    for (auto& a : all) caf::anon_send_exit(a, caf::exit_reason::kill);
    run();
    sched.clock().cancel_all();
  }
  void run() {
    while (sched.try_run_once()) {
    }
  }
  std::string waiting(const caf::actor& in) {
    caf::scoped_actor self{sys};
    expect_question(in);
    self->send<caf::message_priority::high>(in, waiting_atom::value);
    run();
    std::string out = "no answer";
    self->receive([&](const std::string& types) { out = types; },
                  [&](caf::error& e) { out = text_of(e); }, caf::after(0s) >> [] {});
    return out;
  }
};

TEST_F(insight_test, it_is_known_who_observes_whom_and_whom_an_actor_asks) {
  auto watched = all[0], linked = all[1], asked = all[2];
  auto m = sys.spawn(minder, watched, linked, asked);
  all.push_back(m);
  run();
  using testing::ElementsAre, testing::IsEmpty;
  auto b = bonds_of(m);
  EXPECT_THAT(b.monitors, ElementsAre(watched.id()));
  EXPECT_THAT(b.linked_with, ElementsAre(linked.id()));
  EXPECT_THAT(b.asks, ElementsAre(asked.id()));
  EXPECT_FALSE(b.asks_elsewhere);
  EXPECT_THAT(b.monitored_by, IsEmpty());
  EXPECT_THAT(bonds_of(watched).monitored_by, ElementsAre(m.id()));
  EXPECT_THAT(bonds_of(linked).linked_with, ElementsAre(m.id()));
  EXPECT_THAT(bonds_of(asked).monitored_by, IsEmpty());
}

TEST_F(insight_test, a_paused_actor_tells_what_waits_and_keeps_it) {
  auto& a = all[0];
  run();
  ASSERT_TRUE(pause(a, 60s));
  EXPECT_TRUE(paused_actors().contains(a.id()));
  for (int i = 1; i <= 3; ++i) actors::notify(a, i);
  actors::notify(a, data_atom::value, std::string("secret"));
  run();
  constexpr auto wanted = R"j([{"type":"(@i32)","count":3},{"type":"data(string)","count":1}])j";
  EXPECT_EQ(waiting(a), wanted);
  EXPECT_EQ(waiting(a), wanted) << "nothing is lost by the question";
  EXPECT_TRUE(heard->empty());
  EXPECT_TRUE(wake(a));
  run();
  EXPECT_THAT(*heard, testing::ElementsAre(1, 2, 3));
  EXPECT_EQ(waiting(a), "[]");
  EXPECT_FALSE(paused_actors().contains(a.id()));
}

TEST_F(insight_test, an_actor_that_works_tells_what_is_still_to_come) {
  actors::notify(all[0], 1);
  actors::notify(all[0], 2);
  EXPECT_EQ(waiting(all[0]), R"j([{"type":"(@i32)","count":2}])j") << "the question is urgent";
  EXPECT_EQ(heard->size(), 2U);
}

} // namespace
} // namespace troupe::actors
