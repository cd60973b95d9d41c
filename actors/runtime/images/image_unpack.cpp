#include "actors/runtime/images/image_store.hpp"
#include "actors/runtime/images/layer_store.hpp"
#include "actors/runtime/images/zstd_blocks.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include "net/process/fd.hpp"
#include "net/registry/digest.hpp"
#include "policies/runtime/image.hpp"
#include "policies/runtime/xz_header.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <archive.h>
#include <archive_entry.h>
#include <climits>
#include <clocale>
#include <deque>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <future>
#include <memory>
#include <sched.h>
#include <string>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <system_error>
#include <utility>

struct archive;
struct archive_entry;

namespace troupe::actors::runtime {

/// Writes the entries of a layer archive into an empty directory, in the form of an overlay lower directory.
/// Symbolic links resolve as if that directory were the root, so no entry can write outside of it.
class layer_writer {
public:
  layer_writer(std::string root, unpack_guard::meter& meter);

  /// Writes the entry whose header was just read from the archive.
  [[nodiscard]] error_or<> write(archive* from, archive_entry* entry);
  /// Sets the times of the directories. Call it after the last entry.
  [[nodiscard]] implied_directories finish();

private:
  struct directory {
    net::process::fd handle;
    std::string path; ///< Relative to the root and free of links; ends with '/' unless it is the root.
  };
  [[nodiscard]] error_or<directory> resolve(const std::string& path, bool create);
  [[nodiscard]] error_or<> enter(const std::string& path);
  [[nodiscard]] error_or<> make_room(const std::string& name, bool for_directory);
  [[nodiscard]] error_or<> write_plain(archive* from, archive_entry* entry, const std::string& name);
  [[nodiscard]] error_or<> write_hard_link(const std::string& target, const std::string& name);

