#include "storage/restic/metadata_cache.hpp"
#include "storage/files/replace.hpp"
#include <fmt/format.h>
#include <fstream>

namespace troupe::storage::restic {

namespace {

/// No destination stores a larger file.
constexpr std::size_t cached_file_bytes_max = std::size_t{64} << 20;

std::optional<std::string> read_cached(const std::filesystem::path& path, std::size_t offset, std::size_t size) {
  if (size > cached_file_bytes_max) return std::nullopt;
  std::ifstream file(path, std::ios::binary);
  if (!file) return std::nullopt;
  std::string bytes(size, '\0');
  if (!file.seekg(static_cast<std::streamoff>(offset)).read(bytes.data(), std::ssize(bytes))) return std::nullopt;
  return bytes;
}

} // namespace

std::filesystem::path metadata_cache::path_of(const std::string& type, const blob_id& id) const {
  const auto name = to_hex(id);
  return directory_ / type / name.substr(0, 2) / name;
}

std::string metadata_cache::read(const std::string& type, const blob_id& id) {
  const auto path = path_of(type, id);
  std::error_code missing;
  const auto size = std::filesystem::file_size(path, missing);
  if (auto cached = read_cached(path, 0, missing ? 0 : size); cached && id_of(*cached) == id) return std::move(*cached);
  const auto name = fmt::format("{}/{}", type, to_hex(id));
  auto content = files_.read(name);
  if (!content || id_of(*content) != id)
    throw damaged_repository(fmt::format("the file {} of the repository is {}", name, content ? "corrupt" : "missing"));
  // The cache only saves requests, so a full disk is no error.
  is_writable_ = is_writable_ && has_room_(std::ssize(*content)) &&
                 files::replace(path, *content, files::durability::process_crash, {.parent_mode = 0700});
  return std::move(*content);
}

std::optional<std::string> metadata_cache::read_part(const blob_id& pack, std::size_t offset, std::size_t size) {
  if (auto cached = read_cached(path_of("data", pack), offset, size)) return cached;
  // Otherwise each tree would download its whole pack.
  if (!is_writable_) return std::nullopt;
  return reload_part(pack, offset, size);
}

std::string metadata_cache::reload_part(const blob_id& pack, std::size_t offset, std::size_t size) {
  const auto content = read("data", pack);
  return content.substr(std::min(offset, content.size()), size);
}

} // namespace troupe::storage::restic
