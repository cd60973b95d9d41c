#include "policies/kubelet/node/node_memory.hpp"
#include "policies/kubelet/node/node_object.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

constexpr std::int64_t gibibyte = 1 << 30, mebibyte = 1 << 20;

std::int64_t swap_of(std::string_view resources, bool limited, std::string_view more = "") {
  node_memory memory(4 * gibibyte);
  memory.swap_bytes = gibibyte;
  memory.limited_swap = limited;
  auto pod = make_pod(fmt::format(R"({{{}"containers":[{{"name":"app","resources":{}}}]}})", more, resources));
  return swap_limit(*pod, container_named(*pod, "app").spec, memory);
}

TEST(node_memory, only_burstable_pods_swap_by_their_share_of_the_memory) {
  constexpr std::string_view burstable = R"({"requests":{"memory":"1Gi"}})";
  EXPECT_EQ(swap_of(burstable, true), 256 * mebibyte);
  EXPECT_EQ(swap_of(burstable, false), 0) << "NoSwap";
  EXPECT_EQ(swap_of("{}", true), 0) << "BestEffort";
  EXPECT_EQ(swap_of(R"({"requests":{"memory":"1Gi","cpu":"1"},"limits":{"memory":"1Gi"}})", true), 0);
  EXPECT_EQ(swap_of(burstable, true, R"("priority":2000000000,)"), 0) << "a critical one";
  auto pod = make_pod();
  EXPECT_EQ(swap_limit(*pod, {}, node_memory(gibibyte)), -1) << "a node without swap";
}

TEST(node_memory, containers_get_the_huge_pages_that_they_ask_for_and_no_others) {
  node_memory memory(gibibyte);
  memory.page_sizes = {2 * mebibyte, gibibyte};
  auto limits = huge_page_limits(parse_object(R"({"resources":{"limits":{"hugepages-2Mi":"4Mi"}}})"), memory);
  EXPECT_EQ(limits, (std::map<std::string, std::int64_t>{{"2MB", 4 * mebibyte}, {"1GB", 0}}));
  EXPECT_EQ(page_size_text(std::size_t{64} * 1024), "64Ki");
}

TEST(node_memory, a_node_offers_its_huge_pages_and_the_rest_of_its_memory) {
  node_facts facts;
  facts.memory_bytes = gibibyte;
  facts.huge_pages = {{2 * mebibyte, 8 * mebibyte}};
  facts.swap_bytes = 5;
  facts.devices["example.com/gpu"] = {3, 2};
  facts.handlers = {{"", true, false}};
  auto status = node_status(facts, {}, {}, {}, noon);
  EXPECT_EQ(api::string_at(status, {"capacity", "hugepages-2Mi"}), "8Mi");
  EXPECT_EQ(api::string_at(status, {"capacity", "hugepages-1Gi"}), "0");
  EXPECT_EQ(api::string_at(status, {"capacity", "memory"}), "1048576Ki");
  EXPECT_EQ(api::string_at(status, {"allocatable", "memory"}), "1040384Ki");
  EXPECT_EQ(api::string_at(status, {"capacity", "example.com/gpu"}), "3");
  EXPECT_EQ(api::string_at(status, {"allocatable", "example.com/gpu"}), "2");
  EXPECT_EQ(api::int_at(status, {"nodeInfo", "swap", "capacity"}), 5);
  EXPECT_EQ(api::json::serialize(status["runtimeHandlers"]),
            R"([{"name":"","features":{"recursiveReadOnlyMounts":true,"userNamespaces":false}}])");
}

TEST(node_memory, volumes_of_huge_pages) {
  auto size = [](std::string_view medium, std::string_view limits) {
    auto pod = make_pod(fmt::format(R"({{"volumes":[{{"name":"v","emptyDir":{{"medium":"{}"}}}}],
        "containers":[{{"name":"app","resources":{{"limits":{}}}}}]}})",
                                    medium, limits));
    auto places = volume_places(*pod, "/p");
    return places ? (*places)[0].page_size : "error: " + places.error().message();
  };
  EXPECT_EQ(size("HugePages-1024Mi", R"({"hugepages-2Mi":"2Mi","hugepages-1Gi":"1Gi"})"), "1Gi");
  EXPECT_EQ(size("HugePages-1Gi", R"({"hugepages-2Mi":"2Mi"})"), size("HugePages", "{}"));
  for (const auto* medium : {"HugePages-2M,uid=1,nr_inodes=7i", "HugePages-", "HugePages--2Mi", "memory"})
    EXPECT_TRUE(size(medium, R"({"hugepages-2Mi":"2Mi"})").starts_with("error: unknown storage medium")) << medium;
  EXPECT_EQ(size("HugePages", R"({"hugepages-2Mi":"2Mi","cpu":"1"})"), "2Mi");
  EXPECT_EQ(size("Memory", "{}"), "");
  EXPECT_EQ(size("HugePages", "{}"),
            "error: hugePages storage requested, but there is no resource request for huge pages");
  EXPECT_EQ(size("HugePages", R"({"hugepages-2Mi":"2Mi","hugepages-1Gi":"1Gi"})"),
            "error: medium HugePages can't be used if container requests multiple huge page sizes");
}

} // namespace
} // namespace troupe::policies::node
