#include "policies/kubelet/node/eviction.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::node {
namespace {

using ::testing::ElementsAre;

const std::vector<volume_place> evicted_places{{.name = "cache", .kind = volume_kind::empty, .path = "/v/cache"},
                                               {.name = "fast", .kind = volume_kind::memory, .path = "/v/fast"},
                                               {.name = "free", .kind = volume_kind::empty, .path = "/v/free"},
                                               {.name = "host", .kind = volume_kind::host_path, .path = "/"}};

api::object_ptr greedy(std::string_view containers, std::string_view volumes = "") {
  return api::object::parse(R"({"metadata":{"name":"p","namespace":"d"},"spec":{"containers":[)" +
                            std::string(containers) + R"(],"volumes":[)" + std::string(volumes) + "]}}");
}

TEST(eviction, volumes_on_disk_with_a_limit_are_watched) {
  auto pod = greedy("", R"({"name":"cache","emptyDir":{"sizeLimit":"10Mi"}},
    {"name":"fast","emptyDir":{"medium":"Memory","sizeLimit":"10Mi"}}, {"name":"free","emptyDir":{}},
    {"name":"none","emptyDir":{"sizeLimit":"0"}}, {"name":"host","hostPath":{"path":"/"}})");
  ASSERT_TRUE(has_disk_limits(*pod));
  auto found = disk_limits(*pod, {}, evicted_places, "/pod", "/logs");
  ASSERT_EQ(found.size(), 1u);
  EXPECT_THAT(found[0].directories, ElementsAre("/v/cache"));
  EXPECT_EQ(found[0].bytes_max, 10 * 1024 * 1024);
  EXPECT_EQ(found[0].exceeded, "Usage of EmptyDir volume \"cache\" exceeds the limit \"10Mi\". ");
}

TEST(eviction, a_container_answers_for_its_logs_and_layer_and_the_pod_for_all_together) {
  auto pod = greedy(R"({"name":"a","resources":{"limits":{"ephemeral-storage":"4Mi"}}}, {"name":"b"},
                       {"name":"c","resources":{"limits":{"ephemeral-storage":"3Mi"}}})",
                    R"({"name":"cache","emptyDir":{}}, {"name":"fast","emptyDir":{"medium":"Memory"}})");
  ASSERT_TRUE(has_disk_limits(*pod));
  pod_record record;
  record.containers["a"].current = container_run{.state = run_state::running, .pid = 7};
  record.containers["b"].current = container_run{.state = run_state::running, .pid = 8};
  record.containers["c"].current = container_run{.state = run_state::exited, .pid = 9};
  auto found = disk_limits(*pod, record, {evicted_places[0], evicted_places[1]}, "/pod", "/logs");
  ASSERT_EQ(found.size(), 3u);
  EXPECT_EQ(found[0].exceeded, "Pod ephemeral local storage usage exceeds the total limit of containers 7Mi. ");
  EXPECT_EQ(found[0].bytes_max, 7 * 1024 * 1024);
  EXPECT_THAT(found[0].directories, ElementsAre("/v/cache", "/logs", "/pod/etc-hosts", "/pod/containers"));
  EXPECT_THAT(found[0].processes, ElementsAre(7, 8));
  EXPECT_EQ(found[1].exceeded, "Container a exceeded its local ephemeral storage limit \"4Mi\". ");
  EXPECT_THAT(found[1].directories, ElementsAre("/logs/a"));
  EXPECT_THAT(found[1].processes, ElementsAre(7));
  EXPECT_THAT(found[2].processes, ElementsAre());
}

TEST(eviction, a_pod_without_limits_is_not_measured) {
  EXPECT_FALSE(has_disk_limits(*greedy(R"({"name":"a"})", R"({"name":"free","emptyDir":{}})")));
}

TEST(eviction, a_critical_pod_is_not_evicted_for_its_limits) {
  EXPECT_FALSE(has_disk_limits(*api::object::parse(
      R"({"spec":{"priority":2000000000,"volumes":[{"name":"v","emptyDir":{"sizeLimit":"1Mi"}}]}})")));
}

TEST(eviction, the_limit_of_a_pod_covers_its_init_containers) {
  const auto pod = api::object::parse(R"({"spec":{
      "initContainers":[{"name":"download","resources":{"limits":{"ephemeral-storage":"1Gi"}}}],
      "containers":[{"name":"app","resources":{"limits":{"ephemeral-storage":"1Mi"}}}]}})");
  EXPECT_EQ(disk_limits(*pod, {}, {}, "/pod", "/logs").at(0).bytes_max, 1 << 30);
}

} // namespace
} // namespace troupe::policies::node
