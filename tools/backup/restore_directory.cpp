#include "tools/backup/restore_directory.hpp"
#include "actors/framework/base/chance.hpp"
#include "net/owned/directory.hpp"
#include "storage/engine/engine.hpp"
#include "storage/log/journal.hpp"
#include "storage/mvcc/state.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::tools::backup {

namespace {

namespace engine = storage::engine;
namespace fs = std::filesystem;

tl::expected<storage::mvcc::revision, std::string> fill_store(storage::backup::reader& from, const std::string& target,
                                                              const storage::backup::restore_config& config) {
  auto to = new_store::create(target, config);
  if (!to) return tl::unexpected(to.error());
  if (auto head = from.open(); !head) return tl::make_unexpected(head.error().text());
  for (;;) {
    auto e = from.next();
    if (!e) return tl::make_unexpected(e.error().text());
    if (!*e) return (*to)->complete();
    if (auto ok = (*to)->add(std::move(**e)); !ok) return tl::unexpected(ok.error());
  }
}

} // namespace

tl::unexpected<std::string> new_store::failed(const std::string& why) const {
  return tl::make_unexpected(fmt::format("cannot restore into {}: {}", path_, why));
}

tl::expected<std::unique_ptr<new_store>, std::string> new_store::create(const std::string& path,
                                                                        storage::backup::restore_config config) {
  auto directory = engine::directory::open(path);
  if (!directory) return tl::make_unexpected(fmt::format("cannot restore into {}: {}", path, directory.error().text()));
  bool fresh = directory->fresh();
  std::unique_ptr<new_store> out(new new_store(path, std::move(*directory)));
  if (!fresh) return out->failed("it already contains a store");
  auto state = engine::open_rocksdb({.path = path + "/state", .families = storage::mvcc::state::families(),
                                     .write_ahead_log = false, .compress = true});
  if (!state) return out->failed(state.error().text());
  out->state_ = std::move(*state);
  auto log = storage::log::open_journal(path + "/journal", actors::system_chance);
  if (!log) return out->failed(log.error().text());
  out->log_ = std::move(*log);
  auto content = storage::backup::restorer::begin(*out->state_, *out->log_, std::move(config));
  if (!content) return out->failed(content.error().text());
  out->content_.emplace(std::move(*content));
  return out;
}

tl::expected<void, std::string> new_store::add(storage::backup::entry e) {
  if (auto ok = content_->add(std::move(e)); !ok) return failed(ok.error().text());
  return {};
}

tl::expected<storage::mvcc::revision, std::string> new_store::complete() {
  auto newest = content_->finish();
  if (!newest) return failed(newest.error().text());
  if (auto ok = directory_.complete(); !ok) return failed(ok.error().text());
  return *newest;
}

tl::expected<storage::mvcc::revision, std::string> restore_directory(storage::backup::reader& from,
                                                                     const std::string& target,
                                                                     const storage::backup::restore_config& config) {
  std::error_code error;
  bool existed = fs::exists(target, error);
  if (existed && !fs::is_empty(target, error))
    return tl::make_unexpected(fmt::format("{} is not empty: restore the snapshot into a new directory", target));
  auto done = fill_store(from, target, config);
  if (done) return done;
  for (auto& entry : fs::directory_iterator(target, error))
    (void)net::owned::directory(target).remove(entry.path().filename().string());
  if (!existed) fs::remove(target, error);
  return done;
}

} // namespace troupe::tools::backup
