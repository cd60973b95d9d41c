#include "documents.hpp"
#include "policies/apiserver/managed_fields/track.hpp"
#include <fmt/format.h>

namespace troupe::policies::managed_fields {
namespace {

const api::time_point start = *api::parse_time("2026-01-01T00:00:00Z");

/// One object, and who has written it.
struct track_test : testing::Test {
  const schema::descriptor* type = &type_of("", "v1", "pods");
  json::object live;
  int writes = 0;

  /// "manager operation minute fields" of all entries.
  std::string write(std::string manager, std::string_view body, std::string subresource = {}) {
    auto next = object(body);
    track({std::move(manager), std::move(subresource), start + std::chrono::minutes(writes++)}, *type,
          live.empty() ? nullptr : &live, next);
    live = std::move(next);
    return entries();
  }
  std::string entries() const {
    std::string out;
    auto* all = api::array_at(live, {"metadata", "managedFields"});
    for (auto& entry : all ? *all : json::array()) {
      auto time = api::string_at(entry, {"time"});
      out += fmt::format("{}{} {} {}", out.empty() ? "" : "\n", api::string_at(entry, {"manager"}),
                         time.empty() ? "--" : time.substr(14, 2), api::string_at(entry, {"fieldsV1"}));
    }
    return out;
  }
};

TEST_F(track_test, a_new_object_belongs_to_its_creator) {
  EXPECT_EQ(
      write("kubectl-run",
            R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":"p","creationTimestamp":null,"labels":{"a":"b"}},
    "spec":{"containers":[{"name":"c","image":"i","resources":{}}],"securityContext":{}},"status":{"phase":"Pending"}})"),
      R"(kubectl-run 00 {"f:metadata":{"f:labels":{".":{},"f:a":{}}},"f:spec":{"f:containers":{"k:{\"name\":\"c\"}":)"
      R"({".":{},"f:image":{},"f:name":{},"f:resources":{}}},"f:securityContext":{}}})");
}

TEST_F(track_test, who_changes_a_field_owns_it) {
  type = &type_of("", "v1", "configmaps");
  write("a", R"({"metadata":{"name":"m"},"data":{"x":"1","y":"1"}})");
  EXPECT_EQ(write("b", R"({"metadata":{"name":"m"},"data":{"x":"2","y":"1"}})"),
            "a 00 {\"f:data\":{\".\":{},\"f:y\":{}}}\nb 01 {\"f:data\":{\"f:x\":{}}}");
  // What is as it was changes neither owners nor times.
  EXPECT_EQ(write("a", R"({"metadata":{"name":"m"},"data":{"x":"2","y":"1"}})"),
            "a 00 {\"f:data\":{\".\":{},\"f:y\":{}}}\nb 01 {\"f:data\":{\"f:x\":{}}}");
  EXPECT_EQ(write("b", R"({"metadata":{"name":"m"},"data":{"x":"3"}})"),
            "a 00 {\"f:data\":{}}\nb 03 {\"f:data\":{\"f:x\":{}}}");
}

TEST_F(track_test, ways_of_writing_have_entries_of_their_own) {
  write("a", R"({"metadata":{"name":"p"},"spec":{"nodeName":"n"},"status":{}})");
  EXPECT_EQ(
      write("a", R"({"metadata":{"name":"p"},"spec":{"nodeName":"other"},"status":{"phase":"Running"}})", "status"),
      "a 00 {\"f:spec\":{\"f:nodeName\":{}}}\na 01 {\"f:status\":{\"f:phase\":{}}}");
  EXPECT_EQ(api::string_at(live.at("metadata").at("managedFields").at(1), {"subresource"}), "status");
}

TEST_F(track_test, clients_may_bring_their_own_entries) {
  type = &type_of("", "v1", "configmaps");
  write("a", R"({"metadata":{"name":"m"},"data":{"x":"1"}})");
  EXPECT_EQ(
      write("b", R"({"metadata":{"name":"m","managedFields":[{"manager":"c","operation":"Update","apiVersion":"v1",
    "fieldsType":"FieldsV1","fieldsV1":{"f:data": {"f:x": {}}}}]},"data":{"x":"1"}})"),
      R"(c -- {"f:data":{"f:x":{}}})");
  const auto kept = entries();
  EXPECT_EQ(write("b", R"({"metadata":{"name":"m","managedFields":[{"manager":"c"}]},"data":{"x":"1"}})"), kept);
  EXPECT_EQ(write("b", R"({"metadata":{"name":"m","managedFields":[{}]},"data":{"x":"1"}})"), "");
  // Nobody is noted again before an apply.
  EXPECT_EQ(write("b", R"({"metadata":{"name":"m"},"data":{"x":"2"}})"), "");
}

TEST_F(track_test, entries_in_other_versions_lose_their_fields) {
  type = &type_of("autoscaling", "v1", "horizontalpodautoscalers");
  auto body = [](int least) {
    return fmt::format(
        R"({{"kind":"HorizontalPodAutoscaler","apiVersion":"autoscaling/v2","metadata":{{"name":"h"}},)"
        R"("spec":{{"minReplicas":{},"maxReplicas":9,"scaleTargetRef":{{"kind":"D","name":"d"}}}},"status":{{}}}})",
        least);
  };
  EXPECT_NE(write("a", body(1)).find("f:minReplicas"), std::string::npos);
  type = &type_of("autoscaling", "v2", "horizontalpodautoscalers");
  auto after = write("b", body(2));
  EXPECT_EQ(after.find("f:minReplicas"), after.rfind("f:minReplicas")) << after;
  EXPECT_TRUE(after.ends_with(R"(b 01 {"f:spec":{"f:minReplicas":{}}})")) << after;
}

TEST_F(track_test, old_updates_are_joined) {
  type = &type_of("", "v1", "configmaps");
  json::object data;
  for (int i = 0; i < 14; ++i) {
    data["k" + std::to_string(i)] = "v";
    write("m" + std::to_string(i), json::serialize(json::object{{"metadata", {{"name", "m"}}}, {"data", data}}));
  }
  auto& all = live.at("metadata").at("managedFields").as_array();
  EXPECT_EQ(all.size(), 10u);
  EXPECT_EQ(api::string_at(all[0], {"manager"}), "ancient-changes");
  EXPECT_EQ(api::string_at(all[0], {"fieldsV1"}),
            R"({"f:data":{".":{},"f:k0":{},"f:k1":{},"f:k2":{},"f:k3":{},"f:k4":{}}})");
}

TEST_F(track_test, huge_sets_are_not_kept) {
  type = &type_of("", "v1", "configmaps");
  json::object data;
  for (int i = 0; i < 100'000; ++i)
    data["key" + std::to_string(i)] = "";
  EXPECT_EQ(write("a", json::serialize(json::object{{"metadata", {{"name", "m"}}}, {"data", data}})), "");
}

} // namespace
} // namespace troupe::policies::managed_fields
