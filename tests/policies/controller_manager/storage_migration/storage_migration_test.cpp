#include "policies/controller_manager/storage_migration/pace.hpp"
#include "policies/controller_manager/storage_migration/storage_migration.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::storage_migration {
namespace {

api::object_ptr migration_of(std::string_view group, std::string_view resource) {
  return controllers::object(fmt::format("{{'metadata':{{'name':'m','uid':'u','creationTimestamp':'{}'}},"
                                         "'spec':{{'resource':{{'group':'{}','resource':'{}'}}}}}}",
                                         api::format_time(controllers::noon()), group, resource));
}

api::object_ptr crd_at(int generation) {
  return api::object::make(controllers::document(fmt::format(
                               "{{'metadata':{{'uid':'d','generation':{}}},'spec':{{'versions':[{{'name':'v1'}},"
                               "{{'name':'v2','storage':true}}]}},'status':{{'storedVersions':['v1','v2']}}}}",
                               generation)),
                           7);
}

TEST(storage_migration, finds_the_stored_type) {
  const auto target = [](std::string_view group, std::string_view resource, int seconds) {
    const auto found = target_of(*migration_of(group, resource), schema::registry::builtin(),
                                 controllers::noon() + std::chrono::seconds(seconds));
    return found ? (*found)->resource.text() : found.error().permanent ? "fails" : "waits";
  };
  EXPECT_EQ(target("events.k8s.io", "events", 0), "events");
  EXPECT_EQ(target("metrics.k8s.io", "pods", 0), "fails");
  EXPECT_EQ(target("example.com", "things", 59), "waits");
  EXPECT_EQ(target("example.com", "things", 60), "fails");
}

TEST(storage_migration, a_checkpoint_is_valid_for_one_migration_and_crd_generation) {
  const auto migration = migration_of("example.com", "things");
  auto saved = checkpoint_patch(*migration, {checkpoint_of(*migration, crd_at(1).get()).pass, "next", 8});
  EXPECT_EQ(checkpoint_of(*api::object::make(saved), crd_at(1).get()).continue_token, "next");
  EXPECT_EQ(checkpoint_of(*api::object::make(saved), crd_at(2).get()).continue_token, "");
  api::set_at(saved, {"metadata", "uid"}, "copy");
  EXPECT_EQ(checkpoint_of(*api::object::make(saved), crd_at(1).get()).continue_token, "");
}

TEST(storage_migration, pages_are_bounded) {
  EXPECT_EQ(next_page_size(8, 8000), 16U);
  EXPECT_EQ(next_page_size(128, 8000), 128U);
  EXPECT_EQ(next_page_size(8, 12U << 20U), 1U);
  EXPECT_EQ(next_page_size(0, 0), 1U);
}

TEST(storage_migration, only_success_removes_stored_versions) {
  const auto now = controllers::noon();
  const auto running = api::object::make(definition_patch(*crd_at(1), "m", phase::running, now));
  EXPECT_TRUE(definition_patch(*running, "m", phase::running, now).empty());
  EXPECT_TRUE(definition_patch(*running, "other", phase::failed, now).empty());
  const auto failed = definition_patch(*running, "m", phase::failed, now);
  EXPECT_EQ(api::list_at(failed, {"status", "storedVersions"}).size(), 2U);
  const auto done = definition_patch(*crd_at(1), "m", phase::succeeded, now);
  EXPECT_EQ(api::json::serialize(done.at("status").at("storedVersions")), R"(["v2"])");
  EXPECT_EQ(api::string_at(done, {"metadata", "resourceVersion"}), "7");
}

TEST(storage_migration_pace, a_failure_shrinks_the_page_and_doubles_the_delay_until_a_step_succeeds) {
  const queueing::instant now(std::chrono::seconds(100));
  migration_pace pace;
  EXPECT_TRUE(pace.is_due(now));
  pace.step_failed(now);
  pace.step_failed(now);
  EXPECT_EQ(pace.page_size(), 1U);
  EXPECT_FALSE(pace.is_due(now + std::chrono::milliseconds(499)));
  EXPECT_TRUE(pace.is_due(now + std::chrono::milliseconds(500)));
  pace.migration_deleted();
  EXPECT_TRUE(pace.is_due(now) && pace.is_retry());
  pace.step_succeeded();
  EXPECT_FALSE(pace.is_retry());
}

} // namespace
} // namespace troupe::policies::storage_migration