  std::string root_;
  unpack_guard::meter& meter_;
  directory parent_;                       ///< Contains the current entry.
  std::optional<std::string> parent_name_; ///< The archive's name for `parent_`, while it resolves to it.
  implied_directories implied_;
  std::vector<std::pair<std::string, timespec>> directory_times_;
  std::size_t implied_bytes_ = 0, directory_times_bytes_ = 0; ///< Estimates of their memory
};

namespace oci = policies::oci;
using net::process::fd;

namespace {

constexpr int layer_links_max = 255;
/// For each of the two lists of directories. This is enough for about 100,000 typical paths.
constexpr std::size_t directory_list_bytes_max = 16 << 20, directory_list_entry_bytes = 80;
constexpr int layer_directory_flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;

/// "a/../b" is "b". Fails for a name that leaves the root.
error_or<std::string> entry_path(const char* name) {
  if (!name) return failure("an entry of the layer has no readable name");
  auto safe = oci::safe_path(std::filesystem::path(name).lexically_normal().native());
  if (!safe) return failure(fmt::format("the layer has an entry outside of its root: \"{}\"", name));
  return std::move(*safe);
}

/// The parent of a path, with its trailing slash, and the last component.
std::pair<std::string, std::string> parent_and_name(const std::string& path) {
  auto begin = path.rfind('/') + 1;
  return {path.substr(0, begin), path.substr(begin)};
}

void prepend_components(std::deque<std::string>& to, const std::filesystem::path& path) {
  auto relative = path.relative_path();
  to.insert(to.begin(), relative.begin(), relative.end());
}

timespec entry_time(archive_entry* entry) { return {archive_entry_mtime(entry), archive_entry_mtime_nsec(entry)}; }

error_or<> write_regular_file(archive* from, archive_entry* entry, int parent, const std::string& name) {
  fd file(::openat(parent, name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file) return files::errno_failure("create");
  const void* block = nullptr;
  std::size_t size = 0;
  la_int64_t offset = 0, end = 0;
  int result = 0;
  while ((result = archive_read_data_block(from, &block, &size, &offset)) == ARCHIVE_OK)
    for (std::string_view rest(static_cast<const char*>(block), size); !rest.empty(); end = offset) {
      auto written = ::pwrite(file.number(), rest.data(), rest.size(), offset);
      if (written < 0) return files::errno_failure("write");
      rest.remove_prefix(static_cast<std::size_t>(written));
      offset += written;
    }
  if (result != ARCHIVE_EOF) {
    auto* reason = archive_error_string(from);
    return failure(std::string(reason ? reason : "the archive is damaged"));
  }
  // A sparse file can end with a hole.
  if (end < archive_entry_size(entry) && ::ftruncate(file.number(), archive_entry_size(entry)) != 0)
    return files::errno_failure("resize");
  return {};
}

error_or<> set_entry_xattrs(archive_entry* entry, int parent, const std::string& name) {
  const char* key = nullptr;
  const void* value = nullptr;
  std::size_t size = 0;
  archive_entry_xattr_reset(entry);
  while (archive_entry_xattr_next(entry, &key, &value, &size) == ARCHIVE_OK) {
    if (!key || is_reserved_attribute(key)) continue;
    if (::lsetxattr(fmt::format("/proc/self/fd/{}/{}", parent, name).c_str(), key, value, size, 0) == 0) continue;
    // Only regular files and directories can have user attributes.
    if (errno != ENOTSUP && !(errno == EPERM && std::string_view(key).starts_with("user.")))
      return files::errno_failure(fmt::format("set attribute {}", key));
  }
  return {};
}

/// The owner comes first: changing it clears the setuid bit and file capabilities.
error_or<> set_entry_metadata(archive_entry* entry, int parent, const std::string& name) {
  const auto uid = archive_entry_uid(entry), gid = archive_entry_gid(entry);
  if (uid < 0 || uid > UINT32_MAX || gid < 0 || gid > UINT32_MAX)
    return failure(fmt::format("owner {}:{} is out of range", uid, gid));
  struct stat s{};
  if (::fchownat(parent, name.c_str(), static_cast<uid_t>(uid), static_cast<gid_t>(gid), AT_SYMLINK_NOFOLLOW) != 0 ||
      ::fstatat(parent, name.c_str(), &s, AT_SYMLINK_NOFOLLOW) != 0)
    return files::errno_failure(
        errno == EINVAL ? fmt::format("owner {}:{} is not mapped in this user namespace", uid, gid) : "set owner");
  if (auto done = set_entry_xattrs(entry, parent, name); !done) return done;
  if (!S_ISLNK(s.st_mode) && ::fchmodat(parent, name.c_str(), archive_entry_perm(entry) & 07777, 0) != 0)
    return files::errno_failure("set mode");
  const timespec times[] = {entry_time(entry), entry_time(entry)};
  (void)::utimensat(parent, name.c_str(), times, AT_SYMLINK_NOFOLLOW); // An invalid time does not fail the image.
  return {};
}

} // namespace

layer_writer::layer_writer(std::string root, unpack_guard::meter& meter) : root_(std::move(root)), meter_(meter) {}

error_or<layer_writer::directory> layer_writer::resolve(const std::string& path, bool create) {
  auto top = [&] { return directory{fd(::open(root_.c_str(), layer_directory_flags)), {}}; };
  auto at = top();
  std::deque<std::string> pending;
  prepend_components(pending, path);
  for (int links = 0; at.handle && !pending.empty();) {
    const auto name = std::move(pending.front());
    pending.pop_front();
    if (name.empty() || name == "." || (name == ".." && at.path.empty())) continue;
    const int parent = at.handle.number();
    fd next(::openat(parent, name.c_str(), layer_directory_flags));
    if (!next && errno == ENOENT && create) {
      if (auto counted = meter_.add(0, 1); !counted) return failure(counted.error());
      implied_bytes_ += at.path.size() + name.size() + directory_list_entry_bytes;
      if (implied_bytes_ > directory_list_bytes_max)
        return failure(error_code::limit_exceeded, "the layer has too many directories without an entry of their own");
      if (::mkdirat(parent, name.c_str(), 0700) == 0) next.reset(::openat(parent, name.c_str(), layer_directory_flags));
      if (!next || ::fchmod(next.number(), 0755) != 0)
        return files::errno_failure("create directory " + at.path + name);
      implied_.insert(at.path + name);
    }
    if (next) {
      at.path = name == ".." ? parent_and_name(at.path.substr(0, at.path.size() - 1)).first : at.path + name + "/";
      at.handle = std::move(next);
      if (at.path.size() >= PATH_MAX) return failure("file name too long");
      continue;
    }
    auto failed = files::errno_failure("open directory " + at.path + name);
    std::string target(PATH_MAX, '\0');
    const auto size = ::readlinkat(parent, name.c_str(), target.data(), target.size());
    if (size <= 0) return failed;
    if (++links > layer_links_max) return failure("too many levels of symbolic links");
    target.resize(static_cast<std::size_t>(size));
    if (target.starts_with('/')) at = top();
    prepend_components(pending, target);
  }
  if (!at.handle) return files::errno_failure("open " + root_);
  return at;
}

error_or<> layer_writer::enter(const std::string& path) {
  if (parent_name_ == path) return {};
  auto found = resolve(path, true);
  if (!found) return tl::unexpected(found.error());
  parent_ = std::move(*found);
  parent_name_ = path;
  return {};
}

/// A later entry replaces an earlier one of the same name, except that two directories merge.
error_or<> layer_writer::make_room(const std::string& name, bool for_directory) {
  struct stat s{};
  if (::fstatat(parent_.handle.number(), name.c_str(), &s, AT_SYMLINK_NOFOLLOW) != 0) return {};
  const auto path = parent_.path + name;
  implied_.erase(path);
  if (for_directory && S_ISDIR(s.st_mode)) return {};
  parent_name_.reset();
  implied_.erase(implied_.lower_bound(path + '/'), implied_.lower_bound(path + static_cast<char>('/' + 1)));
  return net::owned::directory(root_).remove(path);
}

error_or<> layer_writer::write_hard_link(const std::string& target, const std::string& name) {
  auto path = entry_path(target.c_str());
  if (!path) return tl::unexpected(path.error());
  auto [parent, file] = parent_and_name(*path);
  auto from = resolve(parent, false);
  if (!from) return tl::unexpected(from.error());
  if (::linkat(from->handle.number(), file.c_str(), parent_.handle.number(), name.c_str(), 0) != 0)
    return files::errno_failure("link to " + target);
  return {};
}

error_or<> layer_writer::write_plain(archive* from, archive_entry* entry, const std::string& name) {
  const auto* linked = archive_entry_hardlink(entry);
  const auto type = linked ? AE_IFREG : archive_entry_filetype(entry);
  if (auto done = make_room(name, type == AE_IFDIR); !done) return done;
  if ((type == AE_IFCHR || type == AE_IFBLK) && net::process::in_user_namespace()) return {}; // As containerd does.
  const int parent = parent_.handle.number();
  error_or<> done;
  if (linked) {
    done = write_hard_link(linked, name);
  } else if (type == AE_IFDIR) {
    if (::mkdirat(parent, name.c_str(), 0700) != 0 && errno != EEXIST) done = files::errno_failure("create");
    // Further directories keep the time of their unpacking.
    directory_times_bytes_ += parent_.path.size() + name.size() + directory_list_entry_bytes;
    if (directory_times_bytes_ <= directory_list_bytes_max)
      directory_times_.emplace_back(parent_.path + name, entry_time(entry));
  } else if (type == AE_IFLNK) {
    const auto* target = archive_entry_symlink(entry);
    if (::symlinkat(target ? target : "", parent, name.c_str()) != 0) done = files::errno_failure("create");
  } else if (type == AE_IFCHR || type == AE_IFBLK || type == AE_IFIFO) {
    if (::mknodat(parent, name.c_str(), type | 0600, archive_entry_rdev(entry)) != 0)
      done = files::errno_failure("create");
  } else {
    done = write_regular_file(from, entry, parent, name);
  }
  return done ? set_entry_metadata(entry, parent, name) : done;
}

error_or<> layer_writer::write(archive* from, archive_entry* entry) {
  if (auto counted = meter_.add(0, 1); !counted) return counted;
  auto path = entry_path(archive_entry_pathname(entry));
  if (!path) return tl::unexpected(path.error());
  const auto meaning = oci::classify(*path);
  // As under containerd, the root of a container does not take its mode or owner from the image.
  if (path->empty() || meaning.kind == oci::entry_kind::reserved) return {};
  auto done = enter(parent_and_name(*path).first).and_then([&]() -> error_or<> {
    const int parent = parent_.handle.number();
    const auto name = parent_and_name(meaning.path).second;
    if (meaning.kind == oci::entry_kind::plain) return write_plain(from, entry, name);
    // In an overlay, an attribute makes a directory opaque, and the character device 0:0 hides a name.
    const bool marked = meaning.kind == oci::entry_kind::opaque
                            ? ::fsetxattr(parent, opaque_attribute(), "y", 1, 0) == 0
                            : ::mknodat(parent, name.c_str(), S_IFCHR, 0) == 0 || errno == EEXIST;
    return marked ? error_or<>{} : files::errno_failure("create whiteout");
  });
  return done.map_error([&](const error& cause) { return error(fmt::format("unpack \"{}\"", *path), cause); });
}

implied_directories layer_writer::finish() {
  for (auto& [path, time] : directory_times_) {
    const timespec times[] = {time, time};
    if (auto found = files::open_in_root(root_, path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW))
      (void)::futimens(found.number(), times);
  }
  return std::move(implied_);
}

namespace {

struct free_reader {
  void operator()(archive* a) const { archive_read_free(a); }
};
struct free_writer {
  void operator()(archive* a) const { archive_write_free(a); }
};
using reader = std::unique_ptr<archive, free_reader>;
using writer = std::unique_ptr<archive, free_writer>;

std::string text_of(archive* a) {
  auto* text = archive_error_string(a);
  return text ? text : "unknown archive error";
}

/// Compressed bytes as the plain archive in them, and its digest.
struct plain_source {
  explicit plain_source(unpack_guard::meter& counter) : meter(counter) {}

