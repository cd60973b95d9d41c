#include "policies/diagnostics/chaos/informer_check.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

/// One pod on node "a" is created at revision 2, changed at 3 and deleted at 4.
class chaos_informer_check : public ::testing::Test {
protected:
  chaos_informer_check() {
    for (const revision at : {2, 3, 4})
      EXPECT_EQ(history.told(1, {at, "/registry/pods/default/web", at < 4 ? stored_pod : nullptr}), "");
  }
  [[nodiscard]] std::string difference(revision at) const { return compare_with_store(informer, history, at); }

  std::shared_ptr<const std::string> stored_pod = std::make_shared<const std::string>(
      R"({"metadata":{"namespace":"default","name":"web"},"spec":{"nodeName":"a"}})");
  store_history history;
  informer_contents informer{.node = "a", .type = {"", "pods"}, .objects = {}};
};

TEST_F(chaos_informer_check, finds_a_missed_creation_change_or_deletion) {
  EXPECT_EQ(difference(1), "");
  EXPECT_TRUE(difference(2).ends_with("it lacks /registry/pods/default/web"));
  informer.objects.put(api::object::parse(*stored_pod, 2));
  EXPECT_EQ(difference(2), "");
  EXPECT_TRUE(difference(3).ends_with("instead of 3"));
  EXPECT_TRUE(difference(4).ends_with("does not exist"));
}

TEST_F(chaos_informer_check, expects_only_its_own_pods_on_a_worker) {
  informer.selects = informer_contents::selection::own_pods;
  EXPECT_NE(difference(2), "");
  informer.node = "b";
  EXPECT_EQ(difference(2), "");
}

} // namespace
} // namespace troupe::policies::chaos
