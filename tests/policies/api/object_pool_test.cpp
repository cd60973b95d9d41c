#include "policies/api/object_pool.hpp"
#include "tests/support/random_json.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <set>

namespace troupe::api {
namespace {

using random_json::below;
using random_json::chance;

std::string replica(std::string_view name, std::string_view owner = "owner") {
  return fmt::format(R"({{"metadata":{{"name":"{}","ownerReferences":[{{"uid":"{}","controller":true}}]}},)"
                     R"("spec":{{"command":"{}"}}}})",
                     name, owner, std::string(2000, 'x'));
}

const void* spec_address(const object_ptr& of) { return of->spec().begin(); }

void change_somewhere(json::value& value, chance& c) {
  if (auto* members = value.if_object(); members && !members->empty() && below(c, 5) > 0)
    change_somewhere(members->begin()[below(c, members->size())].value(), c);
  else if (auto* items = value.if_array(); items && !items->empty() && below(c, 5) > 0)
    change_somewhere((*items)[below(c, items->size())], c);
  else
    value = random_json::random_value(c, 2);
}

TEST(object_pool, replicas_share_their_template) {
  if (!can_share_documents) GTEST_SKIP() << "this version of Boost is untested";
  object_pool pool;
  std::vector<object_ptr> replicas;
  std::set<const void*> specs;
  for (int i = 1000; i < 2000; ++i)
    specs.insert(spec_address(replicas.emplace_back(pool.parse(replica(std::to_string(i)), i))));
  EXPECT_EQ(specs.size(), 1U);
  EXPECT_EQ(replicas.back()->name(), "1999");
  EXPECT_EQ(replicas.back()->revision(), 1999);
}

TEST(object_pool, interleaved_events_share_with_those_of_the_same_reason) {
  if (!can_share_documents) GTEST_SKIP() << "this version of Boost is untested";
  object_pool pool;
  std::vector<object_ptr> events;
  std::set<const void*> messages;
  for (int i = 100; i < 200; ++i) {
    const auto text = fmt::format(R"({{"metadata":{{"name":"{0}"}},"reason":"R{1}","message":"{1:x>500}"}})", i, i % 4);
    messages.insert(string_at(events.emplace_back(pool.parse(text, i))->body(), {"message"}).data());
  }
  EXPECT_EQ(messages.size(), 4U);
}

TEST(object_pool, without_sharing_objects_are_equal_and_independent) {
  object_pool pool(false);
  const auto first = pool.parse(replica("a"), 1), second = pool.parse(replica("b"), 2);
  EXPECT_NE(spec_address(first), spec_address(second));
  EXPECT_EQ(first.use_count(), 1);
  EXPECT_EQ(second->body(), object_pool().parse(replica("b"), 2)->body());
}

TEST(object_pool, a_model_lives_as_long_as_those_that_borrow_from_it) {
  if (!can_share_documents) GTEST_SKIP() << "this version of Boost is untested";
  object_pool pool;
  auto first = pool.parse(replica("a"), 1);
  const std::weak_ptr<const object> model = first;
  auto second = pool.parse(replica("b"), 2);
  first.reset();
  EXPECT_FALSE(model.expired());
  const json::object copy = second->body();
  second.reset();
  EXPECT_TRUE(model.expired());
  EXPECT_EQ(string_at(copy, {"spec", "command"}), std::string(2000, 'x'));
}

TEST(object_pool, an_object_does_not_keep_its_earlier_version) {
  object_pool pool;
  auto current = pool.parse(replica("a"), 1);
  const std::weak_ptr<const object> earlier = current;
  current = pool.parse(replica("a"), 2);
  EXPECT_TRUE(earlier.expired());
}

TEST(object_pool, forgets_groups_without_objects) {
  object_pool pool;
  for (int i = 0; i < 2000; ++i)
    ASSERT_TRUE(pool.parse(replica("a", std::to_string(i)), 1));
  EXPECT_LT(pool.groups(), 100U);
}

TEST(object_pool, refuses_what_is_no_object) {
  for (const auto* text : {"", "[]", "{", "{} x", "null"})
    EXPECT_EQ(object_pool().parse(text, 1), nullptr) << text;
}

TEST(object_pool, sharing_never_changes_a_document) {
  random_json::for_seeds(100, [](chance& c) {
    json::object common;
    for (auto members = 5 + below(c, 25); members > 0; --members)
      common[std::to_string(members)] = random_json::random_value(c, 2);
    object_pool pool;
    std::vector<std::pair<object_ptr, std::string>> kept(8);
    for (std::int64_t revision = 1; revision < 30; ++revision) {
      json::value spec = common;
      for (auto changes = below(c, 3); changes > 0; --changes)
        change_somewhere(spec, c);
      const auto text = json::serialize(json::object{{"metadata", {{"name", std::to_string(c())}}}, {"spec", spec}});
      kept[below(c, kept.size())] = {pool.parse(text, revision), *object::parse(text, revision)->encoded()};
      for (const auto& [pooled, expected] : kept)
        ASSERT_EQ(pooled ? json::serialize(pooled->body()) : "", expected);
    }
  });
}

} // namespace
} // namespace troupe::api
