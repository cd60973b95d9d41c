#include "actors/kubelet/offline/state_disk.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include "storage/files/replace.hpp"
#include <array>
#include <fcntl.h>
#include <limits>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::kubelet {

namespace files = runtime::files;

namespace {

class state_file final : public state_disk {
public:
  explicit state_file(const std::string& data_dir)
      : directory_(data_dir), path_(data_dir + "/" + std::string(offline_state_file)) {}

  error_or<std::string> read() override {
    known_ = stamp();
    if (!files::exists(path_)) return std::string();
    auto bytes = files::read(path_, std::numeric_limits<std::size_t>::max());
    if (!bytes) return files::errno_failure("read " + path_);
    return std::move(*bytes);
  }

  bool is_damaged() override { return stamp() != known_; }

  error_or<> replace(std::string_view bytes) override {
    const auto replaced = storage::files::replace(path_, bytes, storage::files::durability::power_failure);
    known_ = stamp();
    return storage::files::with_message(replaced);
  }

  error_or<> append(std::string_view bytes) override {
    const net::process::fd file(::open(path_.c_str(), O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC));
    if (!file) return files::errno_failure("open " + path_);
    while (!bytes.empty()) {
      const auto written = ::write(file.number(), bytes.data(), bytes.size());
      if (written < 0) return files::errno_failure("write " + path_);
      bytes.remove_prefix(static_cast<std::size_t>(written));
    }
    if (::fdatasync(file.number()) != 0) return files::errno_failure("sync " + path_);
    known_ = stamp();
    return {};
  }

  error_or<> remove() override {
    const net::owned::directory data(directory_);
    const std::string name(offline_state_file);
    // An interrupted `replace` leaves the second file.
    for (const auto& file : {name, name + ".new"}) {
      if (!files::exists(directory_ + "/" + file)) continue;
      if (auto removed = data.remove(file); !removed) return tl::unexpected(removed.error());
      if (const auto synced = storage::files::sync(directory_); !synced) return storage::files::with_message(synced);
    }
    return {};
  }

private:
  using file_stamp = std::array<std::int64_t, 4>;
  [[nodiscard]] file_stamp stamp() const {
    struct stat status{};
    if (::stat(path_.c_str(), &status) != 0) return {};
    return {static_cast<std::int64_t>(status.st_ino), status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec};
  }

  std::string directory_, path_;
  file_stamp known_{};
};

} // namespace

std::shared_ptr<state_disk> state_file_in(const std::string& data_dir) {
  return std::make_shared<state_file>(data_dir);
}

} // namespace troupe::actors::kubelet