  unpack_guard::meter& meter;
  block_source packed, unzip;
  std::shared_ptr<void> decoder_turn;
  reader filter; ///< for the compressions that OCI images do not use
  net::registry::digester plain;
  std::string start;
  std::string_view first; ///< looked at and not used yet
  bool pads = false;      ///< fills up the last block, which `umoci insert` leaves short and Go's reader takes so
  std::size_t given = 0;

  error_or<std::string_view> next_packed() {
    if (!first.empty()) return std::exchange(first, {});
    return packed();
  }

  /// The read callback of libarchive.
  template <auto Next> static la_ssize_t on_read(archive* a, void* self, const void** out) {
    auto block = (static_cast<plain_source*>(self)->*Next)();
    if (!block) {
      archive_set_error(a, EIO, "%s", block.error().message().c_str());
      return -1;
    }
    *out = block->data();
    return static_cast<la_ssize_t>(block->size());
  }

  error_or<> open(block_source from) {
    packed = std::move(from);
    // The first block can be shorter than the headers that are examined here.
    using policies::oci::xz_magic;
    while (start.size() < (start.starts_with(xz_magic) ? policies::oci::xz_header_bytes_max : xz_magic.size())) {
      const auto block = packed();
      if (!block) return tl::unexpected(block.error());
      if (block->empty()) break;
      start += *block;
    }
    first = start;
    if (first.starts_with("\x1f\x8b")) {
      unzip = unzipped([this] { return next_packed(); });
      return {};
    }
    const auto check = [this] { return meter.add(0); };
    if (starts_with_zstd(first)) {
      unzip = zstd_blocks([this] { return next_packed(); }, check);
      return {};
    }
    if (first.starts_with(xz_magic)) {
      if (policies::oci::xz_dictionary_bytes(first) > std::uint64_t{128} << 20)
        return failure("the xz dictionary is larger than 128 MiB; compress the layer with gzip or zstd");
      auto turn = wait_for_large_decoder(check);
      if (!turn) return tl::unexpected(turn.error());
      decoder_turn = std::move(*turn);
    }
    filter.reset(archive_read_new());
    // Not all filters: for some the library starts programs that it looks up by name.
    archive_read_support_filter_xz(filter.get());
    archive_read_support_filter_bzip2(filter.get());
    archive_read_support_format_raw(filter.get());
    archive_read_support_format_empty(filter.get());
    if (archive_read_open(filter.get(), this, nullptr, on_read<&plain_source::next_packed>, nullptr) != ARCHIVE_OK)
      return tl::unexpected(text_of(filter.get()));
    archive_entry* entry = nullptr;
    auto r = archive_read_next_header(filter.get(), &entry);
    if (r != ARCHIVE_OK && r != ARCHIVE_EOF) return tl::unexpected(text_of(filter.get()));
    return {};
  }

