#include "actors/runtime/images/image_store.hpp"
#include "actors/runtime/images/layer_writer.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/registry/digest.hpp"
#include "policies/runtime/layer.hpp"
#include "policies/text/error.hpp"
#include <archive.h>
#include <archive_entry.h>
#include <clocale>
#include <fmt/format.h>
#include <future>
#include <memory>
#include <sched.h>
#include <sys/stat.h>
#include <system_error>
#include <utility>

namespace troupe::actors::runtime {

namespace oci = policies::oci;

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
  block_source packed, unzip;
  reader filter; ///< for all compressions but gzip, which is by far the most frequent
  net::registry::digester plain;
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
    auto begin = packed();
    if (!begin) return tl::unexpected(begin.error());
    first = *begin;
    if (first.starts_with("\x1f\x8b")) {
      unzip = unzipped([this] { return next_packed(); });
      return {};
    }
    filter.reset(archive_read_new());
    // Not all filters: for some the library starts programs that it looks up by name.
    archive_read_support_filter_zstd(filter.get());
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
      out = files::failure("enter " + directory);
    else
      ::umask(0), out = work();
    if (utf8) {
      ::uselocale(LC_GLOBAL_LOCALE);
      ::freelocale(utf8);
    }
  }).get();
  return out;
}

} // namespace

error_or<> unpack_layer(const block_source& from, const std::string& diff_id, const std::string& directory,
                        implied_directories* implied) {
  auto source = std::make_unique<plain_source>();
  source->pads = !diff_id.empty(); // Only the digest tells such a layer from one that was cut off.
  if (auto opened = source->open(from); !opened) return opened;
  auto tar = source->tar();
  if (!tar) return failure("the layer is not a tar archive");
  layer_writer to(directory);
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

namespace {
/// Regular files and links between them; that is all that image archives are made of.
error_or<> unpack_files(archive* from) {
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

error_or<> unpack_archive(const std::string& file, const std::string& directory) {
  auto from = blocks_of_file(file, {});
  if (!from) return tl::unexpected(from.error());
  auto source = std::make_unique<plain_source>();
  if (auto opened = source->open(*from); !opened) return tl::unexpected(opened.error());
  auto tar = source->tar();
  if (!tar) return failure(fmt::format("{} is not a tar archive", file));
  auto done = in_own_root(directory, [&] { return unpack_files(tar.get()); });
  if (!done) return failure(fmt::format("{}", file), done.error());
  return done;
}

} // namespace troupe::actors::runtime
