#include "actors/runtime/backend.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/json_codec.hpp"
#include <cstdlib>
#include <filesystem>
#include <gtest/gtest.h>

namespace troupe::actors::runtime {
namespace {

TEST(json_codec, a_record_survives_its_state_file) {
  container_record r;
  auto& c = r.status.config;
  r.status.id = "c1", r.status.state = container_state::running, r.status.pid = 77, r.start_ticks = 1ull << 40;
  c.name = "web", c.args = {"a", "b \"c\""}, c.env = {{"B", "2"}, {"A", "1"}}, c.labels = {{"x", "y"}};
  c.mounts = {{"/h", "/c", true, policies::oci::propagation::bidirectional}};
  c.secure.run_as_user = 1000, c.secure.add_capabilities = {"NET_ADMIN"}, c.limits.oom_score_adj = -997;
  container_record back;
  ASSERT_TRUE(from_json(to_json(r), back));
  EXPECT_EQ(to_json(back), to_json(r));
  EXPECT_EQ(back.status.config.env, c.env) << "in order";
  EXPECT_EQ(back.status.config.mounts.at(0).spread, policies::oci::propagation::bidirectional);
  EXPECT_EQ(back.status.config.secure.run_as_user, 1000);
  EXPECT_EQ(back.status.config.limits.oom_score_adj, -997);
  EXPECT_EQ(back.start_ticks, 1ull << 40);
  EXPECT_NE(to_json(r).find(R"("start_ticks":1099511627776)"), std::string::npos);
}

constexpr const char* released_directory = TROUPE_TEST_DATA "/runtime/c1b71eab";

api::json::value released_state(const std::string& name) {
  return api::json::parse(files::read(std::string(released_directory) + "/" + name).value_or(""));
}

void erase_state_keys(api::json::value& state, const char* pointer, std::initializer_list<const char*> keys) {
  for (const auto* key : keys)
    EXPECT_EQ(state.at_pointer(pointer).as_object().erase(key), 1u) << key;
}

TEST(json_codec, a_released_sandbox_is_saved_with_the_same_keys_and_values) {
  const auto released = api::json::serialize(released_state("sandbox.json"));
  sandbox_record record;
  ASSERT_TRUE(from_json(released, record));
  EXPECT_EQ(record.status.config.ports.at(0).host_port, 18080);
  EXPECT_EQ(to_json(record), released);
}

TEST(json_codec, a_released_container_is_saved_with_the_same_keys_and_values) {
  const auto released = released_state("container.json");
  container_record record;
  ASSERT_TRUE(from_json(api::json::serialize(released), record));
  EXPECT_EQ(record.status.state, container_state::running);
  EXPECT_EQ(record.status.config.secure.run_as_group, 2000);
  auto saved = api::json::parse(to_json(record));
  erase_state_keys(saved, "/status/config/secure", {"run_as_non_root"}); // This key is newer than the release.
  EXPECT_TRUE(saved == released) << api::json::serialize(saved);
}

TEST(json_codec, only_keys_that_the_first_release_lacked_may_be_missing) {
  auto state = released_state("container.json");
  erase_state_keys(state, "/status", {"uid", "gid", "groups"});
  erase_state_keys(state, "/status/config", {"cdi_devices"});
  erase_state_keys(state, "/status/config/limits", {"swap_limit_bytes", "huge_pages"});
  erase_state_keys(state, "/status/config/secure", {"only_these_groups", "app_armor", "se_linux"});
  erase_state_keys(state, "/status/config/mounts/0", {"below", "image", "image_path"});
  container_record oldest, damaged;
  ASSERT_TRUE(from_json(api::json::serialize(state), oldest));
  EXPECT_EQ(oldest.status.uid, -1);
  erase_state_keys(state, "/status/config/mounts/0", {"read_only"});
  EXPECT_FALSE(from_json(api::json::serialize(state), damaged));
  EXPECT_EQ(damaged.status.id, "");
}

TEST(json_codec, a_state_file_without_a_required_key_is_used_and_reported) {
  auto directory = ::testing::TempDir() + "state-XXXXXX";
  ASSERT_TRUE(::mkdtemp(directory.data()));
  auto state = released_state("container.json");
  erase_state_keys(state, "/status", {"created_us"});
  EXPECT_TRUE(files::write(directory + "/state.json", api::json::serialize(state)));
  container_record record;
  std::vector<health::problem> incidents;
  EXPECT_TRUE(read_state(directory, record, &incidents));
  EXPECT_EQ(record.status.state, container_state::running);
  EXPECT_EQ(record.status.config.secure.run_as_group, 2000);
  EXPECT_EQ(incidents.size(), 1u);
  std::filesystem::remove_all(directory);
}

TEST(json_codec, files_of_other_versions_are_read) {
  auto state = released_state("sandbox.json");
  erase_state_keys(state, "/status/config", {"privileged", "handler", "first_user"});
  state.as_object()["status"].as_object()["unknown"].emplace_object();
  state.as_object()["new"] = 1;
  state.as_object()["pause_pid"] = "text";
  sandbox_record r;
  r.status.config.handler = "keep";
  ASSERT_TRUE(from_json(api::json::serialize(state), r));
  EXPECT_EQ(r.status.config.name, "web");
  EXPECT_TRUE(r.status.ready);
  EXPECT_EQ(r.status.config.handler, "keep");
  EXPECT_EQ(r.pause_pid, 0u);
  EXPECT_FALSE(from_json("{", r));
  EXPECT_FALSE(from_json("[]", r));
  std::vector<std::string> list;
  EXPECT_FALSE(from_json("{}", list)) << "a damaged list is not an empty one";
}

} // namespace
} // namespace troupe::actors::runtime
