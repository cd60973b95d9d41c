#include "actors/kubelet/offline/state_disk.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include "storage/files/replace.hpp"
#include <fcntl.h>
#include <limits>
#include <unistd.h>

namespace troupe::actors::kubelet {

namespace files = runtime::files;

namespace {

class state_file final : public state_disk {
public:
  explicit state_file(const std::string& data_dir)
      : directory_(data_dir), path_(data_dir + "/" + std::string(offline_state_file)) {}

  tl::expected<std::string, std::string> read() override {
    if (!files::exists(path_)) return std::string();
    auto bytes = files::read(path_, std::numeric_limits<std::size_t>::max());
    if (!bytes) return files::failure("read " + path_);
    return std::move(*bytes);
  }

  outcome replace(std::string_view bytes) override {
    return storage::files::with_message(
        storage::files::replace(path_, bytes, storage::files::durability::power_failure));
  }

  outcome append(std::string_view bytes) override {
    const net::process::fd file(::open(path_.c_str(), O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC));
    if (!file) return files::failure("open " + path_);
    while (!bytes.empty()) {
      const auto written = ::write(file.number(), bytes.data(), bytes.size());
      if (written < 0) return files::failure("write " + path_);
      bytes.remove_prefix(static_cast<std::size_t>(written));
    }
    if (::fdatasync(file.number()) != 0) return files::failure("sync " + path_);
    return {};
  }

  outcome remove() override {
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
  std::string directory_, path_;
};

} // namespace

std::shared_ptr<state_disk> state_file_in(const std::string& data_dir) {
  return std::make_shared<state_file>(data_dir);
}

} // namespace troupe::actors::kubelet
