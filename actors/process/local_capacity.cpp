#include "actors/process/local_capacity.hpp"
#include "net/owned/directory.hpp"
#include "net/user_files/text_file.hpp"
#include "policies/framework/capacity/huge_pages.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include "storage/files/replace.hpp"
#include <atomic>
#include <cstddef>
#include <filesystem>
#include <fmt/format.h>
#include <malloc.h>
#include <spdlog/spdlog.h>
#include <sys/mman.h>

namespace troupe::actors::cluster {

namespace {

/// Exists while the node is short of memory. A node that finds it starts with paused controllers.
constexpr auto pressure_file = "memory-pressure";

std::string read_kernel_file(const std::string& path) { return net::user_files::read_or_empty(path); }

unsigned read_pauses(const std::filesystem::path& path) {
  std::error_code error;
  if (!std::filesystem::exists(path, error)) return 0;
  return text::leading_number<std::uint16_t>(net::user_files::read_or_empty(path.string()), 1);
}

class local_capacity final : public capacity::capacity_probe {
public:
  explicit local_capacity(const std::string& data_dir)
      : data_dir_(data_dir), pauses_(read_pauses(data_dir_ / pressure_file)) {}

  policies::capacity::memory_limit memory_limit() override {
    return policies::capacity::detect_memory_limit(read_kernel_file);
  }
  std::uint64_t memory_used() override {
    return policies::capacity::anonymous_memory(read_kernel_file("/proc/self/status"));
  }
  void release_memory() override { release_free_memory(); }

  /// jemalloc cannot change its own setting after the start. Each call also covers the regions that it has added.
  void adjust_page_size(std::uint64_t used, std::uint64_t budget) override {
    if (!uses_huge_pages_ && used < policies::capacity::large_heap_bytes) return;
    const auto regions = policies::capacity::heap_regions(read_kernel_file("/proc/self/maps"));
    const bool wanted = policies::capacity::wants_huge_pages(regions, used, budget);
    if (!wanted && !uses_huge_pages_) return;
    std::uint64_t advised_bytes = 0; // It stays 0 on a kernel without transparent huge pages.
    for (const auto& region : regions) {
      auto* start = reinterpret_cast<void*>(region.start); // NOLINT(performance-no-int-to-ptr)
      if (::madvise(start, region.bytes, wanted ? MADV_HUGEPAGE : MADV_NOHUGEPAGE) == 0) advised_bytes += region.bytes;
    }
    if (wanted != uses_huge_pages_) spdlog::info("capacity: huge_pages requested={} bytes={}", wanted, advised_bytes);
    uses_huge_pages_ = wanted;
  }

  unsigned saved_pauses() override { return pauses_; }

  error_or<> save_pauses(unsigned count) override {
    namespace files = storage::files;
    pauses_ = count;
    if (count == 0) return net::owned::directory(data_dir_).remove(pressure_file);
    return files::with_message(
        files::replace(data_dir_ / pressure_file, fmt::format("{}\n", count), files::durability::process_crash));
  }

private:
  std::filesystem::path data_dir_;
  std::atomic<unsigned> pauses_;
  bool uses_huge_pages_ = false;
};

} // namespace

std::shared_ptr<capacity::capacity_probe> local_capacity_probe(const std::string& data_dir) {
  return std::make_shared<local_capacity>(data_dir);
}

} // namespace troupe::actors::cluster

/// jemalloc's, in programs that are linked with it (jemalloc(3)).
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old, std::size_t* old_size, void* made, std::size_t size);

namespace troupe::actors::cluster {

void release_free_memory() {
  constexpr auto of_all_arenas = "arena.4096.purge";
  if (mallctl != nullptr)
    mallctl(of_all_arenas, nullptr, nullptr, nullptr, 0);
  else
    malloc_trim(0);
}

void release_unused_memory() {
  constexpr auto of_all_arenas = "arena.4096.decay";
  if (mallctl != nullptr) mallctl(of_all_arenas, nullptr, nullptr, nullptr, 0);
}

} // namespace troupe::actors::cluster
