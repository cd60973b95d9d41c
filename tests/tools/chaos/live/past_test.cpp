#include "tools/chaos/live/evidence.hpp"
#include <fmt/format.h>
#include <gmock/gmock.h>

namespace troupe::tools::chaos::live {
namespace {

using ::testing::ElementsAre;

/// A list of config maps, each "name=value".
state_at state(const std::vector<std::string>& all) {
  api::json::array items;
  for (auto& one : all) {
    auto at = one.find('=');
    items.push_back({{"metadata", {{"name", one.substr(0, at)}, {"namespace", "ns"}}}, {"data", one.substr(at + 1)}});
  }
  return state_of("configmaps", {{"items", std::move(items)}});
}

std::vector<std::string> told(const state_at& before, const state_at& now) {
  std::vector<std::string> out;
  for (auto& c : changes_at(7, before, now)) {
    EXPECT_EQ(c.at, 7);
    auto object = c.value ? api::json::parse(*c.value).as_object() : api::json::object();
    out.push_back(fmt::format("{} is {}", c.key, api::string_at(object, {"data"}, "gone")));
  }
  return out;
}

TEST(live_past, lists_of_two_revisions_tell_what_a_watch_would_have_told) {
  auto before = state({"a=1", "b=1"});
  EXPECT_THAT(told(before, before), ElementsAre());
  EXPECT_THAT(told(before, state({"a=1", "b=2"})), ElementsAre("/registry/configmaps/ns/b is 2"));
  EXPECT_THAT(told(before, state({"a=1", "b=1", "c=1"})), ElementsAre("/registry/configmaps/ns/c is 1"));
  EXPECT_THAT(told(before, state({"a=1"})), ElementsAre("/registry/configmaps/ns/b is gone"));
}

} // namespace
} // namespace troupe::tools::chaos::live
