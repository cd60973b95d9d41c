#pragma once
#include "net/owned/tree_change.hpp"

namespace troupe::net::owned {

/// Applies the changes of a `tree_reader` to a directory that no other process changes. The changes are untrusted:
/// none of them has an effect outside the directory.
class tree_writer {
public:
  /// With `verify`, the writer syncs regularly and at the end of each pass. It then reads the new data back from the
  /// disk, and compares it with the reader's digests.
  tree_writer(const std::string& path, bool verify, std::size_t table_bytes = tree_table_bytes_max);

  void apply(const tree_change& change);
  /// Whether the last change completed a pass.
  [[nodiscard]] bool done() const { return done_; }
  /// The descriptor of the open file.
  [[nodiscard]] int descriptor() const { return file_.handle.number(); }
  void sync();

private:
  struct level {
    tree_entry entry{};
    std::int64_t name_bytes_left{};
    std::vector<std::string> names{}; ///< The existing entries that the pass has not reached.
  };
  struct written_range {
    std::string path{};
    std::int64_t offset{}, size{};
    tree_digest digest{};
  };

  void push(tree_entry entry);
  void leave(const tree_change& change);
  void apply_to_entry(const tree_change& change);
  void apply_to_file(const tree_change& change);
  tree_entry replace(const tree_entry& existing, const tree_change& change);
  void remove(const std::string& name) const;
  [[nodiscard]] tree_entry resolve(std::string_view path) const;

  tree_entry root_, file_;
  std::size_t table_bytes_;
  bool verify_, done_ = false, patching_ = false;
  std::vector<level> levels_;
  std::vector<written_range> unverified_;
  std::size_t unverified_bytes_ = 0;
};

} // namespace troupe::net::owned
