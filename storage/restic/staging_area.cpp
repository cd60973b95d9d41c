#include "storage/restic/staging_area.hpp"

namespace troupe::storage::restic {

namespace {

/// The memory of one entry of the map.
constexpr std::size_t staged_entry_bytes = 128;

} // namespace

bool staging_area::add(const blob_id& id, std::string_view data) {
  if (contains(id)) return true;
  auto stored = store(data);
  if (stored) chunks_.emplace(id, std::move(*stored));
  has_overflowed_ = has_overflowed_ || !stored;
  return stored.has_value();
}

std::optional<staging_area::staged_chunk> staging_area::store(std::string_view data) {
  // The entries and their data each get half of the memory.
  if ((chunks_.size() + 1) * staged_entry_bytes > memory_bytes_ / 2) return std::nullopt;
  if (data_bytes_ + data.size() <= memory_bytes_ / 2) {
    data_bytes_ += data.size();
    return staged_chunk{std::string(data)};
  }
  if (!has_room_(std::ssize(data))) return std::nullopt;
  if (!file_.is_open()) {
    // Without a buffer, a failed write does not affect later reads.
    file_.rdbuf()->pubsetbuf(nullptr, 0);
    file_.open(path_, std::ios::in | std::ios::out | std::ios::trunc | std::ios::binary);
  }
  file_.clear();
  if (!(file_.seekp(file_bytes_) << data)) return std::nullopt;
  file_bytes_ += std::ssize(data);
  return staged_chunk{.offset = file_bytes_ - std::ssize(data), .size = std::ssize(data)};
}

std::string staging_area::read(const blob_id& id) {
  const auto& staged = chunks_.at(id);
  if (staged.size == 0) return staged.data;
  std::string data(static_cast<std::size_t>(staged.size), '\0');
  file_.clear();
  if (!file_.seekg(staged.offset).read(data.data(), staged.size) || id_of(data) != id)
    throw std::runtime_error(path_ + " does not have what was written to it; check the disk");
  return data;
}

} // namespace troupe::storage::restic
