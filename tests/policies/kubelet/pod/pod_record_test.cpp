#include "policies/kubelet/pod/pod_record.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

const auto pod = make_pod(R"({"initContainers":[{"name":"a"},{"name":"s","restartPolicy":"Always"}],
  "containers":[{"name":"app"}],"ephemeralContainers":[{"name":"debug"}]})");

TEST(pod_record, containers_come_in_order_with_their_kinds) {
  std::vector<std::pair<std::string, container_kind>> seen;
  for (auto& c : containers_of(*pod)) seen.emplace_back(c.name(), c.kind);
  EXPECT_EQ(seen, (decltype(seen){{"a", container_kind::init}, {"s", container_kind::sidecar},
                                  {"app", container_kind::app}, {"debug", container_kind::ephemeral}}));
}

TEST(pod_record, field_paths_name_the_list_of_the_container) {
  EXPECT_EQ(field_path(container_named(*pod, "s")), "spec.initContainers{s}");
  EXPECT_EQ(field_path(container_named(*pod, "app")), "spec.containers{app}");
  EXPECT_EQ(field_path(container_named(*pod, "debug")), "spec.ephemeralContainers{debug}");
  EXPECT_FALSE(container_named(*pod, "none").spec);
  EXPECT_EQ(pod_text(*pod), "web_default(u1)");
}

TEST(pod_record, an_unknown_container_has_an_empty_record) {
  EXPECT_FALSE(pod_record{}.of("app").current);
}

TEST(pod_record, what_ended_in_the_future_ended_now_and_no_later_clock_changes_that) {
  using namespace std::chrono_literals;
  const api::time_point steady(5h);
  pod_record r;
  r.containers["late"].current = ran(0, 1, noon + 1min);
  r.containers["early"].current = ran(0, 1, noon - 3s);
  r.note_ends(noon, steady);
  r.note_ends(noon + 2h, steady + 1s);
  EXPECT_EQ(r.of("late").current->ended, steady);
  EXPECT_EQ(r.of("early").current->ended, steady - 3s);
}

} // namespace
} // namespace troupe::policies::node
