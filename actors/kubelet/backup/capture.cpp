#include "actors/kubelet/backup/capture.hpp"
#include <cerrno>
#include <fcntl.h>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

namespace {

/// Each clone keeps a descriptor open.
constexpr std::size_t capture_clones_max = 128;
/// Reading a smaller file is about as fast as cloning it.
constexpr std::int64_t capture_clone_bytes_min = std::int64_t{8} << 20;
/// What opening and recording a file costs, in bytes of reading.
constexpr std::int64_t capture_file_cost_bytes = std::int64_t{16} << 10;

/// Has no handle if another process holds a lease on the file, which would otherwise stall the backup.
net::owned::tree_entry open_unless_leased(const net::owned::tree_entry& file) {
  net::owned::tree_entry opened{{}, file.path};
  opened.handle = file.reopen(O_RDONLY | O_NONBLOCK);
  net::owned::require_call(opened.handle || errno == EWOULDBLOCK, "open", file.path);
  return opened;
}

std::int64_t hole_length(const net::owned::tree_entry& opened, std::int64_t offset) {
  const std::int64_t data = ::lseek(opened.handle.number(), offset, SEEK_DATA);
  net::owned::require_call(data >= 0 || errno == ENXIO, "seek in", opened.path);
  return (data < 0 ? std::max<std::int64_t>(opened.status().st_size, offset) : data) - offset;
}

template <class Function> auto naming_large_file(const std::string& path, const Function& read) try {
  return read();
} catch (const storage::restic::file_too_large& error) {
  throw std::runtime_error(fmt::format("{} is too large: {}", path, error.what()));
}

} // namespace

volume_capture::volume_capture(storage::restic::repository& destination, storage::restic::staging_area& staging,
                               const storage::restic::scratch_table& table, capture_options options)
    : repository_(destination), options_(std::move(options)), root_(net::owned::open_tree(options_.volume)),
      contents_(destination, staging, table.section("c"), options_.memory_bytes), draft_(table.section("d")) {
  load_previous_snapshot();
}

void volume_capture::load_previous_snapshot() try {
  if (const auto tree = repository_.newest_tree(options_.tag))
    contents_.load(*tree, [this] { options_.on_progress(0); });
} catch (const storage::restic::damaged_repository& error) {
  // A new backup matters more. The check after it reports the damage.
  spdlog::warn("volume_backup: previous_snapshot_unreadable path={:?} error={:?}", root_.path,
               std::string_view(error.what()));
  repository_.forget_trees();
}

storage::restic::file_source volume_capture::source_of(const open_file& opened, std::int64_t size) {
  return {.size = size,
          .read =
              [this, opened](std::int64_t offset, std::int64_t length) {
                options_.on_progress(read_bytes_ += length);
                return net::owned::read_range(opened->handle.number(), offset, length, opened->path);
              },
          .hole_at =
              [this, opened](std::int64_t offset) {
                options_.on_progress(read_bytes_);
                return hole_length(*opened, offset);
              }};
}

std::vector<std::string> volume_capture::names_in(const tree_entry& directory, std::size_t depth,
                                                  std::int64_t& name_bytes) const {
  if (depth == net::owned::tree_depth_max)
    throw std::runtime_error(fmt::format("{} has more than {} levels of directories", root_.path, depth));
  auto names = directory.names(name_bytes);
  std::ranges::reverse(names);
  return names;
}

void volume_capture::visit_changed_files(const tree_entry& directory, std::size_t depth, std::int64_t name_bytes,
                                         const file_visitor& visit) {
  for (const auto& name : names_in(directory, depth, name_bytes)) {
    options_.on_progress(read_bytes_);
    const auto entry = directory.child(name);
    if (!entry.handle) continue;
    const auto status = entry.status();
    if (S_ISDIR(status.st_mode)) visit_changed_files(entry, depth + 1, name_bytes, visit);
    if (!S_ISREG(status.st_mode) || contents_.find_unchanged(status)) continue;
    const auto opened = std::make_shared<const tree_entry>(open_unless_leased(entry));
    if (opened->handle) naming_large_file(entry.path, [&] { visit(opened, status); });
  }
}

