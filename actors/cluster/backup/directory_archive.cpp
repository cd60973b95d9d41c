#include "actors/cluster/backup/archive.hpp"
#include "actors/cluster/backup/whole_file.hpp"
#include "net/owned/directory.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::backup {

namespace {

class file_draft final : public draft {
public:
  file_draft(whole_file file, std::uintmax_t bytes_max) : file_(std::move(file)), bytes_max_(bytes_max) {}

  outcome<void> write(std::string_view bytes) override {
    written_ += bytes.size();
    // The store and the pods often share this disk.
    if (written_ <= bytes_max_) return file_.write(bytes);
    return tl::unexpected(
        fmt::format("write {}: the backup would use more than half of the disk's free space", file_.part()));
  }

  outcome<void> commit() override {
    return file_.sync().and_then([this] { return verify(); }).and_then([this] { return file_.publish(); });
  }

private:
  outcome<void> verify() {
    auto source = read_from(file_.part());
    if (!source) return tl::unexpected(source.error());
    const auto verified = storage::backup::verify(std::move(*source));
    if (verified) return {};
    return tl::unexpected(fmt::format("verify {}: {}", file_.part(), verified.error().text()));
  }

  whole_file file_;
  std::uintmax_t bytes_max_, written_ = 0;
};

class backup_directory final : public local_archive {
public:
  explicit backup_directory(std::filesystem::path path) : path_(std::move(path)) {}

  outcome<std::vector<std::string>> list(const std::string&) override {
    std::vector<std::string> out;
    std::error_code error;
    for (std::filesystem::directory_iterator it(path_, error), end; !error && it != end; it.increment(error))
      out.push_back(it->path().filename().string());
    if (!error || error == std::errc::no_such_file_or_directory) return out;
    return tl::unexpected(fmt::format("read {}: {}", path_.string(), error.message()));
  }

  [[nodiscard]] std::string path_of(const std::string& name) const override { return path_ / name; }

  outcome<void> remove(const std::string& name) override { return net::owned::directory(path_).remove(name); }

  outcome<std::unique_ptr<draft>> create(const std::string& name) override {
    if (auto created = net::owned::make_directories(path_, 0700); !created) return tl::unexpected(created.error());
    auto file = whole_file::create(path_ / name);
    if (!file) return tl::unexpected(file.error());
    std::error_code unknown; // After an error, the available space is the largest number.
    return std::make_unique<file_draft>(std::move(*file), std::filesystem::space(path_, unknown).available / 2);
  }

  outcome<storage::backup::reader::source> read(const std::string& name) override { return read_from(path_ / name); }

private:
  std::filesystem::path path_;
};

} // namespace

std::shared_ptr<local_archive> directory_archive(std::string path) {
  return std::make_shared<backup_directory>(std::move(path));
}

} // namespace troupe::actors::backup
