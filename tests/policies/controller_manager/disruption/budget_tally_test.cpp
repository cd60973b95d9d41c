#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/disruption/disruption.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <random>

namespace troupe::policies::controllers {

namespace {

TEST(budget_tally, it_equals_a_recount_and_reports_each_change_of_it) {
  world w;
  const auto limit = w.put(budgets_type, document("{'metadata':{'name':'b','namespace':'n'},"
                                                  "'spec':{'selector':{'matchLabels':{'app':'web'}}}}"));
  const auto pod = [&](const std::string& name, bool ready) {
    w.put(pods_type, document(fmt::format("{{'metadata':{{'name':'{}','namespace':'n','labels':{{'app':'web'}},"
                                          "'ownerReferences':[{{'uid':'s','controller':true}}]}},"
                                          "'status':{{'conditions':[{{'type':'Ready','status':'{}'}}]}}}}",
                                          name, ready ? "True" : "False")));
  };
  const auto text_of = [](const budget_pods& totals) {
    auto out = fmt::format("{} of {}", totals.healthy, totals.count);
    for (const auto& [owner, group] : totals.by_controller)
      out += fmt::format(", {}: {}", owner, group.count);
    return out;
  };
  budget_tally tally;
  std::mt19937 random(1);
  for (int round = 0; round < 1000; ++round) {
    const auto previous = text_of(tally.pods_of(*limit, w.table(pods_type)));
    const api::object_key key{"n", std::to_string(random() % 6)};
    const auto before = w.table(pods_type).find(key);
    const auto change = before ? random() % 8 : 7;
    const auto set_metadata = [&](std::string_view field, const json::value& value) {
      w.edit(pods_type, key, [&](json::object& body) { api::set_at(body, {"metadata", field}, value); });
    };
    if (change == 0)
      w.table(pods_type).erase(key);
    else if (change == 1)
      set_metadata("labels", json::object());
    else if (change == 2)
      set_metadata("ownerReferences", json::array());
    else if (change == 3)
      set_metadata("deletionTimestamp", "2026-11-22T12:00:00Z");
    else
      pod(key.name, random() % 2 == 0);
    const auto keys = tally.pod_changed(before, w.table(pods_type).find(key), w.table(budgets_type));
    const auto recount = text_of({*limit, w.table(pods_type)});
    ASSERT_EQ(text_of(tally.pods_of(*limit, {})), recount);
    ASSERT_TRUE(recount == previous || keys.size() == 1);
  }
}

} // namespace
} // namespace troupe::policies::controllers
