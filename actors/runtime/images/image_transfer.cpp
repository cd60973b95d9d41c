#include "actors/runtime/embedded/work_directory.hpp"
#include "actors/runtime/images/image_store.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/text/error.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <sys/utsname.h>

namespace troupe::actors::runtime {

namespace oci = policies::oci;

namespace {

std::string blob_path(const std::string& directory, const std::string& digest) {
  return directory + "/blobs/sha256/" + digest.substr(7);
}

/// Documents are read whole and checked; layers are checked while they are unpacked.
error_or<std::string> read_blob(const std::string& path, const std::string& digest) {
  constexpr std::size_t document_limit = 8 * 1024 * 1024;
  auto text = files::read(path, document_limit);
  if (!text) return failure(fmt::format("the image does not contain {}", digest));
  if (digest_of(*text) != digest)
    return failure(fmt::format("the digest of {} does not match its content", digest));
  return std::move(*text);
}

/// A path in an archive that was unpacked into `directory`, with links followed but not out of it.
std::string resolve(const std::string& directory, const std::string& name) {
  std::error_code ec;
  auto root = std::filesystem::canonical(directory, ec).string();
  auto path = std::filesystem::canonical(directory + "/" + name, ec).string();
  return ec || !path.starts_with(root + "/") ? std::string() : path;
}

} // namespace

oci::platform machine_platform() {
  utsname u{};
  ::uname(&u);
  return oci::platform_of_machine(u.machine);
}

error_or<image_store::source> image_store::read_layout(const std::string& directory, const oci::descriptor& at) {
  auto text = read_blob(blob_path(directory, at.digest), at.digest);
  if (!text) return tl::unexpected(text.error());
  constexpr int nested_indexes_max = 8;
  auto media_type = at.media_type;
  for (int depth = 0; oci::is_index(media_type); ++depth) {
    if (depth == nested_indexes_max)
      return failure(fmt::format("the image has more than {} nested indexes", nested_indexes_max));
    auto index = oci::parse_index(*text);
    if (!index) return tl::unexpected(index.error());
    auto best = oci::manifest_for(machine_platform(), *index);
    if (!best) return tl::unexpected(best.error());
    media_type = best->media_type;
    text = read_blob(blob_path(directory, best->digest), best->digest);
    if (!text) return tl::unexpected(text.error());
  }
  auto manifest = oci::parse_manifest(*text);
  if (!manifest) return tl::unexpected(manifest.error());
  auto config = read_blob(blob_path(directory, manifest->config.digest), manifest->config.digest);
  if (!config) return tl::unexpected(config.error());
  source out;
  out.config = std::move(*config);
  for (auto& l : manifest->layers) {
    out.layer_files.push_back(blob_path(directory, l.digest));
    out.layer_digests.push_back(l.digest);
  }
  return out;
}

error_or<image_store::names> image_store::load_layout(const std::string& directory) {
  auto text = files::read(directory + "/index.json");
  if (!text) return failure(fmt::format("{} has no index.json", directory));
  auto index = oci::parse_index(*text);
  if (!index) return tl::unexpected(index.error());
  auto images = oci::images_for(machine_platform(), *index);
  if (!images) return tl::unexpected(images.error());
  names out;
  for (auto& d : *images) {
    auto from = read_layout(directory, d);
    if (!from) return tl::unexpected(from.error());
    auto name = oci::name_of_annotation(d.name);
    if (!name.empty()) {
      auto ref = *oci::parse_reference(name);
      from->tags = {name};
      from->digests = {ref.name() + "@" + d.digest};
    }
    auto added = add(*from);
    if (!added) return tl::unexpected(added.error());
    out.push_back(name.empty() ? added->id : name);
  }
  if (out.empty()) return failure(fmt::format("{} has no image", directory));
  return out;
}

error_or<image_store::names> image_store::load_saved(const std::string& directory) {
  auto text = files::read(directory + "/manifest.json");
  if (!text) return failure("the archive is neither an OCI layout nor a docker archive");
  auto images = oci::parse_saved(*text);
  if (!images) return tl::unexpected(images.error());
  names out;
  for (auto& image : *images) {
    source from;
    auto config = files::read(resolve(directory, image.config));
    if (!config) return failure(fmt::format("the archive does not contain {}", image.config));
    from.config = std::move(*config);
    for (auto& l : image.layers) {
      from.layer_files.push_back(resolve(directory, l));
      if (from.layer_files.back().empty()) return failure(fmt::format("the archive does not contain {}", l));
    }
    for (auto& t : image.tags)
      if (auto name = oci::name_of_annotation(t); !name.empty()) from.tags.push_back(name);
    auto added = add(from);
    if (!added) return tl::unexpected(added.error());
    if (from.tags.empty()) out.push_back(added->id);
    out.insert(out.end(), from.tags.begin(), from.tags.end());
  }
  return out;
}

error_or<image_store::names> image_store::load(const std::string& path) {
  remove_abandoned_files();
  std::error_code ec;
  if (std::filesystem::is_directory(path, ec)) return load_layout(path);
  if (!std::filesystem::is_regular_file(path, ec)) return failure(fmt::format("{}: no such file or directory", path));
  work_directory::remove_abandoned(directory_); // An interrupted import leaves its unpacked archive.
  work_directory work(directory_);
  unpack_guard guard(directory_);
  if (auto done = unpack_archive(path, work.path(), guard); !done) return tl::unexpected(done.error());
  // docker writes both forms into one archive; only its own has all names.
  if (files::exists(work.path() + "/manifest.json")) return load_saved(work.path());
  return load_layout(work.path());
}

} // namespace troupe::actors::runtime
