#include "storage/log/log.hpp"
#include "storage/raft/encoding.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::storage::log {

engine::result<raft::configuration> newest_members(const raft_log& log) {
  constexpr std::size_t read_bytes = 256 << 10;
  const auto unreadable = [](raft::log_index index) {
    return engine::failure(engine::error{engine::errc::damaged, fmt::format("cannot read log entry {}", index.value)});
  };
  auto members = log.snapshot().members;
  for (auto next = std::max(log.first_index(), log.snapshot().index + 1); next <= log.last_index();) {
    const auto entries = log.read(next, log.last_index() + 1, read_bytes);
    if (!entries) return unreadable(next);
    for (const auto& entry : *entries) {
      if (entry.kind != raft::entry_kind::configuration) continue;
      auto decoded = raft::decode_configuration(entry.view());
      if (!decoded) return unreadable(entry.index);
      members = std::move(*decoded);
    }
    next = entries->back().index + 1;
  }
  return members;
}

} // namespace troupe::storage::log
