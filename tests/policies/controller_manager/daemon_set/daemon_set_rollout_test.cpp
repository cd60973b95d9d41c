#include "policies/controller_manager/daemon_set/daemon_set_rollout.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

/// One letter a pod: of the new template (n) or an old one (o), large if it works, with "-" if it is on its way out.
/// Nodes are divided by blanks; "_" is a node without a pod, "!" one where no pod is wanted any more.
struct fleet {
  daemon_pods pods;
  std::set<std::string, std::less<>> wanted;

  explicit fleet(std::string_view text) {
    std::string node = "1";
    pods[node];
    wanted.insert(node);
    for (char c : text) {
      if (c == ' ') {
        node = std::to_string(pods.size() + 1);
        pods[node];
        wanted.insert(node);
      } else if (c == '!') {
        wanted.erase(node);
      } else if (c == '-') {
        auto body = json::object(pods[node].back()->body(), json::storage_ptr());
        body["metadata"].as_object()["deletionTimestamp"] = "2026-11-22T12:00:00Z";
        pods[node].back() = api::object::make(std::move(body));
      } else if (c != '_') {
        bool works = c == 'N' || c == 'O', fresh = c == 'N' || c == 'n';
        pods[node].push_back(object(fmt::format(
            "{{'metadata':{{'name':'{}{}','labels':{{'controller-revision-hash':'{}'}}}},'status':{{'phase':'Running',"
            "'conditions':[{{'type':'Ready','status':'{}'}}]}}}}",
            node, c, fresh ? "new" : "old", works ? "True" : "False")));
      }
    }
  }
};

/// "-1O +2": the pod 1O goes, node 2 gets one.
std::string text_of(const daemon_changes& changes) {
  std::string out;
  for (auto& pod : changes.removals)
    out += fmt::format("{}-{}", out.empty() ? "" : " ", pod->name());
  for (auto& node : changes.nodes)
    out += fmt::format("{}+{}", out.empty() ? "" : " ", node);
  return out;
}

TEST(daemon_set_rollout, never_more_pods_are_missing_or_surplus_than_allowed) {
  constexpr std::string_view one = "'maxUnavailable':1,'maxSurge':0", half = "'maxUnavailable':'50%','maxSurge':0",
                             surge = "'maxUnavailable':0,'maxSurge':1",
                             surge_half = "'maxUnavailable':0,'maxSurge':'50%'";
  struct rule {
    std::string_view limits, before, changes;
  };
  for (auto& c : std::vector<rule>{
           {one, "O O O", "-1O"},
           {one, "N N N", ""},
           {one, "n O O", ""},
           {one, "_ O O", ""},
           {one, "O- O O", ""},
           {one, "N O O", "-2O"},
           {one, "o o O", "-1o -2o"}, // Unavailable pods are replaced at once, and they count against the limit.
           {half, "o O O", "-1o -2O"},
           {one, "n o O", "-2o"},
           {one, "OO O O", ""}, // Which of two goes is decided elsewhere.
           {half, "O O O", "-1O -2O"},
           {half, "n O O", "-2O"},
           {"'maxUnavailable':0,'maxSurge':0", "O O", "-1O"},
           {surge, "O O O", "+1"},
           {surge, "On O O", ""},
           {surge, "ON O O", "-1O +2"},
           {surge, "N o o", "+2 +3"},
           {surge, "N N N", ""},
           {surge, "O! O O", "-1O +2"},
           {surge, "O! o O", "+2 +3"},
           {surge, "o! N N", "-1o"},
           {surge_half, "O O O O", "+1 +2"},
           {surge_half, "On O O O", "+2"},
       }) {
    auto set = object(fmt::format("{{'metadata':{{'name':'log'}},'spec':{{'updateStrategy':{{'type':'RollingUpdate',"
                                  "'rollingUpdate':{{{}}}}}}}}}",
                                  c.limits));
    fleet f(c.before);
    EXPECT_EQ(text_of(roll_daemons({*set, "new", f.wanted, noon()}, f.pods)), c.changes)
        << c.before << " with " << c.limits;
  }
  auto by_hand = object("{'spec':{'updateStrategy':{'type':'OnDelete'}}}");
  fleet f("o O");
  EXPECT_TRUE(roll_daemons({*by_hand, "new", f.wanted, noon()}, f.pods).empty());
  EXPECT_FALSE(allows_surge(*by_hand));
}

} // namespace

} // namespace troupe::policies::controllers
