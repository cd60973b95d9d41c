#include "actors/runtime/images/image_store.hpp"
#include "actors/runtime/embedded/work_directory.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/json_codec.hpp"
#include "net/owned/directory.hpp"
#include "storage/files/replace.hpp"
#include <algorithm>
#include <array>
#include <charconv>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/statvfs.h>

namespace troupe::actors::runtime {

namespace oci = policies::oci;

auto saved_fields(stored_image& x) {
  using codec::required;
  return codec::all_fields(x, required("id", x.id), required("tags", x.tags), required("digests", x.digests),
                           required("layers", x.layers), required("size_bytes", x.size_bytes),
                           required("entrypoint", x.entrypoint), required("cmd", x.cmd), required("env", x.env),
                           required("volumes", x.volumes), required("working_dir", x.working_dir),
                           required("user", x.user), required("stop_signal", x.stop_signal),
                           codec::unsaved(x.opened_by));
}

oci::image_config stored_image::run() const {
  return {entrypoint, cmd, env, working_dir, user, stop_signal, volumes};
}

image_info stored_image::info() const {
  image_info out{.id = id, .tags = tags, .digests = digests, .size_bytes = size_bytes, .opened_by = opened_by};
  auto name = user.substr(0, user.find(':'));
  if (name.empty()) return out;
  auto [end, ec] = std::from_chars(name.data(), name.data() + name.size(), out.user);
  if (ec != std::errc{} || end != name.data() + name.size()) {
    out.user = -1;
    out.user_name = name;
  }
  return out;
}

/// Held while the store changes.
class image_store::lock {
public:
  explicit lock(const std::string& directory)
    : file_(::open((directory + "/lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)) {
    if (file_) ::flock(file_.number(), LOCK_EX);
  }

private:
  net::process::fd file_;
};

image_store::image_store(std::string directory, std::string hosts_directory)
    : directory_(std::move(directory)), hosts_directory_(std::move(hosts_directory)), layers_(directory_) {}

namespace {

/// The second file is a copy. Images that were loaded from archives cannot be pulled again if the index is lost.
constexpr std::array index_files{"/index.json", "/index.backup.json"};

std::set<std::string> layer_names(const std::vector<stored_image>& all) {
  std::set<std::string> out;
  for (auto& image : all)
    for (auto& layer : image.layers) out.insert(image_store::layer_name(layer));
  return out;
}

} // namespace

std::vector<stored_image> image_store::list() const {
  std::vector<stored_image> out;
  for (auto* name : index_files)
    if (from_json(files::read(directory_ + name).value_or(""), out)) break;
  return out;
}

std::string image_store::index_path() const { return directory_ + index_files.front(); }

bool image_store::has_lost_index() const {
  const auto exists = [&](auto* name) { return files::exists(directory_ + name); };
  const auto readable = [&](auto* name) {
    std::vector<stored_image> images;
    return from_json(files::read(directory_ + name).value_or(""), images);
  };
  return std::ranges::any_of(index_files, exists) && std::ranges::none_of(index_files, readable);
}

error_or<> image_store::write_index(const std::vector<stored_image>& all) {
  // The names of new layers must be durable before an index refers to them.
  if (auto done = storage::files::with_message(storage::files::sync(layer_root())); !done) return done;
  const auto text = to_json(all);
  for (auto* name : index_files)
    if (auto done = files::write_durably(directory_ + name, text); !done) return done;
  return {};
}

std::optional<stored_image> image_store::find(const std::string& text) const {
  auto all = list();
  auto by_id = [&](auto& i) { return i.id == text || i.id.substr(7) == text; };
  if (auto found = std::find_if(all.begin(), all.end(), by_id); found != all.end()) return *found;
  auto ref = oci::parse_reference(text);
  if (ref && !ref->digest.empty()) ref->tag.clear();
  for (auto& i : all) {
    auto& known = ref && !ref->digest.empty() ? i.digests : i.tags;
    if (ref && std::find(known.begin(), known.end(), ref->text()) != known.end()) return i;
  }
  bool hex = text.size() >= 12 && text.find_first_not_of("0123456789abcdef") == std::string::npos;
  for (auto& i : all)
    if (hex && i.id.compare(7, text.size(), text) == 0) return i;
  return std::nullopt;
}

error_or<stored_image> image_store::add(const source& from) {
  auto config = oci::parse_config(from.config);
  if (!config) return tl::unexpected(config.error());
  if (config->diff_ids.size() != from.layer_files.size())
    return failure(fmt::format("the image has {} layers, but its configuration lists {}", from.layer_files.size(),
                               config->diff_ids.size()));
  std::optional<layer_store::hold> held(std::in_place, layers_);
  unpack_guard guard(directory_);
  if (const auto added = add_layers(from, config->diff_ids, *held, guard); !added) {
    held.reset();
    remove_unused_layers();
    return failure(added.error());
  }
  auto size = from.config.size();
  std::error_code unreadable;
  for (const auto& file : from.layer_files)
    if (const auto bytes = std::filesystem::file_size(file, unreadable); !unreadable) size += bytes;
  return record(from.config, size, from.tags, from.digests);
}

error_or<> image_store::add_layers(const source& from, const names& diff_ids, const layer_store::hold& held,
                                   unpack_guard& guard) {
  // A second copy from a local file costs little.
  constexpr std::chrono::seconds wait_max{10};
  for (std::size_t i = 0; i < from.layer_files.size(); ++i) {
    const auto digest = i < from.layer_digests.size() ? from.layer_digests[i] : std::string();
    const auto open = [&] { return blocks_of_file(from.layer_files[i], digest); };
    if (auto kept = layers_.keep(held, diff_ids[i], guard, wait_max, open); !kept) return kept;
  }
  return {};
}

void image_store::remove_unused_layers() {
  const lock held(directory_);
  const bool copies_agree = files::read(directory_ + index_files[0]) == files::read(directory_ + index_files[1]);
  if (copies_agree && !has_lost_index()) layers_.sweep(layer_names(list()));
}

void image_store::remove_abandoned_files() const { work_directory::remove_abandoned(directory_); }

error_or<stored_image> image_store::record(const std::string& text, std::uint64_t size, names tags,
                                           const names& digests) {
  auto config = oci::parse_config(text);
  if (!config) return tl::unexpected(config.error());
  lock held(directory_);
  stored_image image;
  image.id = digest_of(text);
  image.layers = config->diff_ids;
  image.size_bytes = size;
  auto& run = config->run;
  image.entrypoint = run.entrypoint, image.cmd = run.cmd, image.env = run.env, image.volumes = run.volumes;
  image.working_dir = run.working_dir, image.user = run.user, image.stop_signal = run.stop_signal;
  image.tags = tags, image.digests = digests;
  auto all = list();
  // A tag moves from the image that had it.
  for (auto& other : all) {
    std::erase_if(other.tags,
                  [&](auto& t) { return std::find(tags.begin(), tags.end(), t) != tags.end(); });
    if (other.id != image.id) continue;
    for (auto& t : other.tags) image.tags.push_back(t);
    for (auto& d : other.digests)
      if (std::find(image.digests.begin(), image.digests.end(), d) == image.digests.end()) image.digests.push_back(d);
  }
  std::erase_if(all, [&](auto& other) { return other.id == image.id; });
  std::sort(image.tags.begin(), image.tags.end());
  all.push_back(image);
  if (auto written = write_index(all); !written) return tl::unexpected(written.error());
  return image;
}

error_or<> image_store::add_tag(const std::string& image, const std::string& tag) {
  lock held(directory_);
  const auto found = find(image);
  if (!found) return failure("no such image: " + image);
  auto all = list();
  for (auto& each : all) {
    std::erase(each.tags, tag);
    if (each.id == found->id) each.tags.insert(std::ranges::lower_bound(each.tags, tag), tag);
  }
  return write_index(all);
}

error_or<> image_store::remove(const std::string& text) {
  lock held(directory_);
  auto found = find(text);
  if (!found) return {};
  auto all = list();
  auto ref = oci::parse_reference(text);
  bool by_name = ref && std::find(found->tags.begin(), found->tags.end(), ref->text()) != found->tags.end();
  for (auto& i : all) {
    if (i.id != found->id) continue;
    if (by_name) {
      std::erase(i.tags, ref->text());
      // The digests of a name go with its last tag.
      auto still = std::any_of(i.tags.begin(), i.tags.end(), [&](auto& t) { return t.starts_with(ref->name() + ":"); });
      if (!still) std::erase_if(i.digests, [&](auto& d) { return d.starts_with(ref->name() + "@"); });
    }
    if (!by_name || (i.tags.empty() && i.digests.empty())) i.id.clear();
  }
  std::erase_if(all, [](auto& i) { return i.id.empty(); });
  if (auto written = write_index(all); !written) return written;
  layers_.sweep(layer_names(all));
  return {};
}

void image_store::clean() {
  remove_abandoned_files();
  lock held(directory_);
  for (auto& name : files::names(directory_))
    if (name.starts_with("index.") && (name.find(".new") != name.npos || name.find(".tmp") != name.npos))
      (void)net::owned::directory(directory_).remove(name);
  const auto all = list();
  auto is_current = [&](auto* name) { return files::read(directory_ + name) == to_json(all); };
  // Layers are removed only when both copies of the index agree that no image uses them.
  if (!std::ranges::all_of(index_files, is_current) && (all.empty() || !write_index(all))) return;
  layers_.sweep(layer_names(all));
}

disk_usage image_store::usage() const {
  disk_usage out;
  out.path = directory_;
  for (auto& i : list()) out.used_bytes += i.size_bytes;
  struct statvfs s {};
  if (::statvfs(directory_.c_str(), &s) != 0) return out;
  out.capacity_bytes = s.f_blocks * s.f_frsize;
  out.available_bytes = s.f_bavail * s.f_frsize;
  out.capacity_inodes = s.f_files;
  out.available_inodes = s.f_favail;
  (void)net::owned::directory(layer_root()).walk([&](const net::owned::entry&) { return ++out.used_inodes > 0; });
  return out;
}

} // namespace troupe::actors::runtime
