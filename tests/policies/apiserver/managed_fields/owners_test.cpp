#include "documents.hpp"
#include "policies/apiserver/managed_fields/owners.hpp"

namespace troupe::policies::managed_fields {
namespace {

/// Config maps in one version.
struct owners_test : testing::Test {
  kind_rules kind;
  versioned live{json::object(), "v1"};
  owners managers;

  owners_test() {
    kind.convert = [](const versioned& from, const std::string& version) {
      return version == "v1" ? std::optional(from.body) : std::nullopt;
    };
    kind.shape_in = [](const std::string&) { return shape_of("", "v1", "configmaps"); };
    kind.ownable = [](field_set all, const std::string&) { return all; };
  }

  /// The fields that others own, or nothing.
  std::string apply(const std::string& manager, std::string_view data, bool force = false) {
    auto done = managed_fields::apply(kind, live, json::object{{"data", json::parse(data)}}, managers, manager, force);
    std::string out;
    if (!done)
      for (auto& [name, fields] : done.error())
        out += name + to_text(fields);
    if (!done) return out;
    live.body = done->body;
    managers = done->managers;
    return done->same ? "same" : "";
  }
  std::string data() const { return json::serialize(live.body.at("data")); }
};

TEST_F(owners_test, remove_what_nobody_names_any_more) {
  EXPECT_EQ(apply("a", R"({"x":"1","y":"1"})"), "");
  EXPECT_EQ(apply("b", R"({"y":"1","z":"1"})"), "");
  EXPECT_EQ(apply("a", R"({"x":"1"})"), "same"); // `b` wants the other one as well.
  EXPECT_EQ(data(), R"({"x":"1","y":"1","z":"1"})");
  EXPECT_EQ(apply("b", R"({"z":"1"})"), "");
  EXPECT_EQ(data(), R"({"x":"1","z":"1"})");
  EXPECT_EQ(apply("b", R"({"x":"2"})"), R"(a{"f:data":{"f:x":{}}})");
  EXPECT_EQ(apply("b", R"({"x":"2"})", true), "");
  EXPECT_EQ(data(), R"({"x":"2"})");
  EXPECT_FALSE(managers.contains("a"));
}

TEST_F(owners_test, leave_a_map_that_is_applied_empty) {
  EXPECT_EQ(apply("a", R"({"x":"1"})"), "");
  EXPECT_EQ(apply("a", "{}"), "");
  EXPECT_EQ(data(), "{}");
  EXPECT_EQ(apply("a", "{}"), "same");
}

TEST_F(owners_test, forget_versions_that_are_gone) {
  managers["old"] = {set_of(R"({"f:data":{"f:x":{}}})"), "v0", false};
  EXPECT_EQ(apply("a", R"({"x":"1"})"), "");
  EXPECT_FALSE(managers.contains("old"));
}

TEST_F(owners_test, change_nothing_when_the_same_is_applied_again) {
  std::mt19937 random(11);
  auto some_data = [&] {
    json::object out;
    for (auto* name : {"p", "q", "r", "s"})
      if (random() % 2) out[name] = std::to_string(random() % 2);
    return json::serialize(out);
  };
  for (int i = 0; i < 300; ++i) {
    auto manager = std::string(1, static_cast<char>('a' + random() % 3));
    auto config = some_data();
    if (random() % 3 == 0) {
      auto next = live.body;
      next.get_object()["data"] = json::parse(config);
      managers = updated(kind, live, next, managers, "u" + manager);
      live.body = next;
      continue;
    }
    const auto before = live.body;
    if (!apply(manager, config).starts_with("u") && live.body == before) continue;
    apply(manager, config, true);
    const auto owned_before = managers[manager].fields;
    const auto wanted = json::parse(config);
    for (auto& member : wanted.get_object())
      EXPECT_EQ(live.body.at("data").at(member.key()), member.value());
    EXPECT_EQ(apply(manager, config), "same");
    EXPECT_EQ(managers[manager].fields, owned_before);
  }
}

void drop_random_members(json::value& value, std::mt19937& random) {
  if (value.is_array())
    for (auto& item : value.get_array())
      drop_random_members(item, random);
  if (!value.is_object()) return;
  json::object kept;
  for (auto& member : value.get_object())
    if (member.key() == "name" || member.key() == "containerPort" || random() % 12 != 0)
      drop_random_members(kept[member.key()] = member.value(), random);
  value = std::move(kept);
}

TEST_F(owners_test, skip_pruning_only_if_it_would_change_nothing) {
  kind.shape_in = [](const std::string&) { return shape_of("", "v1", "pods"); };
  const auto pod = json::parse(R"({"metadata":{"labels":{"a":"1","b":"2"},"finalizers":["x","y"]},"spec":{
    "volumes":[{"name":"v","emptyDir":{}}],"nodeSelector":{"os":"linux"},"containers":[{"name":"a","args":["1"],
    "resources":{"limits":{"cpu":"1"}},"ports":[{"containerPort":80,"protocol":"TCP"}]},{"name":"b","image":"i"}]}})");
  std::mt19937 random(61);
  for (int i = 0; i < 1000; ++i) {
    if (random() % 4 == 0) live.body = pod; // Adds fields without an owner, as defaulting does.
    auto config = pod;
    drop_random_members(config, random);
    const std::string manager = random() % 4 == 0 ? "b" : "a";
    // A field that is in no configuration forces the pruning.
    auto forced = managers;
    forced[manager] = {joined(forced[manager].fields, set_of(R"({"f:absent":{}})")), "v1", true};
    const auto pruned = managed_fields::apply(kind, live, config, forced, manager, true).value();
    const auto done = managed_fields::apply(kind, live, config, managers, manager, true).value();
    ASSERT_EQ(json::serialize(done.body), json::serialize(pruned.body)) << config << " on " << live.body;
    live.body = done.body;
    managers = done.managers;
  }
}

TEST(owners, own_the_whole_of_what_became_atomic) {
  auto type = shape_of("", "v1", "services");
  EXPECT_EQ(to_text(settled(set_of(R"({"f:spec":{"f:selector":{"f:a":{}},"f:type":{}}})"), type)),
            R"({"f:spec":{"f:selector":{},"f:type":{}}})");
}

} // namespace
} // namespace troupe::policies::managed_fields
