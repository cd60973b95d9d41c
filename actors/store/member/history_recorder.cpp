#include "actors/store/member/history_recorder.hpp"
#include "policies/store/interface/history_chain.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::store {

void history_recorder::role_changed(bool is_leader) {
  phase_ = is_leader && config_.shard == 0 ? phase::due : phase::done;
  if (phase_ == phase::done) return;
  const auto& entries = member_.fsm().entries_log();
  inherited_ = entries.last_at_or_below(entries.last_index(), {member_.fsm().term().value - 1}).index;
}

void history_recorder::applied(const std::vector<mvcc::event>& events) {
  const auto is_chain = [](const mvcc::event& each) { return each.kv->key == policies::cluster::history_chain_key; };
  if (phase_ == phase::awaiting_key && std::ranges::any_of(events, is_chain)) phase_ = phase::due;
}

void history_recorder::record() {
  if (phase_ != phase::due || member_.stopped() || !member_.is_leader()) return;
  const auto term = member_.fsm().term().value;
  if (member_.kv().applied_term() != term) return; // The state may still lack a predecessor's history.
  const std::string key(policies::cluster::history_chain_key);
  const auto stored = member_.kv().range({.keys = {key, {}}});
  if (!stored) return member_.fail("read", stored.error().detail);
  if (stored->kvs.empty()) {
    phase_ = phase::awaiting_key;
    return;
  }
  const auto ancestors = policies::cluster::history_chain::decode(*stored->kvs.front()->value);
  if (!ancestors) spdlog::warn("store: history_chain_replaced why=\"{}\"", ancestors.error());
  auto chain = ancestors.value_or(policies::cluster::history_chain());
  chain.extend(env_.random()(), term, inherited_.value);
  mvcc::txn_request update;
  update.success.emplace_back(mvcc::put_request{.key = key, .value = mvcc::make_bytes(chain.encode())});
  if (proposals_.propose_internal(update)) phase_ = phase::done;
}

} // namespace troupe::actors::store
