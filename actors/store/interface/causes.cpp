#include "actors/store/interface/causes.hpp"
#include "policies/api/schema/fingerprint.hpp"
#include "policies/text/varint.hpp"

namespace troupe::actors::store {

namespace raft = storage::raft;

namespace {

std::uint64_t raft_cause_key(std::string kind, std::uint64_t receiver, const raft::envelope& message,
                             std::uint64_t first, std::uint64_t second) {
  const std::uint64_t type = message.body.index(), term = raft::term_of(message.body).value;
  for (const auto part : {receiver, message.from.value, message.to.value, type, term, first, second})
    troupe::text::put_varint(kind, part);
  return policies::schema::fingerprint(kind);
}

} // namespace

std::uint64_t event_key(const storage::mvcc::event& change) {
  using policies::schema::fingerprint;
  return fingerprint(change.kv->key, fingerprint(std::to_string(change.kv->mod_revision)));
}

std::uint64_t progress_key(std::uint64_t receiver, const raft::envelope& message) {
  const auto key = [&](std::uint64_t first, std::uint64_t second) {
    return raft_cause_key("progress", receiver, message, first, second);
  };
  const auto* body = &message.body;
  if (const auto* m = std::get_if<raft::append_request>(body)) return key(m->commit.value, 0);
  if (const auto* m = std::get_if<raft::append_response>(body)) return key(m->index.value, 0);
  if (const auto* m = std::get_if<raft::heartbeat>(body)) return key(m->commit.value, m->round);
  if (const auto* m = std::get_if<raft::heartbeat_response>(body)) return key(m->round, 0);
  if (const auto* m = std::get_if<raft::read_request>(body)) return key(m->id, 0);
  if (const auto* m = std::get_if<raft::read_response>(body)) return key(m->id, 0);
  return key(0, 0);
}

std::uint64_t entry_key(std::uint64_t receiver, const raft::envelope& message, raft::log_index index) {
  return raft_cause_key("entry", receiver, message, index.value, 0);
}

std::vector<std::uint64_t> cause_keys(std::uint64_t receiver, const raft::envelope& message) {
  std::vector<std::uint64_t> keys{progress_key(receiver, message)};
  if (const auto* append = std::get_if<raft::append_request>(&message.body))
    for (const auto& entry : append->list)
      keys.push_back(entry_key(receiver, message, entry.index));
  return keys;
}

} // namespace troupe::actors::store
