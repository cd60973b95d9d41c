#pragma once
#include <chrono>
#include <cstdint>
#include <deque>
#include <mutex>
#include <spdlog/common.h>
#include <string>
#include <vector>

namespace troupe::net::process {

struct log_record {
  std::chrono::system_clock::time_point time{};
  spdlog::level::level_enum level = spdlog::level::info;
  std::uint64_t actor_id = 0;  ///< 0 for a thread that is not an actor
  const char* actor_kind = ""; ///< Never freed
  std::string actor_label{}, message{};
};

/// Keeps the latest lines of a log in memory, and numbers them from 0. Any thread can use it.
class log_ring {
public:
  struct page {
    std::vector<log_record> records;
    std::uint64_t missed = 0; ///< Requested lines that were already evicted
    std::uint64_t next = 0;
  };

  explicit log_ring(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  /// Truncates a long message, and marks it.
  void append(log_record record);
  [[nodiscard]] page read(std::uint64_t from) const;

private:
  std::size_t bytes_max_;
  mutable std::mutex mutex_;
  std::deque<log_record> records_;
  std::size_t bytes_ = 0;
  std::uint64_t evicted_ = 0;
};

/// Describes where this process's standard error goes, as a file name or a phrase.
[[nodiscard]] std::string log_destination();

} // namespace troupe::net::process
