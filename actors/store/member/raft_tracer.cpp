#include "actors/store/member/raft_tracer.hpp"
#include "actors/store/interface/causes.hpp"
#include <algorithm>

namespace troupe::actors::store {

namespace {

constexpr std::size_t traced_requests_max = 1'024;

tracing::context cause_in_same_trace(const std::vector<tracing::context>& causes, const tracing::context& fallback) {
  const auto found = std::ranges::find(causes, fallback.trace, &tracing::context::trace);
  return found == causes.end() ? fallback : *found;
}

} // namespace

raft_tracer::raft_tracer(const replica& member)
    : member_(member), spans_(tracing::span_buffer::of(member.self()->system())) {}

void raft_tracer::describe() const {
  if (tracing::is_active()) tracing::set_detail("shard " + std::to_string(member_.files()->shard));
}

tracing::context raft_tracer::record(const tracing::context& cause, const char* name, tracing::category wait) const {
  if (!cause) return {};
  const tracing::scope span(cause, name, wait);
  describe();
  return tracing::current();
}

void raft_tracer::proposed(raft::entry_id id) { add_entry(id, tracing::current()); }

/// Applied entries stay for followers that are behind. Raft limits the number of the others.
void raft_tracer::add_entry(raft::entry_id id, const tracing::context& cause) {
  if (!cause) return;
  while (entries_.size() >= traced_requests_max && entries_.begin()->first.value <= member_.kv().applied_index())
    entries_.erase(entries_.begin());
  entries_[id.index] = {id.term, cause, cause, cause};
  unwritten_.push_back(id.index);
}

tracing::context raft_tracer::cause_of(raft::entry_id id) const {
  const auto found = entries_.find(id.index);
  return found != entries_.end() && found->second.term == id.term ? found->second.latest : tracing::context();
}

tracing::context raft_tracer::write_started() {
  tracing::context first;
  writing_ = std::exchange(unwritten_, {});
  for (const auto index : writing_)
    if (const auto found = entries_.find(index); found != entries_.end()) {
      found->second.stored = record(found->second.stored, "log append");
      if (!first) first = found->second.stored;
    }
  return first;
}

void raft_tracer::write_finished() {
  for (const auto index : std::exchange(writing_, {}))
    if (const auto found = entries_.find(index); found != entries_.end()) {
      auto& entry = found->second;
      entry.latest = entry.stored = record(tracing::latest(entry.stored), "log synced", tracing::category::disk);
    }
  for (const auto index : unwritten_)
    if (const auto found = entries_.find(index); found != entries_.end())
      found->second.stored = record(found->second.stored, "log busy", tracing::category::disk);
}

template <class Cause> void raft_tracer::commit(Cause cause_for) {
  const auto before = std::exchange(committed_, member_.fsm().commit_index());
  for (auto at = entries_.upper_bound(before); at != entries_.end() && at->first <= committed_; ++at)
    at->second.latest = at->second.committed = cause_for(at->second);
}

void raft_tracer::persisted() {
  commit([this](const traced_entry& entry) { return record(entry.stored, "raft commit"); });
}

void raft_tracer::sending(std::uint64_t receiver, const raft::envelope& message) {
  const auto* heartbeat = std::get_if<raft::heartbeat>(&message.body);
  if (heartbeat) round_ = heartbeat->round;
  if (entries_.empty() && reads_.empty() && heartbeats_.empty()) return;
  const auto key = progress_key(receiver, message);
  auto& peer = peers_[message.to];
  if (const auto* append = std::get_if<raft::append_request>(&message.body)) {
    for (const auto& entry : append->list)
      if (cause_of(entry.id()))
        spans_->add_cause(entry_key(receiver, message, entry.index),
                          record(entries_.at(entry.index).appended, "raft send"));
    const auto last = append->list.empty() ? append->previous.index : append->list.back().index;
    return send_entries(key, peer.committed, std::min(append->commit, last), &traced_entry::committed);
  }
  if (const auto* response = std::get_if<raft::append_response>(&message.body); response && !response->rejected)
    return send_entries(key, peer.stored, response->index, &traced_entry::stored);
  if (heartbeat) send_entries(key, peer.committed, heartbeat->commit, &traced_entry::committed);
  if (!heartbeat || std::exchange(peer.round, round_) != round_) send_reads(key, message);
}

void raft_tracer::send_entries(std::uint64_t key, raft::log_index& reported, raft::log_index upto,
                               tracing::context traced_entry::* stage) {
  for (auto at = entries_.upper_bound(reported); at != entries_.end() && at->first <= upto; ++at)
    spans_->add_cause(key, record(at->second.*stage, "raft send"));
  reported = std::max(reported, upto);
}

void raft_tracer::send_reads(std::uint64_t key, const raft::envelope& message) {
  const auto* request = std::get_if<raft::read_request>(&message.body);
  const auto* heartbeat = std::get_if<raft::heartbeat>(&message.body);
  const auto* confirmation = std::get_if<raft::heartbeat_response>(&message.body);
  const auto* response = std::get_if<raft::read_response>(&message.body);
  const auto is_sent = [&](const traced_read& each) {
    if (request) return each.origin == message.from && each.id == request->id;
    if (heartbeat) return each.round == heartbeat->round;
    if (confirmation) return each.round == confirmation->round;
    return response != nullptr && each.origin == message.to && each.id == response->id;
  };
  auto& waiting = confirmation ? heartbeats_ : reads_;
  for (const auto& each : waiting)
    if (is_sent(each)) spans_->add_cause(key, record(each.cause, "raft send"));
  if (confirmation || response) std::erase_if(waiting, is_sent);
}

void raft_tracer::received(const raft::envelope& message) {
  cause_list causes;
  if (spans_->has_causes()) {
    const auto receiver = member_.self()->id();
    if (const auto* append = std::get_if<raft::append_request>(&message.body))
      for (const auto& entry : append->list)
        for (const auto& cause : spans_->take_causes(entry_key(receiver, message, entry.index)))
          if (entry.index <= member_.fsm().entries_log().last_index() && !cause_of(entry.id()))
            add_entry(entry.id(), record(cause, "raft receive"));
    causes = spans_->take_causes(progress_key(receiver, message));
    receive_reads(message, causes);
  }
  commit([&](const traced_entry& entry) {
    return record(cause_in_same_trace(causes, entry.appended), "raft commit", tracing::category::network);
  });
}

void raft_tracer::receive_reads(const raft::envelope& message, const cause_list& causes) {
  const auto* request = std::get_if<raft::read_request>(&message.body);
  const auto* heartbeat = std::get_if<raft::heartbeat>(&message.body);
  const auto* confirmation = std::get_if<raft::heartbeat_response>(&message.body);
  const auto* response = std::get_if<raft::read_response>(&message.body);
  for (const auto& cause : causes) {
    if (request) add_read({message.from, request->id, round_ + 1, record(cause, "raft receive")});
    if (heartbeat && heartbeats_.size() < traced_requests_max)
      heartbeats_.push_back({message.from, 0, heartbeat->round, record(cause, "raft receive")});
    for (auto& each : reads_) {
      const bool advances = (confirmation && each.round == confirmation->round) ||
                            (response && each.origin == message.to && each.id == response->id);
      if (advances && each.cause.trace == cause.trace) each.cause = record(cause, "raft receive");
    }
  }
}

void raft_tracer::add_read(const traced_read& added) {
  if (added.cause && reads_.size() < traced_requests_max) reads_.push_back(added);
}

void raft_tracer::read_requested(raft::read_id id, const tracing::context& cause) {
  if (cause) add_read({member_.fsm().id(), id, round_ + 1, record(cause, "read index")});
}

tracing::context raft_tracer::read_confirmed(raft::read_id id, const tracing::context& cause) {
  if (!cause) return {};
  auto latest = cause;
  const auto found = std::ranges::find_if(reads_, [&](const traced_read& each) {
    return each.origin == member_.fsm().id() && each.id == id && each.cause.trace == cause.trace;
  });
  if (found != reads_.end()) {
    latest = found->cause;
    reads_.erase(found);
  }
  const bool is_alone = member_.is_leader() && member_.fsm().members().voters.size() == 1;
  return record(latest, "read confirmed", is_alone ? tracing::category::queue : tracing::category::network);
}

void raft_tracer::expire() {
  const auto oldest = (member_.now() - std::chrono::seconds(30)).count();
  while (!entries_.empty() && entries_.begin()->second.appended.caused_ns < oldest)
    entries_.erase(entries_.begin());
  for (auto* waiting : {&reads_, &heartbeats_})
    std::erase_if(*waiting, [oldest](const traced_read& each) { return each.cause.caused_ns < oldest; });
  if (entries_.empty() && reads_.empty()) peers_.clear();
}

} // namespace troupe::actors::store
