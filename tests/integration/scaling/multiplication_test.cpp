// Inputs whose parts multiply: each has a limit, or costs no more than its size.
#include "policies/api/patch/strategic_merge.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include "policies/apiserver/managed_fields/entries.hpp"
#include "policies/apiserver/pipeline/write.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include "tests/integration/scaling/growth.hpp"
#include <fmt/format.h>
#include <gmock/gmock.h>

namespace troupe::policies::scaling {
namespace {

using testing::HasSubstr;

const schema::descriptor& pod_type() { return *schema::registry::builtin().find("", "v1", "pods"); }

json::array repeated_item(std::size_t count, std::string_view item) { return json::array(count, json::parse(item)); }

api::field_errors pod_errors(api::path where, json::array list) {
  auto body = sample_of(pod_type());
  api::set_at(body, where, std::move(list));
  auto& kind = kinds::of(pod_type().gvk);
  kind.defaults(body);
  return validation::validate_create(kind.valid, validation::scope::namespaced, body);
}

TEST(multiplication, validation_reports_at_most_a_thousand_errors) {
  EXPECT_EQ(pod_errors({"spec", "hostAliases"}, repeated_item(3000, R"({"ip":"x"})")).size(), 1000U);
}

TEST(multiplication, errors_that_show_a_whole_list_stop_at_a_mebibyte) {
  const auto errors =
      pod_errors({"metadata", "ownerReferences"},
                 repeated_item(3000, R"({"apiVersion":"v1","kind":"X","name":"n","uid":"1","controller":true})"));
  ASSERT_FALSE(errors.empty());
  EXPECT_THAT(errors.front().detail, HasSubstr("Only one reference can have Controller set to true"));
  EXPECT_LT(errors.size() * errors.front().value.size(), 2U << 20);
}

TEST(multiplication, a_pod_has_at_most_a_thousand_containers) {
  json::array more;
  for (int i = 0; i < 999; ++i)
    more.push_back({{"name", fmt::format("c{}", i)}, {"image", "i"}});
  EXPECT_TRUE(pod_errors({"spec", "initContainers"}, more).empty());
  more.push_back({{"name", "last"}, {"image", "i"}});
  const auto errors = pod_errors({"spec", "initContainers"}, more);
  ASSERT_EQ(errors.size(), 1U);
  EXPECT_EQ(errors.front().message(), "Too many: 1001: must have at most 1000 items");
}

TEST(multiplication, a_pod_has_at_most_a_thousand_volumes_and_sub_paths) {
  json::array volumes, mounts;
  const auto errors = [&] {
    auto body = sample_of(pod_type());
    api::set_at(body, {"spec", "volumes"}, volumes);
    body["spec"].at("containers").at(0).as_object()["volumeMounts"] = mounts;
    auto& kind = kinds::of(pod_type().gvk);
    kind.defaults(body);
    return validation::validate_create(kind.valid, validation::scope::namespaced, body);
  };
  for (int i = 0; i <= 1000; ++i) {
    if (i == 1000) {
      EXPECT_TRUE(errors().empty());
    }
    volumes.push_back({{"name", fmt::format("v{}", i)}, {"emptyDir", json::object()}});
    mounts.push_back({{"name", "v0"}, {"mountPath", fmt::format("/{}", i)}, {"subPath", "a"}});
  }
  const auto found = errors();
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[0].field, "spec.volumes");
  EXPECT_THAT(found[1].message(), HasSubstr("1001 volume mounts have a subPath"));
}

TEST(multiplication, defaults_of_a_limit_range_times_containers_have_a_limit) {
  struct one_range final : admission::lookup {
    api::object_ptr range;
    api::object_ptr find(const api::group_resource&, const api::object_key&) const override { return nullptr; }
    std::vector<api::object_ptr> list(const api::group_resource&, std::string_view) const override { return {range}; }
  } view;
  json::object limit{{"type", "Container"}}, range;
  for (int i = 0; i < 200; ++i)
    api::set_at(limit, {"default", fmt::format("example.com/r{}", i)}, "1");
  api::set_at(range, {"spec", "limits"}, json::array(1, json::value(limit)));
  view.range = api::object::make(range);
  for (const std::size_t containers : {2U, 501U}) {
    auto pod = sample_of(pod_type());
    api::set_at(pod, {"spec", "containers"}, repeated_item(containers, "{}"));
    admission::request request{.resource = admission::types::pods, .object = &pod};
    EXPECT_EQ(admission::apply_limit_ranges(request, view).has_value(), containers == 2);
  }
}

TEST(multiplication, a_long_label_is_not_copied_for_every_mention) {
  auto body = sample_of(pod_type());
  api::set_at(body, {"metadata", "labels", "long"}, json::value(std::string(100'000, 'x')));
  json::array constraints;
  constraints.push_back({{"labelSelector", json::object()}, {"matchLabelKeys", repeated_item(1000, R"("long")")}});
  api::set_at(body, {"spec", "topologySpreadConstraints"}, constraints);
  const strategy::random_source random = [] { return std::uint64_t{7}; };
  kinds::of(pod_type().gvk).prepare.create(body, {api::time_point(), random});
  EXPECT_LT(json::serialize(body).size(), 200'000U);
}

TEST(multiplication, files_of_a_volume_stop_at_their_limit) {
  auto large = api::object::make({{"data", {{"k", std::string(1000, 'x')}}}});
  const node::object_source source{.config_map = [&](std::string_view) { return large; }};
  const auto pod = api::object::make(sample_of(pod_type()));
  const auto content = [&](std::size_t items) {
    const json::object volume{{"configMap", {{"items", repeated_item(items, R"({"key":"k","path":"p"})")}}}};
    return node::volume_content(*pod, volume, source, {}, {}, 10'000);
  };
  EXPECT_TRUE(content(5));
  ASSERT_FALSE(content(11));
  EXPECT_THAT(content(11).error().message(), HasSubstr("the files in the volumes of the pod exceed"));
}

TEST(multiplication, a_strategic_patch_merges_into_one_item_a_few_times) {
  const auto merge = [](std::size_t count) {
    json::object change;
    api::set_at(change, {"spec", "containers"}, repeated_item(count, R"({"name":"c","env":[{"name":"E"}]})"));
    return patch::apply_strategic_merge(sample_of(pod_type()), change, patch::rules_of(*pod_type().type));
  };
  EXPECT_TRUE(merge(16));
  ASSERT_FALSE(merge(17));
  EXPECT_EQ(merge(17).error().message, R"(the patch has more than 16 list items with name "c"; combine them into one)");
}

TEST(multiplication, managed_fields_name_a_few_versions) {
  json::array entries;
  for (int i = 0; i < 33; ++i) {
    EXPECT_TRUE(managed_fields::read_entries(entries));
    entries.push_back({{"operation", "Update"}, {"apiVersion", fmt::format("v{}", i)}, {"fieldsType", "FieldsV1"}});
  }
  EXPECT_FALSE(managed_fields::read_entries(entries));
}

} // namespace
} // namespace troupe::policies::scaling
