#include "policies/diagnostics/inspector/sample.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

const node_sample first_host{.name = "host1",
                             .actors = {{.id = 1, .name = "pool", .label = "apiserver"},
                                        {.id = 2, .name = "apiserver"},
                                        {.id = 3, .name = "store", .roles = {"store/0"}},
                                        {.id = 4, .name = "informer", .label = "informer/pods"},
                                        {.id = 5, .name = "informer", .label = "informer/nodes"}}};
const node_sample second_host{.name = "host2", .actors = {{.id = 9, .name = "informer", .label = "informer/pods"}}};

std::string search(const std::vector<node_sample>& nodes, std::string_view name) {
  const auto found = find_actor(nodes, name);
  return found ? found->node + ":" + std::to_string(found->id) : found.error().message();
}

TEST(find_actor, a_unique_label_role_or_kind_selects_the_node_too) {
  for (const auto* name : {"store", "store/0"})
    EXPECT_EQ(search({second_host, first_host}, name), "host1:3");
  EXPECT_EQ(search({second_host, first_host}, "informer/nodes"), "host1:5");
}

TEST(find_actor, a_label_takes_precedence_over_a_kind) { EXPECT_EQ(search({first_host}, "apiserver"), "host1:1"); }

TEST(find_actor, names_of_earlier_releases_work) { EXPECT_EQ(search({first_host}, "mirror/pods"), "host1:4"); }

TEST(find_actor, an_ambiguous_name_lists_the_candidates) {
  EXPECT_EQ(search({first_host, second_host}, "informer/pods"),
            "2 actors are named \"informer/pods\" (4 on host1, 9 on host2); select one with --node");
  EXPECT_THAT(search({first_host}, "informer"), testing::EndsWith("(4 on host1, 5 on host1); select one by its ID"));
}

TEST(find_actor, an_unknown_or_empty_name_is_an_error) {
  EXPECT_THAT(search({first_host}, "informer/pod"), testing::StartsWith("no actor is named"));
  EXPECT_EQ(search({first_host}, ""), "the name of the actor is empty");
}

TEST(find_actor, a_node_that_does_not_respond_prevents_a_guess) {
  EXPECT_EQ(search({first_host, {.name = "host2", .error = "timeout"}}, "store"),
            "cannot search node host2: timeout; select another node with --node");
}

} // namespace
} // namespace troupe::policies::inspection
