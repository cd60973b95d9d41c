#pragma once
#include "storage/engine/engine.hpp"
#include "storage/restic/blob.hpp"

namespace troupe::storage::restic {

/// A temporary map that moves to the disk when it outgrows its memory, so that a volume can have any number of files.
/// Copies share their content.
class scratch_table {
public:
  /// Creates `directory`, and removes its files at the end.
  scratch_table(const std::string& directory, std::size_t memory_bytes, space_check has_room);

  /// Returns a part of this table with keys of its own. No name may be a prefix of another one.
  [[nodiscard]] scratch_table section(std::string_view name) const;
  void put(std::string_view name, std::string_view value);
  [[nodiscard]] std::optional<std::string> find(std::string_view name) const;

private:
  struct database {
    std::string directory;
    std::size_t buffer_bytes = 0, unchecked_bytes = 0;
    space_check has_room;
    std::unique_ptr<engine::engine> store;
    engine::batch changes;
  };
  std::shared_ptr<database> database_;
  std::string prefix_;
};

/// Decodes a value that was written with `put_varint` and `put_sized`.
class record_reader {
public:
  explicit record_reader(std::string_view record) : rest_(record) {}

  [[nodiscard]] bool empty() const { return rest_.empty(); }
  [[nodiscard]] std::uint64_t number();
  [[nodiscard]] std::string_view sized();

private:
  std::string_view rest_;
};

void put_sized(std::string& record, std::string_view bytes);

} // namespace troupe::storage::restic
