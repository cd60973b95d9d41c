#include "tests/support/api_fixture.hpp"

namespace troupe::actors::apiserver {
namespace {

struct invalid_text : api_fixture {
  invalid_text() { start_api(); }
  const resource_path roles{"rbac.authorization.k8s.io", "v1", "roles"};
};

TEST_F(invalid_text, a_write_reads_back_and_repeating_it_changes_nothing) {
  auto body = object(R"({"metadata":{"namespace":"a","name":"c"}})");
  api::set_at(body, {"data", "a"}, "Ger\xe4t");
  ASSERT_EQ(call(create(admin(), config_maps, body)).code, 201);
  auto patch = *merge_patch(admin(), config_maps, {"a", "c"}, {{"data", {{"b", "\xff"}}}});
  patch.query["fieldManager"] = std::string(128, '\xe4');
  const auto request = share(std::move(patch));
  const auto written = call(request);
  ASSERT_EQ(written.code, 200);
  const auto stored = call(get(admin(), config_maps, {"a", "c"})).object;
  EXPECT_EQ(stored->body(), written.object->body());
  EXPECT_EQ(stored->body().at("data"), object(R"({"a":"Ger\ufffdt","b":"\ufffd"})"));
  EXPECT_EQ(call(request).object->revision(), stored->revision());
}

TEST_F(invalid_text, a_generated_name_is_cut_between_characters) {
  const std::string prefix(57, 'a');
  const auto created =
      call(create(admin(), roles, {{"metadata", {{"namespace", "a"}, {"generateName", prefix + "\u65e5"}}}}));
  ASSERT_EQ(created.code, 201);
  EXPECT_EQ(created.object->name().size(), prefix.size() + 5);
  EXPECT_EQ(call(remove(admin(), roles, created.object->key())).code, 200);
}

} // namespace
} // namespace troupe::actors::apiserver
