#pragma once
#include <archive.h>
#include <archive_entry.h>
#include <string>
#include <vector>

namespace troupe::actors::runtime {

struct entry {
  std::string path;
  std::string content = {};
  char type = 'f'; ///< f, d, l (symbolic link), h (hard link), p (pipe)
  std::string target = {};
  unsigned mode = 0; ///< 0: 755 for a directory, else 644
  unsigned owner = 0;
};

enum class packing { none, gzip, zstd, xz };

namespace testing_detail {

/// What libarchive writes: a tar archive, or the bytes alone.
template <class Write> std::string written(std::size_t room, bool raw, packing how, Write write) {
  std::string out(room + (1 << 20), '\0');
  std::size_t used = 0;
  auto* a = archive_write_new();
  if (raw)
    archive_write_set_format_raw(a);
  else
    archive_write_set_format_pax_restricted(a);
  if (how == packing::gzip) archive_write_add_filter_gzip(a);
  if (how == packing::zstd) archive_write_add_filter_zstd(a);
  if (how == packing::xz) archive_write_add_filter_xz(a);
  archive_write_open_memory(a, out.data(), out.size(), &used);
  write(a);
  archive_write_close(a);
  archive_write_free(a);
  out.resize(used);
  return out;
}

inline void add_entry(archive* a, const entry& e) {
  auto* x = archive_entry_new();
  archive_entry_set_pathname(x, e.path.c_str());
  archive_entry_set_filetype(x, e.type == 'd'   ? AE_IFDIR
                                : e.type == 'l' ? AE_IFLNK
                                : e.type == 'p' ? AE_IFIFO
                                                : AE_IFREG);
  archive_entry_set_uid(x, e.owner);
  archive_entry_set_perm(x, e.mode != 0 ? e.mode : e.type == 'd' ? 0755 : 0644);
  if (e.type == 'l') archive_entry_set_symlink(x, e.target.c_str());
  if (e.type == 'h') archive_entry_set_hardlink(x, e.target.c_str());
  archive_entry_set_size(x, static_cast<la_int64_t>(e.content.size()));
  archive_write_header(a, x);
  archive_write_data(a, e.content.data(), e.content.size());
  archive_entry_free(x);
}

} // namespace testing_detail

/// A tar archive of the entries as they are, honest or not.
inline std::string tar(const std::vector<entry>& entries, packing how = packing::none) {
  std::size_t room = 0;
  for (auto& e : entries)
    room += e.content.size() + 4096;
  return testing_detail::written(room, false, how, [&](archive* a) {
    for (auto& e : entries)
      testing_detail::add_entry(a, e);
  });
}

inline std::string gzipped(const std::string& bytes) {
  return testing_detail::written(bytes.size(), true, packing::gzip,
                                 [&](archive* a) { testing_detail::add_entry(a, {.path = "data", .content = bytes}); });
}

} // namespace troupe::actors::runtime
