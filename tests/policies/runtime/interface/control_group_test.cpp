#include "policies/runtime/interface/usage.hpp"
#include <gtest/gtest.h>
#include <map>

namespace troupe::policies::metrics {
namespace {

using files = std::map<std::string, std::string, std::less<>>;

/// Files by "controller/name", and which of them were read.
struct group {
  files text;
  std::vector<std::string> read;

  usage with(oci::cgroup_version v, detail wanted) {
    read.clear();
    return usage_of_group(
        v,
        [this](std::string_view controller, std::string_view file) {
          auto name = std::string(controller) + "/" + std::string(file);
          read.push_back(name);
          auto found = text.find(name);
          return found == text.end() ? std::string() : found->second;
        },
        wanted);
  }
};

// As Linux 6.1 has them for a busy shell in a group with a limit of CPU time.
const files version_1{
    {"cpuacct/cpuacct.usage", "21337714832\n"},
    {"memory/memory.usage_in_bytes", "9502720\n"},
    {"memory/memory.stat",
     "cache 4096\nrss 102400\nrss_huge 0\nshmem 0\nmapped_file 0\nswap 0\npgfault 7\npgmajfault 0\n"
     "inactive_anon 0\nactive_anon 0\ninactive_file 1\nhierarchical_memory_limit 67108864\n"
     "total_cache 8192000\ntotal_rss 1187840\ntotal_mapped_file 2027520\ntotal_swap 12288\n"
     "total_pgfault 24578\ntotal_pgmajfault 12\ntotal_inactive_file 2158592\n"},
    {"pids/pids.current", "4\n"},
    {"memory/memory.oom_control", "oom_kill_disable 0\nunder_oom 0\noom_kill 2\n"},
    {"blkio/blkio.throttle.io_service_bytes_recursive",
     "254:0 Read 8192\n254:0 Write 4096\n254:0 Sync 12288\n254:0 Async 0\n254:0 Total 12288\nTotal 12288\n"},
    {"blkio/blkio.throttle.io_serviced_recursive", "254:0 Read 2\n254:0 Write 1\n254:0 Total 3\nTotal 3\n"},
    {"cpu/cpu.stat", "nr_periods 120\nnr_throttled 30\nthrottled_time 1500000000\nnr_bursts 0\nburst_time 0\n"}};

const files version_2{
    {"/cpu.stat", "usage_usec 21337714\nuser_usec 20000000\nsystem_usec 1337714\nnr_periods 120\nnr_throttled 30\n"
                  "throttled_usec 1500000\nnr_bursts 0\nburst_usec 0\n"},
    {"/memory.current", "9502720\n"},
    {"/memory.swap.current", "12288\n"},
    {"/memory.stat", "anon 1187840\nfile 8192000\nkernel 315392\nkernel_stack 65536\nfile_mapped 2027520\n"
                     "inactive_anon 1\nactive_anon 1\ninactive_file 2158592\nactive_file 0\npgfault 24578\n"
                     "pgmajfault 12\n"},
    {"/pids.current", "4\n"},
    {"/memory.events", "low 0\nhigh 0\nmax 9\noom 3\noom_kill 2\noom_group_kill 1\n"},
    {"/io.stat", "254:0 rbytes=8192 wbytes=4096 rios=2 wios=1 dbytes=0 dios=0\n"},
    {"/cpu.pressure", "some avg10=52.43 avg60=57.93 avg300=42.93 total=211639145\n"
                      "full avg10=0.00 avg60=0.00 avg300=0.00 total=0\n"},
    {"/io.pressure", "some avg10=0.00 avg60=0.39 avg300=0.82 total=4925890\n"
                     "full avg10=0.00 avg60=0.00 avg300=0.10 total=347172\n"}};

TEST(control_group, both_versions_tell_the_same_of_the_same_load) {
  group one{version_1, {}}, two{version_2, {}};
  for (auto u : {one.with(oci::cgroup_version::v1, detail::all), two.with(oci::cgroup_version::v2, detail::all)}) {
    EXPECT_EQ(u.cpu_ns / 1000, 21337714u);
    EXPECT_EQ(u.memory_bytes, 9502720u);
    EXPECT_EQ(u.working_set_bytes, 9502720u - 2158592u);
    EXPECT_EQ(u.rss_bytes, 1187840u);
    EXPECT_EQ(u.swap_bytes, 12288u);
    EXPECT_EQ(u.cache_bytes, 8192000u);
    EXPECT_EQ(u.mapped_bytes, 2027520u);
    EXPECT_EQ(u.page_faults, 24578u);
    EXPECT_EQ(u.major_page_faults, 12u);
    EXPECT_EQ(u.processes, 4u);
    EXPECT_EQ(u.oom_kills, 2u);
    EXPECT_EQ(u.periods, 120u);
    EXPECT_EQ(u.throttled_periods, 30u);
    EXPECT_EQ(u.throttled_ns, 1'500'000'000u);
    ASSERT_EQ(u.devices.size(), 1u);
    auto& d = u.devices[0];
    EXPECT_EQ(d.device, "254:0");
    EXPECT_EQ(d.read_bytes, 8192u);
    EXPECT_EQ(d.write_bytes, 4096u);
    EXPECT_EQ(d.reads, 2u);
    EXPECT_EQ(d.writes, 1u);
  }
}

TEST(control_group, less_detail_reads_fewer_files) {
  group one{version_1, {}}, two{version_2, {}};
  EXPECT_EQ(one.with(oci::cgroup_version::v1, detail::cpu).cpu_ns, 21337714832u);
  EXPECT_EQ(one.read, (std::vector<std::string>{"cpuacct/cpuacct.usage", "cpu/cpu.stat"}));
  (void)two.with(oci::cgroup_version::v2, detail::cpu);
  EXPECT_EQ(two.read, std::vector<std::string>{"/cpu.stat"});
  auto u = two.with(oci::cgroup_version::v2, detail::resources);
  EXPECT_EQ(u.working_set_bytes, 7344128u);
  EXPECT_EQ(two.read.size(), 4u);
}

TEST(control_group, pressure_is_known_where_the_kernel_tells_it) {
  group two{version_2, {}};
  auto u = two.with(oci::cgroup_version::v2, detail::all);
  EXPECT_TRUE(u.cpu.known);
  EXPECT_DOUBLE_EQ(u.cpu.some.avg10, 52.43);
  EXPECT_DOUBLE_EQ(u.io.full.avg300, 0.10);
  EXPECT_EQ(u.io.some.total_us, 4925890u);
  EXPECT_FALSE(u.memory.known);
}

TEST(control_group, a_group_that_has_gone_used_nothing) {
  group gone;
  EXPECT_EQ(gone.with(oci::cgroup_version::v1, detail::all).memory_bytes, 0u);
  EXPECT_EQ(gone.with(oci::cgroup_version::v2, detail::all).working_set_bytes, 0u);
}

TEST(control_group, interfaces_are_read_without_loopback) {
  auto all = parse_interfaces(
      "Inter-|   Receive                                                |  Transmit\n"
      " face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls "
      "carrier compressed\n"
      "    lo:    3293      31    0    0    0     0          0         0     3293      31    0    0    0     0       0 "
      "         0\n"
      "  eth0:99330614    2877    1    2    0     0          0         0   111011    1290    3    4    0     0       0 "
      "         0\n");
  ASSERT_EQ(all.size(), 1u);
  auto& i = all[0];
  EXPECT_EQ(i.name, "eth0");
  EXPECT_EQ(i.rx_bytes, 99330614u);
  EXPECT_EQ(i.rx_packets, 2877u);
  EXPECT_EQ(i.rx_errors, 1u);
  EXPECT_EQ(i.rx_dropped, 2u);
  EXPECT_EQ(i.tx_bytes, 111011u);
  EXPECT_EQ(i.tx_packets, 1290u);
  EXPECT_EQ(i.tx_errors, 3u);
  EXPECT_EQ(i.tx_dropped, 4u);
}

} // namespace
} // namespace troupe::policies::metrics
