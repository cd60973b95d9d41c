#include "actors/runtime/images/layer_store.hpp"
#include "actors/runtime/embedded/work_directory.hpp"
#include "actors/runtime/images/image_store.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/curl/session.hpp"
#include "policies/runtime/image.hpp"
#include "storage/files/replace.hpp"
#include <charconv>
#include <fcntl.h>
#include <sstream>

namespace troupe::actors::runtime {

namespace {

/// Each layer has two bytes in the lock file, which exist only as locks: one for who unpacks it, one for who holds it.
enum class layer_byte { unpacking = 0, held = 1 };

bool lock_layer(const net::process::fd& file, const std::string& name, layer_byte which, short kind, int command) {
  constexpr int digits = 14; // Of 20: the offsets stay far below the largest one.
  std::int64_t at = 0;
  std::from_chars(name.data(), name.data() + std::min<std::size_t>(digits, name.size()), at, 16);
  struct flock l{};
  l.l_type = kind;
  l.l_whence = SEEK_SET;
  l.l_start = 2 * at + static_cast<int>(which);
  l.l_len = 1;
  int done = 0;
  while ((done = ::fcntl(file.number(), command, &l)) != 0 && errno == EINTR) {
  }
  return done == 0;
}

} // namespace

layer_store::layer_store(std::string directory) : directory_(std::move(directory)) {
  (void)files::make_directories(root(), 0700);
  (void)files::make_directories(directory_ + "/tmp", 0700);
}

net::process::fd layer_store::lock_file() const {
  return net::process::fd(::open((directory_ + "/layers.lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
}

bool layer_store::has(const std::string& diff_id) const { return files::exists(root() + "/" + name_of(diff_id)); }

implied_directories layer_store::implied_in(const std::string& diff_id) const {
  implied_directories out;
  std::istringstream paths(files::read(implied_file(name_of(diff_id))).value_or(""));
  for (std::string path; std::getline(paths, path, '\0');)
    if (!path.empty() && policies::oci::safe_path(path) == path) out.insert(path);
  return out;
}

error_or<> layer_store::record_implied(const std::string& name, const implied_directories& implied) const {
  if (implied.empty()) return {};
  std::string text;
  for (auto& path : implied)
    text += path + '\0';
  if (auto made = files::make_directories(directory_ + "/implied", 0700); !made) return made;
  return files::write(implied_file(name), text);
}

layer_store::hold::hold(const layer_store& s) : file_(s.lock_file()) {}

void layer_store::hold::add(const std::string& layer) const {
  lock_layer(file_, layer, layer_byte::held, F_RDLCK, F_OFD_SETLKW);
}

error_or<> layer_store::keep(const hold& by, const std::string& diff_id, unpack_guard& guard,
                             std::chrono::milliseconds wait_max, const std::function<error_or<block_source>()>& open) {
  auto name = name_of(diff_id);
  by.add(name);
  if (has(diff_id)) return {};
  auto unpacking = lock_file();
  // Nothing could interrupt a blocking call for the lock.
  constexpr std::chrono::milliseconds lock_poll{20};
  const net::curl::session_limits interruptible{.stop = guard.stop()};
  for (auto left = wait_max; left.count() > 0 && !has(diff_id); left -= lock_poll) {
    if (lock_layer(unpacking, name, layer_byte::unpacking, F_WRLCK, F_OFD_SETLK)) break;
    if (!interruptible.sleep(lock_poll)) return failure(error_code::canceled, "context canceled");
  }
  if (has(diff_id)) return {};
  auto source = open();
  if (!source) return tl::unexpected(source.error());
  work_directory work(directory_);
  auto fresh = work.path() + "/layer";
  if (auto made = files::make_directories(fresh); !made) return made;
  implied_directories implied;
  if (auto done = unpack_layer(*source, diff_id, fresh, guard, &implied); !done) return done;
  if (has(diff_id)) return {};
  if (auto done = record_implied(name, implied); !done) return done;
  // The layer must be whole on disk before it has its name: a name is trusted after a crash.
  net::process::fd directory(::open(fresh.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory || ::syncfs(directory.number()) != 0) return files::errno_failure("sync layer " + diff_id);
  // The image store syncs the new name before its index refers to it.
  const auto committed = storage::files::with_message(
      storage::files::commit(fresh, root() + "/" + name, storage::files::durability::process_crash));
  return has(diff_id) ? error_or<>() : committed; // Another copy may have been faster.
}

void layer_store::sweep(const std::set<std::string>& names) {
  // A layer that is mounted stays until the next time: the kernel shows it in the mount's options.
  auto mounts = files::read("/proc/self/mountinfo").value_or("");
  if (mounts.empty()) return; // Any layer may be in use.
  for (auto& name : files::names(root())) {
    if (names.count(name) != 0 || mounts.find(name) != std::string::npos) continue;
    auto mine = lock_file();
    if (!lock_layer(mine, name, layer_byte::held, F_WRLCK, F_OFD_SETLK)) continue;
    // Without its name first: a half removed layer must not be taken for one.
    work_directory work(directory_);
    ::rename((root() + "/" + name).c_str(), (work.path() + "/layer").c_str());
    ::unlink(implied_file(name).c_str());
  }
}

} // namespace troupe::actors::runtime
