#include "policies/runtime/interface/usage.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::metrics {
namespace {

TEST(machine, its_files_become_figures) {
  machine_files f;
  f.stat = "cpu  3661 54378 8661 11056 401 0 128 381 90 0\ncpu0 1126 27124 3929 6899 29 0 30 184 0 0\n"
           "btime 1797926400\nprocesses 9578\n";
  f.meminfo = "MemTotal:       24683724 kB\nMemFree:        16868600 kB\nMemAvailable:   17912732 kB\n"
              "Cached:          1190124 kB\nSwapCached:            0 kB\nInactive(file):   576528 kB\n"
              "SwapTotal:       1048576 kB\nSwapFree:        1000000 kB\nAnonPages:       6379056 kB\n";
  f.vmstat = "pgfault 12404076\npgmajfault 4006\n";
  f.loadavg = "3.47 2.48 1.12 4/143 9578\n";
  f.net_dev = "ifb0: 1 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0\neth0: 5 1 0 0 0 0 0 0 7 1 0 0 0 0 0 0\n";
  f.route = "Iface\tDestination\tGateway \tFlags\neth0\t000200C0\t00000000\t0001\neth0\t00000000\t010200C0\t0003\n";
  f.partitions = "major minor  #blocks  name\n\n 254        0  268435456 vda\n 254        1    1048576 vda1\n";
  auto m = usage_of_machine(f, 100);
  EXPECT_EQ(m.devices.size(), 2u);
  EXPECT_EQ(m.devices["254:1"], "vda1");
  // Neither idle nor waiting for disks, and guests are in user time already.
  EXPECT_EQ(m.now.cpu_ns, (3661u + 54378 + 8661 + 0 + 128 + 381) * 10'000'000ull);
  EXPECT_EQ(m.boot_us, 1797926400'000'000);
  EXPECT_EQ(m.memory_capacity, 24683724u * 1024ull);
  EXPECT_EQ(m.now.memory_bytes, (24683724u - 16868600u) * 1024ull);
  EXPECT_EQ(m.now.working_set_bytes, (24683724u - 16868600u - 576528u) * 1024ull);
  EXPECT_EQ(m.now.cache_bytes, 1190124u * 1024ull);
  EXPECT_EQ(m.now.swap_bytes, 48576u * 1024ull);
  EXPECT_EQ(m.now.major_page_faults, 4006u);
  EXPECT_EQ(m.now.processes, 143u);
  ASSERT_EQ(m.interfaces.size(), 2u);
  EXPECT_EQ(m.interfaces[0].name, "eth0") << "the interface of the default route goes first";
}

TEST(machine, without_files_there_are_no_figures) {
  auto m = usage_of_machine({}, 0);
  EXPECT_EQ(m.now.cpu_ns, 0u);
  EXPECT_EQ(m.now.working_set_bytes, 0u);
}

} // namespace
} // namespace troupe::policies::metrics
