#include "net/process/log_ring.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <unistd.h>

namespace troupe::net::process {

namespace {

std::size_t log_record_bytes(const log_record& record) {
  return sizeof(log_record) + record.actor_label.capacity() + record.message.capacity();
}

} // namespace

void log_ring::append(log_record record) {
  constexpr std::size_t message_bytes_max = 4096;
  if (record.message.size() > message_bytes_max) {
    record.message.resize(text::first_bytes(record.message, message_bytes_max).size());
    record.message += " (truncated)";
    record.message.shrink_to_fit();
  }
  const std::scoped_lock lock(mutex_);
  bytes_ += log_record_bytes(records_.emplace_back(std::move(record)));
  for (; bytes_ > bytes_max_; ++evicted_) {
    bytes_ -= log_record_bytes(records_.front());
    records_.pop_front();
  }
}

log_ring::page log_ring::read(std::uint64_t from) const {
  const std::scoped_lock lock(mutex_);
  page out;
  out.next = evicted_ + records_.size();
  out.missed = evicted_ - std::min(from, evicted_);
  const auto skipped = static_cast<std::ptrdiff_t>(std::clamp(from, evicted_, out.next) - evicted_);
  out.records.assign(records_.begin() + skipped, records_.end());
  return out;
}

std::string log_destination() {
  const std::filesystem::path stream = "/proc/self/fd/2";
  std::error_code ignored;
  if (std::filesystem::is_regular_file(stream, ignored)) return std::filesystem::read_symlink(stream, ignored).string();
  if (std::filesystem::is_socket(stream, ignored) && std::getenv("JOURNAL_STREAM") != nullptr)
    return "the journal (journalctl -u troupe)";
  return ::isatty(STDERR_FILENO) != 0 ? "the terminal that started Troupe" : "Troupe's standard error";
}

} // namespace troupe::net::process
