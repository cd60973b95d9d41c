#include "tools/backup/restore_directory.hpp"
#include "actors/cluster/process/restored_store.hpp"
#include "net/owned/directory.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::tools::backup {

namespace {

namespace fs = std::filesystem;

error_or<storage::mvcc::revision> fill_store(storage::backup::reader& from, const std::string& target,
                                             const storage::backup::restore_config& config) {
  auto to = actors::cluster::restored_store::create(target, config);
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

error_or<storage::mvcc::revision> restore_directory(storage::backup::reader& from, const std::string& target,
                                                    const storage::backup::restore_config& config) {
  std::error_code error;
  bool existed = fs::exists(target, error);
  if (existed && !fs::is_empty(target, error))
    return failure(fmt::format("{} is not empty: restore the snapshot into a new directory", target));
  auto done = fill_store(from, target, config);
  if (done) return done;
  for (auto& entry : fs::directory_iterator(target, error))
    (void)net::owned::directory(target).remove(entry.path().filename().string());
  if (!existed) fs::remove(target, error);
  return done;
}

} // namespace troupe::tools::backup