  /// The next block of the plain archive; none at its end.
  error_or<std::string_view> next() {
    auto block = decompress();
    if (!block) return block;
    if (auto counted = meter.add(block->size()); !counted) return failure(counted.error());
    return block;
  }

  error_or<std::string_view> decompress() {
    if (unzip) {
      auto block = unzip();
      if (block) plain.add(*block);
      return block;
    }
    const void* at = nullptr;
    std::size_t n = 0;
    la_int64_t offset = 0;
    auto r = archive_read_data_block(filter.get(), &at, &n, &offset);
    if (r == ARCHIVE_EOF) return std::string_view();
    if (r != ARCHIVE_OK) return tl::unexpected(text_of(filter.get()));
    std::string_view block(static_cast<const char*>(at), n);
    plain.add(block);
    return block;
  }

  error_or<std::string_view> next_padded() {
    static constexpr char zeros[512] = {};
    auto block = next();
    if (block && block->empty() && pads) block = std::string_view(zeros, -given % sizeof zeros);
    if (block) given += block->size();
    return block;
  }

  reader tar() {
    reader out(archive_read_new());
    archive_read_support_format_tar(out.get());
    archive_read_support_format_empty(out.get());
    if (archive_read_open(out.get(), this, nullptr, on_read<&plain_source::next_padded>, nullptr) != ARCHIVE_OK)
      return nullptr;
    return out;
  }

