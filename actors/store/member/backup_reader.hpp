#pragma once
#include "actors/framework/base/spawn.hpp"
#include "actors/store/interface/backup.hpp"
#include "actors/store/interface/view.hpp"

namespace troupe::actors::store {

struct backup_reader_state {
  static inline const char* name = "backup_reader";
  using self_pointer = stateful<backup_reader_state, backup_reader_actor::base>*;
  explicit backup_reader_state(self_pointer s) : self(s) {}

  task<> open(response_promise<shared<command_response>> promise);
  caf::result<shared<mvcc::range_response>> read();
  void check_recall();
  void stop(caf::error reason);

  self_pointer self;
  viewable_actor member;
  shard_view view;
  std::string position; ///< Where the next piece begins on disk
  std::uint64_t keys_read = 0;
};

/// This actor reads a disk, so spawn it with `spawn_blocking`.
backup_reader_actor::behavior_type backup_reader(backup_reader_state::self_pointer self, viewable_actor member,
                                                 const caf::strong_actor_ptr& client);

} // namespace troupe::actors::store
