#include "policies/diagnostics/inspector/follow.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

namespace json = api::json;

json::object parsed(std::string_view text) { return json::parse(text).as_object(); }

json::object pod() {
  return parsed(R"({"kind": "Pod", "metadata": {"name": "web-1", "creationTimestamp": "2026-01-01T00:00:00Z",
    "managedFields": [{"manager": "controller", "time": "2026-01-01T00:00:00Z"},
                      {"manager": "kubelet", "time": "2026-01-01T00:00:03Z", "subresource": "status"}]},
    "status": {"startTime": "2026-01-01T00:00:01Z",
    "conditions": [{"type": "PodScheduled", "status": "True", "lastTransitionTime": "2026-01-01T00:00:00Z"},
                   {"type": "Ready", "status": "True", "lastTransitionTime": "2026-01-01T00:00:03Z"}],
    "containerStatuses": [{"name": "c", "state": {"running": {"startedAt": "2026-01-01T00:00:02Z"}},
      "lastState": {"terminated": {"startedAt": "2026-01-01T00:00:01Z", "finishedAt": "2026-01-01T00:00:02Z",
        "exitCode": 4}}}]}})");
}

TEST(follow, stations_come_in_the_order_of_their_times) {
  auto events = std::vector<json::object>{
    parsed(R"({"reason": "Scheduled", "message": "assigned", "eventTime": "2026-01-01T00:00:00.250000Z",
      "reportingComponent": "default-scheduler", "involvedObject": {"kind": "Pod", "name": "web-1"}})"),
    parsed(R"({"reason": "BackOff", "message": "again", "firstTimestamp": "2026-01-01T00:00:02Z", "count": 3,
      "source": {"component": "kubelet"}, "involvedObject": {"kind": "Pod", "name": "web-1"}})")};
  std::vector<std::string> told;
  for (auto& s : follow({pod()}, events)) {
    EXPECT_EQ(s.object, "pod/web-1");
    told.push_back(s.who + ": " + s.what);
  }
  EXPECT_THAT(told, testing::ElementsAre("controller: written", "scheduler: bound to its node",
                                         "default-scheduler: Scheduled: assigned", "kubelet: seen by its node",
                                         "kubelet: container c started", "kubelet: container c started",
                                         "kubelet: container c exited with 4", "kubelet: BackOff: again (3 times)",
                                         "kubelet: last change of its status", ": Ready is True"));
}

TEST(follow, the_table_tells_the_time_since_the_station_before) {
  std::vector<station> way{{*api::parse_time("2026-01-01T00:00:00Z"), "pod/a", "", "written", true},
                           {*api::parse_time("2026-01-01T00:00:00.0125Z"), "pod/a", "scheduler", "bound"},
                           {*api::parse_time("2026-01-01T00:00:02.5125Z"), "pod/a", "kubelet", "started"}};
  auto table = follow_table(way);
  ASSERT_EQ(table.size(), 4U);
  EXPECT_EQ(table[1][0], "2026-01-01T00:00:00Z");
  EXPECT_EQ(table[1][1], "-");
  EXPECT_EQ(table[1][3], "-");
  EXPECT_EQ(table[2][1], "?") << "the first one may have been later in its second";
  EXPECT_EQ(table[3][1], "+2.5s");
  EXPECT_EQ(api::string_at(document(way[1]), {"time"}), "2026-01-01T00:00:00.012500Z");
}

TEST(follow, what_components_have_noted_takes_the_place_of_what_objects_tell_in_seconds) {
  auto at = [](int us) { return *api::parse_time("2026-01-01T00:00:00.1Z") + api::duration(us); };
  noted_ways noted{{"pod/web-1",
                    {{at(0), stage::created, 7, "apiserver", "controller", "host1"},
                     {at(900), stage::committed, 7, "store", "", "host1"},
                     {at(1'000), stage::scheduled, 0, "scheduler", "host2", "host1"},
                     {at(2'500'000), stage::seen, 8, "kubelet", "host2", "host2"},
                     {at(2'600'000), stage::reported, 0, "kubelet", "Started: Container started", "host2"},
                     {at(2'700'000), stage::ready, 0, "kubelet", "", "host2"}}}};
  auto events = std::vector<json::object>{
      parsed(R"({"reason": "Started", "message": "Container started", "firstTimestamp": "2026-01-01T00:00:02Z",
      "count": 2, "source": {"component": "kubelet"}, "involvedObject": {"kind": "Pod", "name": "web-1"}})"),
      parsed(R"({"reason": "Scheduled", "message": "assigned", "firstTimestamp": "2026-01-01T00:00:00Z",
      "source": {"component": "default-scheduler"}, "involvedObject": {"kind": "Pod", "name": "web-1"}})"),
      parsed(R"({"reason": "Greeted", "message": "by a stranger", "firstTimestamp": "2026-01-01T00:00:04Z",
      "source": {"component": "other"}, "involvedObject": {"kind": "Pod", "name": "web-1"}})")};
  std::vector<std::string> told;
  for (auto& s : follow({pod()}, events, noted)) told.push_back(s.node + ": " + s.what);
  EXPECT_THAT(told,
              testing::ElementsAre("host1: written: created for controller", "host1: committed as revision 7",
                                   "host1: scheduled to host2", "host2: seen by its node host2",
                                   "host2: Started: Container started", "host2: Ready", ": Greeted: by a stranger"));
  noted["pod/web-1"].resize(2); // The node's process is a new one: its part is known from the object alone.
  told.clear();
  for (auto& s : follow({pod()}, {}, noted)) told.push_back(s.what);
  EXPECT_THAT(told, testing::Contains("Ready is True"));
  EXPECT_THAT(told, testing::Not(testing::Contains("written")));
}

TEST(follow, a_hop_between_nodes_is_shown_with_both) {
  const auto way = follow({}, {},
                          {{"pod/a",
                            {{{}, stage::created, 7, "apiserver", "jane", "host1"},
                             {{}, stage::committed, 7, "store", "", "host2"}}}});
  const auto table = follow_table(way);
  EXPECT_EQ(table[1][4], "host1");
  EXPECT_EQ(table[2][4], "host1→host2");
  EXPECT_EQ(api::string_at(document(way[1]), {"from"}), "host1");
}

TEST(follow, what_has_no_time_is_no_station) {
  EXPECT_TRUE(follow({{}, parsed(R"({"metadata": {"creationTimestamp": "soon"}, "status": {"conditions": [1, {}]}})")},
                     {{}})
                .empty());
}

} // namespace
} // namespace troupe::policies::inspection
