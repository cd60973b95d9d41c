#pragma once
#include "net/owned/directory.hpp"
#include "net/owned/tree_reader.hpp"
#include "net/owned/tree_writer.hpp"
#include "policies/text/error.hpp"
#include <memory>

namespace troupe::net::owned {

/// An incremental copy of an untrusted directory on this host. It preserves owners, modes, modification times, links,
/// special files, extended attributes and holes, and uses reflinks where the file system has them.
class tree_copy {
public:
  /// Is called for each file and block. Returning false fails the pass.
  using observer = std::function<bool(const copy_totals&)>;
  /// Neither path may be a symbolic link. `to` is created if it is missing. Keep its parent private, because the copy
  /// can contain setuid files and devices.
  tree_copy(std::string from, std::string to, std::size_t table_bytes = tree_table_bytes_max)
      : from_(std::move(from)), to_(std::move(to)), table_bytes_(table_bytes) {}

  /// Makes `to` equal to `from`, which deletes its other content. After a successful pass, the next one copies only
  /// the changes.
  [[nodiscard]] error_or<copy_totals> run(copy_mode mode, const observer& proceed = {});
  /// Makes the last pass survive a power failure.
  [[nodiscard]] error_or<> sync();

private:
  std::string from_, to_;
  std::size_t table_bytes_;
  std::unique_ptr<tree_reader> reader_;
  std::unique_ptr<tree_writer> writer_;
};

} // namespace troupe::net::owned
