#include "policies/scheduler/cluster.hpp"
#include "tests/policies/scheduler/builders.hpp"

namespace troupe::policies::scheduling {
namespace {

pod_ptr labelled(std::string_view name, std::string_view app) {
  auto body = pod(name)->object->body();
  body["metadata"].as_object()["labels"] = api::json::object{{"app", app}};
  return make_pod_info(api::object::make(std::move(body)));
}

TEST(disruption_budgets, those_over_the_budget_go_to_the_front) {
  disruption_budgets all;
  std::vector<pod_ptr> victims{labelled("a", "web"), labelled("b", "db"), labelled("c", "db"), labelled("d", "db")};
  auto order = [&] {
    auto copy = victims;
    auto count = all.violated_first(copy);
    std::string out = std::to_string(count) + ":";
    for (auto& v : copy)
      out += " " + v->key.name;
    return out;
  };
  EXPECT_EQ(order(), "0: a b c d");
  auto put = [&](const char* ns, int allowed, const char* leaving) {
    api::json::object disrupted;
    if (*leaving) disrupted[leaving] = "2026-11-22T12:00:00Z";
    all.put(*api::object::make({{"metadata", {{"name", "db"}, {"namespace", ns}}},
                                {"spec", {{"selector", {{"matchLabels", {{"app", "db"}}}}}}},
                                {"status", {{"disruptionsAllowed", allowed}, {"disruptedPods", disrupted}}}}));
  };
  put("other", 0, "");
  EXPECT_EQ(order(), "0: a b c d");
  put("default", 1, "");
  EXPECT_EQ(order(), "2: c d a b");
  put("default", 1, "c");
  EXPECT_EQ(order(), "1: d a b c");
  all.erase({"default", "db"});
  EXPECT_EQ(order(), "0: a b c d");
}

} // namespace
} // namespace troupe::policies::scheduling
