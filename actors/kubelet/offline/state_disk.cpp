#include "actors/kubelet/offline/state_disk.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include "storage/files/replace.hpp"
#include <array>
#include <cerrno>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::kubelet {

namespace files = runtime::files;

namespace {

constexpr std::size_t state_buffer_bytes = std::size_t{64} << 10;

class state_file final : public state_disk {
public:
  explicit state_file(const std::string& data_dir)
      : directory_(data_dir), path_(data_dir + "/" + std::string(offline_state_file)) {}

  std::size_t size() override { return static_cast<std::size_t>(stamp()[1]); }

  error_or<> read(const byte_reader& reader) override {
    known_ = stamp();
    const net::process::fd file(::open(path_.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    if (!file) return files::errno_failure("read " + path_);
    for (std::string buffer(state_buffer_bytes, '\0');;) {
      const auto count = ::read(file.number(), buffer.data(), buffer.size());
      if (count < 0) return files::errno_failure("read " + path_);
      if (count == 0) return {};
      if (auto taken = reader({buffer.data(), static_cast<std::size_t>(count)}); !taken) return taken;
    }
  }

  bool is_damaged() override { return stamp() != known_; }

  error_or<> replace(const byte_source& bytes) override {
    const auto draft = path_ + ".new";
    auto done = remove_draft();
    if (done) done = write_to(draft, O_CREAT | O_EXCL, bytes);
    constexpr auto survives = storage::files::durability::power_failure;
    if (done) done = storage::files::with_message(storage::files::move(draft, path_, survives));
    known_ = stamp();
    if (done) return done;
    const auto removed = remove_draft();
    return removed ? done : removed;
  }

  error_or<> append(const byte_source& bytes) override {
    auto done = write_to(path_, O_APPEND, bytes);
    known_ = stamp();
    return done;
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
  [[nodiscard]] error_or<> remove_draft() const {
    if (!files::exists(path_ + ".new")) return {};
    return net::owned::directory(directory_).remove(std::string(offline_state_file) + ".new");
  }

  static error_or<> write_to(const std::string& path, int flags, const byte_source& bytes) {
    // Unsynced pages count against the memory limit of the cgroup.
    constexpr std::size_t unsynced_max = std::size_t{8} << 20;
    const net::process::fd file(::open(path.c_str(), flags | O_WRONLY | O_NOFOLLOW | O_CLOEXEC, 0600));
    if (!file) return files::errno_failure("open " + path);
    std::size_t unsynced = 0;
    const auto sync_data = [&]() -> error_or<> {
      unsynced = 0;
      if (::fdatasync(file.number()) != 0) return files::errno_failure("sync " + path);
      return {};
    };
    const auto write_piece = [&](std::string_view piece) -> error_or<> {
      unsynced += piece.size();
      while (!piece.empty()) {
        const auto written = ::write(file.number(), piece.data(), piece.size());
        if (written < 0 && errno != EINTR) return files::errno_failure("write " + path);
        if (written > 0) piece.remove_prefix(static_cast<std::size_t>(written));
      }
      return unsynced < unsynced_max ? error_or<>() : sync_data();
    };
    error_or<> done;
    bytes([&](std::string_view piece) {
      if (done) done = write_piece(piece);
    });
    return done ? sync_data() : done;
  }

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
