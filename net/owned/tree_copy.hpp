#pragma once
#include "net/owned/directory.hpp"
#include "net/owned/tree_change.hpp"
#include "policies/text/error.hpp"
#include <ctime>
#include <memory>

namespace troupe::net::owned {

enum class copy_mode : std::uint8_t {
  live,  ///< The tree may change. The copy only prepares a later pass.
  exact, ///< The writers are stopped or frozen. The pass fails if it notices a change.
};

/// The progress of one pass. Holes do not count as copied.
struct copy_totals {
  std::int64_t files{}, bytes{}, copied_bytes{};
};

/// Reads an untrusted tree in passes, and returns what differs from the previous pass. It opens one name at a time
/// below an open directory, so no concurrent change can lead it out of the tree. One `tree_writer` must apply every
/// change. After an exception, discard both.
class tree_reader {
public:
  /// The directory may be renamed afterwards. Files and blocks that do not fit into an index of `table_bytes` are
  /// copied in every pass.
  explicit tree_reader(const std::string& path, std::size_t table_bytes = tree_table_bytes_max);

  /// `now` is the time of the clock that stamps the files.
  void start(copy_mode mode, std::time_t now = std::time(nullptr));
  [[nodiscard]] bool done() const { return !starting_ && levels_.empty(); }
  /// Reads at most one block or one directory.
  [[nodiscard]] tree_change next();
  [[nodiscard]] const copy_totals& totals() const { return totals_; }
  /// After a `create` change, tries to share the file's blocks with `target` instead of reading them.
  void try_reflink(int target);
  /// Whether the path that was opened still names the tree.
  [[nodiscard]] bool is_in_place() const { return root_.is_in_place(); }

private:
  struct block {
    std::int64_t offset{};
    tree_digest digest{};
  };
  /// What the writer has of one path.
  struct copied_file {
    tree_digest version{}; ///< Zero if the timestamps might not reveal the next change.
    std::vector<block> blocks{};
  };
  struct level {
    tree_entry entry{};
    struct stat status{};
    std::int64_t name_bytes_left{};
    std::vector<std::string> names{};
  };
  struct open_file {
    tree_entry entry{};
    struct stat status{};
    std::vector<block> previous{};
    copied_file* record{}; ///< Null if the index is full.
    std::int64_t offset{}, extent_end{};
  };

  tree_change enter(tree_entry entry, const std::string& name);
  tree_change visit(const std::string& name);
  tree_change read_block();
  [[nodiscard]] tree_change metadata(tree_change::kind type, const tree_entry& entry, const struct stat& status) const;
  void tolerate_change(const std::string& path) const;
  bool reserve_index(std::size_t bytes);

  tree_entry root_;
  std::size_t table_bytes_;
  copy_mode mode_{};
  std::time_t started_{};
  bool starting_ = false;
  copy_totals totals_;
  std::vector<level> levels_;
  open_file file_;
  std::map<tree_digest, copied_file> previous_, current_; ///< By the digest of the path
  std::map<std::pair<dev_t, ino_t>, std::string> first_links_;
  std::size_t index_bytes_ = 0, link_bytes_ = 0;
};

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