  /// What follows the archive's end mark belongs to the digests too.
  error_or<> read_rest() {
    while (true) {
      auto block = next();
      if (!block) return tl::unexpected(block.error());
      if (block->empty()) break;
    }
    while (true) { // And what follows the last compressed part.
      auto block = next_packed();
      if (!block) return tl::unexpected(block.error());
      if (block->empty()) return {};
    }
  }
};

error_or<> write_entry(archive* from, archive* to, archive_entry* entry) {
  auto r = archive_write_header(to, entry);
  if (r < ARCHIVE_WARN) return tl::unexpected(text_of(to));
  if (archive_entry_size(entry) > 0) {
    const void* block = nullptr;
    std::size_t n = 0;
    la_int64_t offset = 0;
    while ((r = archive_read_data_block(from, &block, &n, &offset)) == ARCHIVE_OK)
      // libarchive reports a failed write, such as on a full disk, only as a warning.
      if (archive_write_data_block(to, block, n, offset) < ARCHIVE_OK)
        return failure(fmt::format("{}: {}", text_of(to), std::generic_category().message(archive_errno(to))));
    if (r != ARCHIVE_EOF) return tl::unexpected(text_of(from));
  }
  if (archive_write_finish_entry(to) < ARCHIVE_WARN) return tl::unexpected(text_of(to));
  return {};
}

/// A thread of its own gives the work its own root directory and its own locale.
error_or<> in_own_root(const std::string& directory, const std::function<error_or<>()>& work) {
  error_or<> out;
  std::async(std::launch::async, [&] {
    auto utf8 = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
    if (utf8) ::uselocale(utf8);
    if (::unshare(CLONE_FS) != 0 || ::chroot(directory.c_str()) != 0 || ::chdir("/") != 0)
      out = files::errno_failure("enter " + directory);
    else
      ::umask(0), out = work();
    if (utf8) {
      ::uselocale(LC_GLOBAL_LOCALE);
      ::freelocale(utf8);
    }
  }).get();
  return out;
}

error_or<> write_layer(const block_source& from, const std::string& diff_id, const std::string& directory,
                       unpack_guard::meter& meter, implied_directories* implied) {
  auto source = std::make_unique<plain_source>(meter);
  source->pads = !diff_id.empty(); // Only the digest tells such a layer from one that was cut off.
  if (auto opened = source->open(from); !opened) return opened;
  auto tar = source->tar();
  if (!tar) return failure("the layer is not a tar archive");
  layer_writer to(directory, meter);
  // This runs in the "C" locale, where libarchive leaves names as they are. In a UTF-8 locale it would normalize them.
  archive_entry* entry = nullptr;
  for (int r = 0; (r = archive_read_next_header(tar.get(), &entry)) != ARCHIVE_EOF;) {
    if (r < ARCHIVE_WARN || r == ARCHIVE_RETRY) return tl::unexpected(text_of(tar.get()));
    if (auto done = to.write(tar.get(), entry); !done) return done;
  }
  if (auto done = source->read_rest(); !done) return done;
  if (auto found = source->plain.text(); !diff_id.empty() && found != diff_id)
    return failure(fmt::format("the unpacked layer's digest is {}, not {}", found, diff_id));
  auto created = to.finish();
  if (implied) *implied = std::move(created);
  return {};
}

/// Regular files and links between them; that is all that image archives are made of.
error_or<> unpack_files(archive* from, unpack_guard::meter& meter) {
  writer to(archive_write_disk_new());
  archive_write_disk_set_options(to.get(), ARCHIVE_EXTRACT_SECURE_NODOTDOT);
  archive_entry* entry = nullptr;
  while (true) {
    auto r = archive_read_next_header(from, &entry);
    if (r == ARCHIVE_EOF) return {};
    if (r < ARCHIVE_WARN) return tl::unexpected(text_of(from));
    auto* name = archive_entry_pathname(entry);
    auto safe = name ? oci::safe_path(name) : std::nullopt;
    if (!safe) return failure("the archive has an entry outside of its root");
    // libarchive also creates the missing parents.
    const auto parents = static_cast<std::uint64_t>(std::ranges::count(*safe, '/'));
    if (auto counted = meter.add(0, 1 + parents); !counted) return counted;
    auto type = archive_entry_filetype(entry);
    if (safe->empty() || (type != AE_IFREG && type != AE_IFDIR && type != AE_IFLNK)) continue;
    archive_entry_set_pathname(entry, ("/" + *safe).c_str());
    archive_entry_set_perm(entry, type == AE_IFDIR ? 0700 : 0600);
    if (auto* link = archive_entry_hardlink(entry)) {
      auto target = oci::safe_path(link);
      if (!target) return failure("the archive has a link outside of its root");
      archive_entry_set_hardlink(entry, ("/" + *target).c_str());
    }
    if (auto done = write_entry(from, to.get(), entry); !done) return done;
  }
}

} // namespace

error_or<> unpack_layer(const block_source& from, const std::string& diff_id, const std::string& directory,
                        unpack_guard& guard, implied_directories* implied) {
  unpack_guard::meter meter(guard);
  return meter.explain(write_layer(from, diff_id, directory, meter, implied));
}

error_or<> unpack_archive(const std::string& file, const std::string& directory, unpack_guard& guard) {
  unpack_guard::meter meter(guard);
  auto from = blocks_of_file(file, {});
  if (!from) return tl::unexpected(from.error());
  auto source = std::make_unique<plain_source>(meter);
  if (auto opened = source->open(*from); !opened) return tl::unexpected(opened.error());
  auto tar = source->tar();
  if (!tar) return failure(fmt::format("{} is not a tar archive", file));
  auto done = meter.explain(in_own_root(directory, [&] { return unpack_files(tar.get(), meter); }));
  if (!done) return failure(fmt::format("{}", file), done.error());
  return done;
}

} // namespace troupe::actors::runtime
