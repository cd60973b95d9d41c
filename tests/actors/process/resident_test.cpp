#include "actors/process/local_capacity.hpp"
#include <atomic>
#include <dlfcn.h>
#include <fstream>
#include <gtest/gtest.h>
#include <string>
#include <thread>

namespace troupe::actors::cluster {
namespace {

/// Kilobytes of files that this process has mapped and in memory.
long resident_files_kb() {
  std::ifstream in("/proc/self/status");
  for (std::string line; std::getline(in, line);)
    if (line.starts_with("RssFile:")) return std::stol(line.substr(8));
  return -1;
}

TEST(resident, releasing_free_memory_leaves_the_code_mapped) {
  const auto before = resident_files_kb();
  ASSERT_GT(before, 0);
  release_free_memory();
  // The kernel's counters are approximate.
  EXPECT_GT(resident_files_kb(), before * 3 / 4);
}

TEST(resident, other_threads_run_on_and_load_libraries_meanwhile) {
  std::atomic<bool> over{false};
  std::atomic<int> rounds{0}, failed_loads{0}, damaged_messages{0};
  std::thread busy([&] {
    while (!over) {
      auto* library = dlopen("libresolv.so.2", RTLD_NOW);
      if (library == nullptr || dlclose(library) != 0) ++failed_loads;
      try {
        throw std::runtime_error(std::to_string(rounds));
      } catch (const std::runtime_error& thrown) {
        if (thrown.what() != std::to_string(rounds)) ++damaged_messages;
        ++rounds;
      }
    }
  });
  while (rounds < 10)
    std::this_thread::yield();
  for (int n = 0; n < 50; ++n)
    release_free_memory();
  auto seen = rounds.load();
  while (rounds < seen + 10)
    std::this_thread::yield();
  over = true;
  busy.join();
  EXPECT_EQ(failed_loads.load(), 0);
  EXPECT_EQ(damaged_messages.load(), 0);
}

} // namespace
} // namespace troupe::actors::cluster
