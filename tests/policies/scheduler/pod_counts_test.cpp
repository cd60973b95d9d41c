#include "policies/scheduler/cluster.hpp"
#include "tests/policies/scheduler/town.hpp"

namespace troupe::policies::scheduling {
namespace {

const std::string apart_from_web =
    R"({"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution":
  [{"topologyKey": "zone", "labelSelector": {"matchLabels": {"app": "web"}}}]}}})";

using pod_counts_test = town;

pod_counts::test is_app(std::string app) {
  return [app = std::move(app)](const pod_info& pod, const cluster&) {
    return api::string_at(pod.object->labels(), {"app"}) == app;
  };
}

/// "a1=2 b1=1"
std::string text_of(const cluster& all, const pods_by_node& pods) {
  std::string out;
  for (auto* node : all.order())
    if (auto n = node->slot() < pods.size() ? pods[node->slot()] : 0; n != 0)
      out += fmt::format("{}{}={}", out.empty() ? "" : " ", node->name(), n);
  return out;
}

TEST_F(pod_counts_test, counts_follow_each_change) {
  const std::array<std::string, 4> nodes{"a1", "a2", "b1", "gone"};
  const std::array<std::string, 2> apps{"web", "cache"};
  auto like = [&](const cluster& in, const std::string& app) {
    return text_of(in, in.pods_like(app, [&] { return is_app(app); }));
  };
  for (int i = 0; i < 2'000; ++i) {
    auto name = "p" + std::to_string(chance() % 12);
    if (chance() % 3 == 0) {
      all.erase_pod({"default", name});
    } else {
      run(name, fmt::format(R"({{"app": "{}"}})", apps[chance() % 2]), nodes[chance() % 4],
          chance() % 2 ? apart_from_web : "{}");
    }
    if (chance() % 50 == 0) all.erase_node("a2");
    if (chance() % 20 == 0) all.put_node(node_object({.name = "a2", .labels = R"({"zone": "a"})"}));
    // What was counted all along is what a new observer counts.
    cluster fresh;
    for (auto* node : all.order())
      fresh.put_node(node->object());
    for (auto& [key, pod] : all.pods())
      fresh.put_pod(pod);
    for (auto& app : apps)
      ASSERT_EQ(like(all, app), like(fresh, app)) << "after " << i << " changes";
    auto &has = all.rules().apart(), &wanted = fresh.rules().apart();
    ASSERT_EQ(has.size(), wanted.size());
    if (!has.empty()) {
      ASSERT_EQ(text_of(all, has.begin()->second.holders), text_of(fresh, wanted.begin()->second.holders));
    }
  }
}

TEST_F(pod_counts_test, kinds_that_nobody_asks_for_are_forgotten) {
  int made = 0;
  auto ask = [&](const std::string& name) {
    (void)all.pods_like(name, [&] {
      ++made;
      return is_app("web");
    });
  };
  for (std::size_t i = 0; i < 3 * pod_counts::kinds_max; ++i) {
    ask("often");
    ask(std::to_string(i));
  }
  EXPECT_EQ(made, 3 * static_cast<int>(pod_counts::kinds_max) + 1) << "what is asked for stays";
  ask("0");
  EXPECT_EQ(made, 3 * static_cast<int>(pod_counts::kinds_max) + 2);
}

} // namespace
} // namespace troupe::policies::scheduling
