#include "net/certificates/files.hpp"
#include "net/owned/directory.hpp"
#include <cerrno>
#include <fmt/format.h>
#include <fstream>
#include <mutex>
#include <sys/stat.h>

namespace troupe::net::certificates {

namespace {

tl::unexpected<error> disk_failure(std::string_view verb, const std::filesystem::path& file, const std::string& cause) {
  return failure(error_code::io, fmt::format("cannot {} {}: {}", verb, file.string(), cause));
}

class file_system final : public disk {
public:
  bool exists(const path& file) override {
    std::error_code code;
    return std::filesystem::symlink_status(file, code).type() != std::filesystem::file_type::not_found;
  }
  error_or<std::string> load(const path& file) override { return certificates::load(file); }
  std::optional<std::int64_t> stamp(const path& file) override {
    std::error_code code;
    const auto modified = std::filesystem::last_write_time(file, code);
    if (code) return std::nullopt;
    return modified.time_since_epoch().count();
  }
  error_or<std::vector<std::string>> list(const path& directory) override {
    std::vector<std::string> names;
    std::error_code code;
    for (const auto& entry : std::filesystem::directory_iterator(directory, code))
      names.push_back(entry.path().filename().string());
    if (code) return disk_failure("read", directory, code.message());
    return names;
  }

  error_or<> save_private(const path& file, std::string_view content) override {
    const std::scoped_lock lock(writing_);
    return certificates::save_private(file, content);
  }
  error_or<> save_public(const path& file, std::string_view content) override {
    const std::scoped_lock lock(writing_);
    return certificates::save_public(file, content);
  }
  error_or<> save_all(const std::vector<new_file>& files) override {
    const std::scoped_lock lock(writing_);
    const auto saved = storage::files::replace_all(files);
    if (!saved) return failure(error_code::io, saved.error().message);
    return {};
  }
  error_or<> remove(const path& file) override {
    if (!exists(file)) return {};
    auto done = owned::directory(file.parent_path()).remove(file.filename().string());
    if (done) done = storage::files::with_message(storage::files::sync(file.parent_path()));
    if (!done) return disk_failure("delete", file, done.error().message());
    return {};
  }
  error_or<> create_directory(const path& directory) override {
    const auto done = storage::files::create_directories(directory, 0755, storage::files::durability::power_failure);
    if (!done) return disk_failure("create", directory, std::generic_category().message(done.error().number));
    (void)owned::directory(directory).set_mode(0755); // Only commands of other users need this.
    return {};
  }

private:
  std::mutex writing_; ///< Two writers of one file would share its draft.
};

} // namespace

error_or<> disk::save_all(const std::vector<new_file>& files) {
  for (const auto& [file, content, mode] : files)
    if (auto saved = mode == public_mode ? save_public(file, content) : save_private(file, content); !saved)
      return saved;
  return {};
}

disk& local_disk() {
  static file_system files;
  return files;
}

namespace {

constexpr std::size_t file_max = 8 << 20; // The roster of a large cluster needs several MiB.

tl::unexpected<error> file_failure(std::string_view verb, const std::filesystem::path& file) {
  return failure(error::from_errno(fmt::format("{} {}", verb, file.string()), errno));
}

error_or<> save_with_mode(const std::filesystem::path& file, std::string_view text, mode_t mode) {
  const auto saved = storage::files::replace(file, text, storage::files::durability::power_failure, {.mode = mode});
  if (!saved) return failure(error_code::io, saved.error().message);
  return {};
}

} // namespace

error_or<> save_private(const std::filesystem::path& file, std::string_view text) {
  return save_with_mode(file, text, disk::private_mode);
}

error_or<> save_public(const std::filesystem::path& file, std::string_view text) {
  return save_with_mode(file, text, disk::public_mode);
}

error_or<std::string> load(const std::filesystem::path& file) {
  std::ifstream in(file, std::ios::binary);
  if (!in) return file_failure("open", file);
  std::string text;
  for (char piece[16 << 10]; in && text.size() <= file_max;)
    text.append(piece, static_cast<std::size_t>(in.read(piece, sizeof piece).gcount()));
  if (in.bad()) return file_failure("read", file);
  if (text.size() > file_max) return failure(error_code::io, fmt::format("{} is too large", file.string()));
  text.shrink_to_fit();
  return text;
}

error_or<> save(const credential& what, const std::filesystem::path& folder, const std::string& stem, disk& files) {
  // The key first: a certificate without its key would look complete.
  if (auto ok = files.save_private(folder / (stem + ".key"), what.key.private_pem()); !ok) return ok;
  return files.save_public(folder / (stem + ".crt"), what.certificate_pem);
}

error_or<> replace(const credential& what, const std::filesystem::path& folder, const std::string& stem, disk& files) {
  // Both in one file first: from then on the new pair counts, and writing the two can be repeated.
  const auto both = folder / (stem + ".next");
  if (auto ok = files.save_private(both, what.key.private_pem() + what.certificate_pem); !ok) return ok;
  if (auto ok = save(what, folder, stem, files); !ok) return ok;
  return files.remove(both);
}

error_or<credential> load_credential(const std::filesystem::path& folder, const std::string& stem, disk& files) {
  if (const auto both = folder / (stem + ".next"); files.exists(both)) {
    const auto text = files.load(both);
    if (!text) return failure(text.error());
    auto holder = key::from_pem(*text);
    if (!holder) return failure(holder.error());
    const auto at = text->find("-----BEGIN CERTIFICATE-----");
    const credential next{at == std::string::npos ? std::string() : text->substr(at), *holder};
    if (auto ok = replace(next, folder, stem, files); !ok) return failure(ok.error());
  }
  auto certificate = files.load(folder / (stem + ".crt"));
  if (!certificate) return failure(certificate.error());
  const auto pem = files.load(folder / (stem + ".key"));
  if (!pem) return failure(pem.error());
  auto read = key::from_pem(*pem);
  if (!read) return failure(read.error());
  return credential{std::move(*certificate), *read};
}

} // namespace troupe::net::certificates
