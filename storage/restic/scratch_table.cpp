#include "storage/restic/scratch_table.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/varint.hpp"

namespace troupe::storage::restic {

namespace {

/// RocksDB needs about this much memory for an entry, besides its key and value.
constexpr std::size_t table_entry_overhead = 32;

[[noreturn]] void throw_truncated_record() { throw std::runtime_error("a temporary file of the backup is corrupt"); }

} // namespace

scratch_table::scratch_table(const std::string& directory, std::size_t memory_bytes, space_check has_room)
    : database_(std::make_shared<database>()) {
  // One write buffer fills while another one is flushed.
  const auto buffer_bytes = memory_bytes / 2;
  database_->directory = directory;
  database_->buffer_bytes = buffer_bytes;
  database_->has_room = std::move(has_room);
  database_->store = unwrap(engine::open_rocksdb({.path = directory,
                                                  .families = {{"scratch"}},
                                                  .write_buffer_bytes = buffer_bytes,
                                                  .cache_bytes = memory_bytes / 4,
                                                  .write_ahead_log = false,
                                                  .forgetful = true,
                                                  .compress = true}));
}

scratch_table scratch_table::section(std::string_view name) const {
  auto part = *this;
  part.prefix_ += name;
  return part;
}

void scratch_table::put(std::string_view name, std::string_view value) {
  auto& shared = *database_;
  shared.changes.clear();
  shared.changes.put(0, prefix_ + std::string(name), value);
  shared.unchecked_bytes += shared.changes.bytes() + table_entry_overhead;
  if (shared.unchecked_bytes >= shared.buffer_bytes) {
    // A compaction may rewrite the whole table.
    if (!shared.has_room(static_cast<std::int64_t>(shared.store->size_bytes())))
      throw std::runtime_error("not enough space in " + shared.directory + " to list the files; free some space");
    shared.unchecked_bytes = 0;
  }
  unwrap(shared.store->write(shared.changes, engine::durability::deferred));
}

std::optional<std::string> scratch_table::find(std::string_view name) const {
  return unwrap(database_->store->find(0, prefix_ + std::string(name)));
}

std::uint64_t record_reader::number() {
  const auto value = text::take_varint(rest_);
  if (!value) throw_truncated_record();
  return *value;
}

std::string_view record_reader::sized() {
  const auto size = number();
  if (size > rest_.size()) throw_truncated_record();
  const auto bytes = rest_.substr(0, size);
  rest_.remove_prefix(size);
  return bytes;
}

void put_sized(std::string& record, std::string_view bytes) {
  text::put_varint(record, bytes.size());
  record += bytes;
}

} // namespace troupe::storage::restic