std::int64_t volume_capture::measure(std::int64_t limit) {
  std::int64_t bytes = 0;
  visit_changed_files(root_, 0, name_budget(), [&](const open_file& file, const struct stat& status) {
    if (bytes <= limit) bytes += contents_.measure(source_of(file, status.st_size));
  });
  return bytes;
}

void volume_capture::prepare(storage::restic::new_chunks handling) {
  read_bytes_ = 0;
  auto busy_bytes_left = options_.busy_bytes_max;
  visit_changed_files(root_, 0, name_budget(), [&](const open_file& file, struct stat status) {
    if (!file->settle(status, options_.now())) {
      // `record` must read this file again in any case, and its chunks would probably be outdated by then.
      if (const auto cost = status.st_size + capture_file_cost_bytes; cost <= busy_bytes_left) {
        busy_bytes_left -= cost;
        return;
      }
      status.st_ctim = {};
    }
    contents_.read(status, source_of(file, status.st_size), handling);
  });
  // If a hook or the freeze fails, the next backup can still use this data.
  if (handling == storage::restic::new_chunks::upload) repository_.flush();
}

void volume_capture::record(bool is_frozen) {
  read_bytes_ = 0;
  is_frozen_ = is_frozen;
  record_entry(root_, "data", 0, name_budget());
  if (!root_.is_in_place()) throw std::runtime_error(root_.path + " was moved or deleted during the backup");
}

void volume_capture::record_entry(const tree_entry& entry, std::string name, std::size_t depth,
                                  std::int64_t name_bytes) {
  options_.on_progress(read_bytes_);
  if (!entry.handle) return note_change(entry.path);
  const auto before = entry.status();
  if (S_ISSOCK(before.st_mode)) return;
  storage::restic::node node{.name = std::move(name), .status = before, .attributes = entry.attributes()};
  if (S_ISDIR(before.st_mode)) {
    draft_.enter();
    for (const auto& each : names_in(entry, depth, name_bytes))
      record_entry(entry.child(each), each, depth + 1, name_bytes);
    draft_.leave(node);
  } else if (S_ISREG(before.st_mode)) {
    naming_large_file(entry.path, [&] { record_file(entry, std::move(node)); });
  } else {
    if (S_ISLNK(before.st_mode)) node.link_target = entry.link_target();
    draft_.add(node);
  }
  if (!storage::restic::is_same_version(before, entry.status())) note_change(entry.path);
}

void volume_capture::record_file(const tree_entry& entry, storage::restic::node file) {
  if (auto known = contents_.find_unchanged(file.status)) {
    file.content = std::move(*known);
    return draft_.add(file);
  }
  const auto opened = std::make_shared<const tree_entry>(open_unless_leased(entry));
  if (!opened->handle) throw std::runtime_error(entry.path + " cannot be read, because a process holds a lease on it");
  // Settling the file would keep the application waiting for the disk.
  file.status.st_ctim = {};
  if (record_clone(*opened, file)) return;
  file.content =
      contents_.read(file.status, source_of(opened, file.status.st_size), storage::restic::new_chunks::stage);
  draft_.add(file);
}

bool volume_capture::record_clone(const tree_entry& opened, const storage::restic::node& file) {
  if (file.status.st_size < capture_clone_bytes_min || draft_.clone_count() == capture_clones_max) return false;
  tree_entry clone{{}, opened.path};
  clone.handle.reset(::open(options_.clone_directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  if (!clone.handle || !opened.reflink_to(clone.handle.number())) return false;
  // The clone has shown that the file system supports it, and is deleted with its descriptor.
  if (!options_.may_clone(file.status.st_blocks * S_BLKSIZE)) return false;
  const auto size = clone.status().st_size;
  draft_.add_clone(file, source_of(std::make_shared<const tree_entry>(std::move(clone)), size));
  return true;
}

void volume_capture::note_change(const std::string& path) const {
  if (is_frozen_) throw std::runtime_error(path + " changed during the backup; stop its writers outside of pods");
}

volume_capture::snapshot volume_capture::commit(const timespec& time) {
  const auto uploaded = naming_large_file("a file in " + root_.path, [&] {
    return draft_.upload(repository_, contents_, [this] { options_.on_progress(read_bytes_); });
  });
  return {storage::restic::to_hex(repository_.add_snapshot(uploaded.root, time, options_.tag)), uploaded.file_bytes};
}

} // namespace troupe::actors::kubelet
