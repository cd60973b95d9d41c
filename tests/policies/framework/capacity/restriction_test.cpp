#include "policies/framework/capacity/pressure.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::capacity {
namespace {

constexpr std::uint64_t mebibyte = 1 << 20;

std::string detected(std::map<std::string, std::string> files) {
  files.emplace("/proc/meminfo", "MemTotal:        1000 kB\nMemFree: 1 kB\n");
  const auto limit = detect_memory_limit([&files](const std::string& path) { return files[path]; });
  return limit.source + " " + std::to_string(limit.bytes);
}

TEST(memory_limit, is_the_smallest_of_the_host_and_all_enclosing_cgroups) {
  const std::string own = "/proc/self/cgroup", root = "/sys/fs/cgroup";
  EXPECT_EQ(detected({}), "host 1024000");
  EXPECT_EQ(detected({{own, "0::/\n"}, {root + "/memory.max", "2000000\n"}}), "host 1024000");
  EXPECT_EQ(detected({{own, "0::/\n"}, {root + "/memory.max", "5000\n"}}), "cgroup 5000");
  EXPECT_EQ(detected({{own, "0::/a/b\n"}, {root + "/a/b/memory.max", "max\n"}, {root + "/a/memory.high", "70\n"}}),
            "cgroup 70");
  const std::string v1 = "5:cpu:/x\n4:memory:/docker/a\n0::/\n", stat = "rss 1\nhierarchical_memory_limit ";
  EXPECT_EQ(detected({{own, v1}, {root + "/memory/docker/a/memory.stat", stat + "9\n"}}), "cgroup 9");
  EXPECT_EQ(detected({{own, v1}, {root + "/memory/memory.stat", stat + "8\n"}}), "cgroup 8");
  EXPECT_EQ(detected({{own, v1}, {root + "/memory/memory.stat", stat + "9223372036854771712\n"}}), "host 1024000");
}

TEST(memory_limit, usage_includes_swap_but_not_files) {
  EXPECT_EQ(anonymous_memory("VmRSS:\t 90 kB\nRssAnon:\t  10 kB\nVmSwap:\t 2 kB\n"), 12U << 10);
  EXPECT_EQ(anonymous_memory(""), 0U);
}

TEST(capacity_level, rises_at_a_threshold_and_falls_a_little_below_it) {
  const auto limit = 256 * mebibyte;
  for (const auto kind : {resource::memory, resource::storage})
    for (const auto level : {pressure::high, pressure::full, pressure::critical}) {
      const auto start = threshold(kind, limit, level);
      EXPECT_LT(level_of(kind, limit, start - 1, pressure::none), level);
      EXPECT_EQ(level_of(kind, limit, start, pressure::none), level);
      EXPECT_EQ(level_of(kind, limit, start - mebibyte, level), level);
      EXPECT_LT(level_of(kind, limit, start - (8 * mebibyte), level), level);
    }
  EXPECT_EQ(level_of(resource::memory, 950 * mebibyte, 601 * mebibyte, pressure::none), pressure::none);
}

TEST(capacity_level, a_namespace_is_large_if_it_holds_more_than_is_left) {
  namespace_sizes sizes{{"", {1, 300, 0}}, {"a", {1, 50, 0}}, {"b", {1, 450, 0}}};
  restriction state{"n", resource::storage, pressure::high, 800, 1000};
  EXPECT_EQ(large_namespaces(state, sizes), std::vector<std::string>{"b"});
  sizes["a"].stored_bytes += 100;
  state.used += 100;
  EXPECT_EQ(large_namespaces(state, sizes), (std::vector<std::string>{"b", "a"}));
}

TEST(capacity_level, bodies_in_the_store_do_not_count_as_memory) {
  const namespace_sizes sizes{{"secrets", {100, 100'000'000, 0}}, {"pods", {9000, 20'000'000, 20'000'000}}};
  const restriction state{"n", resource::memory, pressure::high, 160 * mebibyte, 256 * mebibyte};
  EXPECT_EQ(large_namespaces(state, sizes), std::vector<std::string>{"pods"});
}

TEST(capacity_level, restrictions_survive_their_encoding) {
  const std::vector<restriction> list{{"a", resource::memory, pressure::high, 1, 9000 * mebibyte, {"x", "y"}},
                                      {"a", resource::storage, pressure::critical, 3, 4}};
  EXPECT_EQ(decode_restrictions(encode_restrictions(list)), list);
  for (const auto* bad : {"", "{}", "[1]", R"([{"level":4}])", R"([{"kind":-1}])"})
    EXPECT_FALSE(decode_restrictions(bad)) << bad;
}

TEST(outgrowing, needs_enough_servers_that_are_clearly_larger) {
  const auto outgrows_first = [](resource kind, std::initializer_list<std::uint64_t> sizes, bool follows_disk) {
    std::vector<server_limits> servers;
    servers.reserve(sizes.size());
    for (const auto size : sizes)
      servers.push_back({{restriction{"n", kind, pressure::none, 0, size, {}, follows_disk}}, true});
    return can_outgrow(servers.front(), servers.front().limits.front(), servers, 3);
  };
  EXPECT_TRUE(outgrows_first(resource::memory, {100, 200, 200}, false));
  EXPECT_TRUE(outgrows_first(resource::memory, {100, 200}, false));
  EXPECT_FALSE(outgrows_first(resource::memory, {100, 110, 200}, false));
  EXPECT_FALSE(outgrows_first(resource::memory, {100}, false));
  EXPECT_TRUE(outgrows_first(resource::storage, {100, 200, 200}, true));
  EXPECT_FALSE(outgrows_first(resource::storage, {100, 200}, true));
  EXPECT_FALSE(outgrows_first(resource::storage, {100, 200, 200}, false));
}

TEST(outgrowing, a_server_without_a_replacement_resumes_just_below_its_limit) {
  cache_allowance cache;
  cache.begin_load({1280, 1090, 1100}, 500, true);
  EXPECT_TRUE(cache.admits_load({1280, 1090, 1100}, 500));
}

TEST(outgrowing, never_suspends_security_rules) {
  for (const auto* type : {"namespaces", "roles.rbac.authorization.k8s.io", "networkpolicies.networking.k8s.io"})
    EXPECT_FALSE(may_suspend(type)) << type;
  EXPECT_TRUE(may_suspend("services"));
}

TEST(outgrowing, stops_only_a_growing_cache_and_resumes_it_with_room_to_spare) {
  cache_allowance cache;
  EXPECT_TRUE(cache.admits({1280, 700, 800}, 500));
  EXPECT_TRUE(cache.admits({1280, 800, 800}, 510));
  EXPECT_FALSE(cache.admits({1280, 800, 800}, 511));
  cache.begin_load({1280, 800, 800}, 511, true);
  EXPECT_TRUE(cache.admits_load({1280, 800, 800}, 400));
  EXPECT_FALSE(cache.admits_load({1280, 800, 800}, 500));
}

} // namespace
} // namespace troupe::policies::capacity
