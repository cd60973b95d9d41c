#include "actors/framework/controller/controller.hpp"
#include "tests/support/actor_fixture.hpp"
#include "tests/support/fake_api.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::controller {
namespace {

/// Runs a controller whose keys are the UIDs of the changed objects.
struct controller_loop_test : actor_fixture {
  controller_loop_test() {
    actors::notify(dir, offer_atom::value, std::string("apiserver"),
                   caf::actor_cast<caf::strong_actor_ptr>(own(sys.spawn(fake_api, &log))));
    binding recording{.name = "recording", .types = {type}, .keys = add_uid, .plan = nullptr};
    recording.plan = [this](const tables&, const api::object_key& key, api::time_point) {
      planned.push_back(key.name);
      return controllers::plan{};
    };
    loop = own(sys.spawn(controller, std::move(recording), env, dir, controller_config{}));
  }

  static void add_uid(const api::group_resource&, const informer::change& c, const tables&, const enqueue& add) {
    add({"", std::string((c.after ? c.after : c.before)->uid())});
  }

  /// Sends a complete list, given as UIDs by name, and returns the keys that the controller then plans.
  std::vector<std::string> list(const std::map<std::string, std::string>& uids) {
    informer::update all{type, true, 1, {}};
    for (const auto& [name, uid] : uids)
      all.changes.push_back({{}, api::object::make({{"metadata", {{"name", name}, {"uid", uid}}}})});
    actors::notify(loop, changed_atom::value, share(std::move(all)));
    run();
    return std::exchange(planned, {});
  }

  const api::group_resource type{"", "nodes"};
  api_log log;
  std::vector<std::string> planned;
  caf::actor loop;
};

TEST_F(controller_loop_test, a_new_list_reports_the_objects_that_were_deleted_or_recreated) {
  using testing::UnorderedElementsAre;
  EXPECT_THAT(list({{"kept", "1"}, {"deleted", "2"}, {"recreated", "3"}}), UnorderedElementsAre("1", "2", "3"));
  EXPECT_THAT(list({{"kept", "1"}, {"recreated", "4"}}), UnorderedElementsAre("1", "2", "3", "4"));
  EXPECT_THAT(list({}), UnorderedElementsAre("1", "4"));
}

} // namespace
} // namespace troupe::actors::controller
