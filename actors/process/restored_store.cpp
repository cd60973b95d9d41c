#include "actors/process/restored_store.hpp"
#include "actors/framework/base/chance.hpp"
#include "storage/log/journal.hpp"
#include "storage/mvcc/state.hpp"
#include <fmt/format.h>

namespace troupe::actors::cluster {

tl::unexpected<error> restored_store::failed(const std::string& why) const {
  return failure(fmt::format("cannot restore into {}: {}", path_, why));
}

error_or<std::unique_ptr<restored_store>>
restored_store::create(const std::string& path, storage::backup::restore_config config, std::size_t buffer_bytes) {
  auto directory = storage::engine::directory::open(path);
  if (!directory) return failure(fmt::format("cannot restore into {}: {}", path, directory.error().text()));
  bool fresh = directory->fresh();
  std::unique_ptr<restored_store> out(new restored_store(path, std::move(*directory)));
  if (!fresh) return out->failed("it already contains a store");
  auto state = storage::engine::open_rocksdb({.path = path + "/state",
                                              .families = storage::mvcc::state::families(),
                                              .write_buffer_bytes = buffer_bytes,
                                              .cache_bytes = buffer_bytes,
                                              .write_ahead_log = false,
                                              .compress = true});
  if (!state) return out->failed(state.error().text());
  out->state_ = std::move(*state);
  auto log = storage::log::open_journal(path + "/journal", system_chance);
  if (!log) return out->failed(log.error().text());
  out->log_ = std::move(*log);
  auto content = storage::backup::restorer::begin(*out->state_, *out->log_, std::move(config));
  if (!content) return out->failed(content.error().text());
  out->content_.emplace(std::move(*content));
  return out;
}

error_or<> restored_store::add(storage::backup::entry e) {
  if (auto ok = content_.value().add(std::move(e)); !ok) return failed(ok.error().text());
  return {};
}

error_or<storage::mvcc::revision> restored_store::complete() {
  auto newest = content_.value().finish();
  if (!newest) return failed(newest.error().text());
  if (auto ok = directory_.complete(); !ok) return failed(ok.error().text());
  return *newest;
}

} // namespace troupe::actors::cluster
