#include "tools/chaos/live/rest.hpp"
#include <gmock/gmock.h>

namespace troupe::tools::chaos::live {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

api::json::object pod(const char* status) {
  auto text = std::string(R"({"metadata":{"name":"p","uid":"u"},"spec":{"nodeName":"n","containers":[{"name":"main"}]},
    "status":)") + status + "}";
  return api::json::parse(text).as_object();
}

constexpr const char* running = R"({"phase":"Running","containerStatuses":[
  {"name":"main","containerID":"troupe://c","state":{"running":{}}}]})";

struct off_case {
  std::string name;
  std::vector<api::json::object> pods;
  std::vector<actors::runtime::living_container> there;
  std::string off; ///< empty: all is well
};

TEST(live_containers, pods_and_processes_must_fit) {
  const off_case cases[] = {
      {.name = "each has the other", .pods = {pod(running)}, .there = {{"i", "u", "c", 7}}},
      {.name = "a pod that is over needs none", .pods = {pod(R"({"phase":"Succeeded"})")}},
      {.name = "a process of somebody else", .there = {{"other", "u", "c", 7}}},
      {.name = "no process", .pods = {pod(running)}, .off = "container main of pod p is not running on n"},
      {.name = "a process elsewhere",
       .pods = {pod(running)},
       .there = {{"other", "u", "c", 7}},
       .off = "container main of pod p is not running on n"},
      {.name = "it starts again",
       .pods = {pod(R"({"phase":"Running","containerStatuses":[{"name":"main","state":{"waiting":{}}}]})")},
       .off = "pod p waits for 1 of its containers"},
      {.name = "its pod is gone", .there = {{"i", "u", "c", 7}}, .off = "container c runs on n, but belongs to no pod"},
      {.name = "its pod is over",
       .pods = {pod(R"({"phase":"Failed"})")},
       .there = {{"i", "u", "c", 7}},
       .off = "container c runs on n, but belongs to no pod"},
  };
  for (auto& c : cases) {
    SCOPED_TRACE(c.name);
    auto off = containers_off(c.pods, c.there, {{"n", "i"}});
    if (c.off.empty()) EXPECT_THAT(off, IsEmpty());
    else EXPECT_THAT(off, ElementsAre(c.off));
  }
}

} // namespace
} // namespace troupe::tools::chaos::live
