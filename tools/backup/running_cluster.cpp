#include "tools/backup/running_cluster.hpp"
#include <condition_variable>
#include <fmt/format.h>
#include <mutex>
#include <optional>

namespace troupe::tools::backup {

namespace {

using failure = tl::unexpected<std::string>;

/// What the connection's thread tells the one that waits.
struct progress_of {
  std::mutex mutex;
  std::condition_variable changed;
  std::uint64_t pieces = 0;
  std::optional<std::string> end; ///< empty: in order

  void ended(std::string why) {
    std::lock_guard lock(mutex);
    if (!end) end = std::move(why);
    changed.notify_one();
  }
};

std::string in_words(const api_error& why) {
  constexpr int wrong_method = 405; // Of a path that it does not know.
  if (why.code == 0) return "the backup was interrupted: " + why.message;
  if (why.code == wrong_method) return "this cluster runs a version of troupe that does not support online backups";
  return why.message;
}

tl::expected<void, std::string> wait(progress_of& p, const download_config& config) {
  constexpr auto look_interval = std::chrono::milliseconds(200);
  std::unique_lock lock(p.mutex);
  auto seen = p.pieces;
  auto since = std::chrono::steady_clock::now();
  while (!p.end) {
    p.changed.wait_for(lock, look_interval);
    if (config.stopped && config.stopped()) return failure("interrupted");
    auto now = std::chrono::steady_clock::now();
    if (std::exchange(seen, p.pieces) != p.pieces) since = now;
    if (!p.end && now - since > config.silence_max)
      return failure(fmt::format("the backup was interrupted: no data arrived for {} s", config.silence_max.count()));
  }
  if (p.end->empty()) return {};
  return failure(*p.end);
}

} // namespace

tl::expected<void, std::string> fetch_backup(const cluster_choice& where, const download_config& config,
                                             const net::etcd::piece_sink& sink) {
  auto cluster = open_cluster(where);
  if (!cluster) return tl::unexpected(cluster.error());
  progress_of p;
  bool failed = false; // The connection's thread alone knows it.
  auto take = [&](std::string_view bytes) {
    if (failed) return;
    auto ok = sink(bytes);
    failed = !ok;
    if (failed) return p.ended(ok.error());
    std::lock_guard lock(p.mutex);
    ++p.pieces;
  };
  auto cancel = (*cluster)->stream(
    fmt::format("/troupe/v1/store/snapshot{}", config.keys ? "" : "?keys=false"), take,
    [&](std::optional<api_error> why) { p.ended(why ? in_words(*why) : std::string()); });
  auto done = wait(p, config);
  cancel();
  cluster->reset(); // Ends its thread: nobody calls back any more.
  return done;
}

} // namespace troupe::tools::backup
