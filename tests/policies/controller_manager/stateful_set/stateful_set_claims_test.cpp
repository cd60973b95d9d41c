#include "policies/controller_manager/stateful_set/stateful_set_pod.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

/// A set of two pods with this policy for claims.
api::object_ptr keeper(std::string_view when_deleted, std::string_view when_scaled) {
  return object(fmt::format(
      "{{'metadata':{{'name':'web','namespace':'n','uid':'set'}},'spec':{{'replicas':2,'selector':{{'matchLabels':"
      "{{'a':'b'}}}},'persistentVolumeClaimRetentionPolicy':{{'whenDeleted':'{}','whenScaled':'{}'}},"
      "'volumeClaimTemplates':[{{'metadata':{{'name':'data','labels':{{'c':'d'}}}},'spec':{{'x':1}},'status':"
      "{{'phase':'Pending'}}}}]}}}}",
      when_deleted, when_scaled));
}

api::object_ptr member(int ordinal, std::string_view phase = "Running") {
  return object(fmt::format("{{'metadata':{{'name':'web-{0}','namespace':'n','uid':'pod{0}'}},"
                            "'status':{{'phase':'{1}'}}}}", ordinal, phase));
}

/// Claim of pod `ordinal` whose owners are given as "kind name uid" and, if they control it, "!".
api::object_table held(int ordinal, const std::vector<std::vector<std::string>>& owners, std::string_view more = "") {
  auto body = document(fmt::format("{{'metadata':{{'name':'data-web-{}','namespace':'n'{}}}}}", ordinal, more));
  json::array list;
  for (auto& o : owners) {
    json::object r{{"kind", o[0]}, {"name", o[1]}, {"uid", o[2]}};
    r["apiVersion"] = o[0] == "StatefulSet" ? "apps/v1" : "v1";
    if (o.size() > 3) r["controller"] = true;
    list.push_back(std::move(r));
  }
  if (!list.empty()) api::set_at(body, {"metadata", "ownerReferences"}, std::move(list));
  api::object_table out;
  out.put(api::object::make(std::move(body)));
  return out;
}

std::string owners_in(const json::object& body) {
  std::string out;
  if (auto* list = api::array_at(body, {"metadata", "ownerReferences"}))
    for (auto& r : *list) out += fmt::format("{} ", api::string_at(r, {"uid"}));
  return out;
}

TEST(stateful_set_claims, a_missing_claim_is_made_from_its_template) {
  auto set = keeper("Delete", "Retain");
  auto made = missing_claims({set, 1, nullptr}, {});
  ASSERT_EQ(made.size(), 1u);
  auto& body = made[0].body;
  EXPECT_EQ(made[0].key.text(), "n/data-web-1");
  EXPECT_EQ(body["metadata"].at("labels"), json::value(document("{'c':'d','a':'b'}")));
  EXPECT_EQ(body["spec"], json::value(document("{'x':1}")));
  EXPECT_FALSE(body.contains("status"));
  EXPECT_EQ(owners_in(body), "set ");
  EXPECT_TRUE(missing_claims({set, 1, nullptr}, held(1, {})).empty());
}

TEST(stateful_set_claims, belong_to_what_they_shall_go_with) {
  const std::vector<std::string> set_ref{"StatefulSet", "web", "set", "!"}, pod0{"Pod", "web-0", "pod0", "!"},
      pod5{"Pod", "web-5", "pod5", "!"}, other{"Pod", "x", "y", "!"};
  using refs = std::vector<std::vector<std::string>>;
  struct {
    std::string_view name, when_deleted, when_scaled;
    int ordinal;
    refs has;
    std::string_view becomes; ///< "-" if nothing is written
  } cases[] = {
      {"kept claims have no owner", "Retain", "Retain", 0, {}, "-"},
      {"kept claims lose theirs", "Retain", "Retain", 0, {set_ref}, ""},
      {"others may control kept claims", "Retain", "Retain", 0, {other}, "-"},
      {"the set owns what goes with it", "Delete", "Retain", 0, {}, "set "},
      {"also of pods that leave", "Delete", "Retain", 5, {}, "set "},
      {"and keeps it", "Delete", "Retain", 0, {set_ref}, "-"},
      {"a pod that stays owns nothing", "Retain", "Delete", 0, {pod0}, ""},
      {"a pod that leaves takes its claim along", "Retain", "Delete", 5, {}, "pod5 "},
      {"although the set owned it", "Delete", "Delete", 5, {set_ref}, "pod5 "},
      {"and gives it back when it stays", "Delete", "Delete", 0, {pod0}, "set "},
      {"an owner without control gets it", "Delete", "Retain", 0, {{"StatefulSet", "web", "set"}}, "set "},
      {"who else controls it is left alone", "Delete", "Delete", 0, {other}, "-"},
      {"without us", "Delete", "Delete", 0, {other, set_ref}, "y "},
      {"what another set owned the collector takes", "Delete", "Delete", 0, {{"StatefulSet", "web", "old", "!"}}, "-"},
      {"and what another pod owned", "Delete", "Delete", 0, {{"Pod", "web-0", "old", "!"}}, "-"},
  };
  for (auto& c : cases) {
    auto set = keeper(c.when_deleted, c.when_scaled);
    auto got = own_claims({set, c.ordinal, member(c.ordinal)}, held(c.ordinal, c.has)).changes;
    EXPECT_EQ(got.empty() ? "-" : owners_in(got[0].body), c.becomes) << c.name;
  }
}

TEST(stateful_set_claims, a_conflict_is_told_when_the_pod_begins) {
  auto set = keeper("Delete", "Retain");
  auto claims = held(0, {{"Pod", "x", "y", "!"}});
  EXPECT_EQ(own_claims({set, 0, member(0, "Pending")}, claims).events.size(), 1u);
  EXPECT_EQ(own_claims({set, 0, nullptr}, claims).events.size(), 1u);
  EXPECT_EQ(own_claims({set, 0, member(0)}, claims).events.size(), 0u);
}

TEST(stateful_set_claims, a_pod_waits_for_a_claim_that_goes) {
  auto kept = keeper("Retain", "Retain"), gone = keeper("Retain", "Delete");
  auto of_old_pod = held(0, {{"Pod", "web-0", "old", "!"}});
  auto deleted = held(0, {}, ",'deletionTimestamp':'x'");
  EXPECT_EQ(obstacle_of({kept, 0, nullptr}, {}).reason, "");
  EXPECT_EQ(obstacle_of({kept, 0, nullptr}, held(0, {})).reason, "");
  EXPECT_EQ(obstacle_of({kept, 0, nullptr}, of_old_pod).reason, "") << "it is there to be used again";
  EXPECT_FALSE(obstacle_of({gone, 0, nullptr}, of_old_pod).warn);
  EXPECT_EQ(obstacle_of({gone, 0, nullptr}, of_old_pod).reason,
            "pvc data-web-0 is being deleted with its previous pod");
  EXPECT_EQ(obstacle_of({kept, 0, nullptr}, deleted).reason, "pvc data-web-0 is being deleted");
}

TEST(stateful_set_claims, are_known_by_name) {
  auto set = keeper("Retain", "Retain");
  EXPECT_TRUE(is_claim_of(*set, "data-web-17"));
  for (auto name : {"data-web", "data-web-x", "logs-web-1", "data-webs-1", "x-data-web-1"})
    EXPECT_FALSE(is_claim_of(*set, name)) << name;
}

} // namespace

} // namespace troupe::policies::controllers
