#pragma once
#include "storage/restic/blob.hpp"
#include "storage/restic/key.hpp"
#include <vector>

namespace troupe::storage::restic {

/// Where a pack has a blob.
struct pack_entry {
  blob_id id{};
  std::size_t offset{}, stored_size{};
  std::size_t plaintext_size{}; ///< Zero if the blob is not compressed
};

struct finished_pack {
  std::string content{};
  blob_id id{};
  std::string index_json{}; ///< Its element of an index
};

/// Collects blobs of one type into a pack.
class pack_builder {
public:
  /// Version 1 of the repository's format has no compression.
  pack_builder(blob_type type, bool allows_compression) : type_(type), allows_compression_(allows_compression) {}

  void add(const key& secret, const blob& content);
  [[nodiscard]] bool empty() const { return entries_.empty(); }
  [[nodiscard]] std::size_t size() const { return content_.size(); }
  [[nodiscard]] bool is_full() const;
  /// Leaves the builder empty.
  [[nodiscard]] finished_pack finish(const key& secret);

private:
  blob_type type_;
  bool allows_compression_;
  std::string content_;
  std::vector<pack_entry> entries_;
};

} // namespace troupe::storage::restic
