#include "policies/apiserver/flow_control/dispatcher.hpp"
#include <algorithm>

namespace troupe::policies::flow_control {

void dispatcher::configure(const std::vector<level>& levels, turns& due) {
  for (auto& [name, state] : levels_)
    state.limits.lendable = 0;
  std::erase_if(levels_, [](auto& each) { return each.second.used == 0 && each.second.queues.empty(); });
  for (auto& each : levels)
    levels_[each.name].limits = each;
  dispatch_all(due);
}

int dispatcher::seats_for(std::size_t objects, const level& in) noexcept {
  // So many cost about as much as a get.
  constexpr std::size_t objects_a_seat = 16;
  const auto most = static_cast<std::size_t>(std::max(1, (in.seats - 1) / 2));
  return static_cast<int>(std::min(1 + objects / objects_a_seat, most));
}

/// Those who lend never wait for what they have lent. Wide requests do not borrow: they keep processors busy, where
/// narrow ones mostly wait for the store.
bool dispatcher::has_room(const level_state& in, int seats) const {
  if (in.used == 0 || in.used + seats <= in.limits.seats) return true;
  if (seats > 1 || in.used - in.limits.seats >= in.limits.borrowing_max) return false;
  int spare = 0;
  for (auto& [name, other] : levels_)
    spare += std::min(other.limits.lendable, other.limits.seats - other.used);
  return spare > 0;
}

std::uint64_t dispatcher::shortest_queue(const level_state& in, std::uint64_t hash) {
  const auto count = static_cast<std::uint64_t>(std::max(in.limits.queues, 1));
  std::vector<std::uint64_t> hand;
  std::pair<std::size_t, std::uint64_t> best{SIZE_MAX, 0};
  for (auto left = count; left > 0 && std::ssize(hand) < std::max(in.limits.hand, 1); hash /= left--) {
    // The n-th of those that were not dealt yet.
    auto card = hash % left;
    for (auto dealt : hand)
      card += card >= dealt ? 1 : 0;
    hand.insert(std::ranges::upper_bound(hand, card), card);
    const auto found = in.queues.find(card);
    best = std::min(best, {found == in.queues.end() ? 0 : found->second.requests.size(), card});
  }
  return best.second;
}

void dispatcher::arrive(const flow& of, int seats, instant now, on_turn then, turns& due) {
  auto& in = levels_.try_emplace(of.rule->in.name, level_state{of.rule->in}).first->second;
  if (in.queues.empty() && has_room(in, seats)) {
    in.used += seats;
    return void(due.emplace_back(std::move(then), ""));
  }
  if (in.limits.queues == 0) return void(due.emplace_back(std::move(then), "concurrency-limit"));
  auto& own = in.queues.try_emplace(shortest_queue(in, of.hash), queue{{}, in.clock}).first->second;
  if (std::ssize(own.requests) >= std::max(in.limits.queue_length_max, 1))
    return void(due.emplace_back(std::move(then), "queue-full"));
  own.requests.push_back({seats, now, std::move(then)});
  ++waiting_;
  dispatch(in, due);
}

void dispatcher::dispatch(level_state& in, turns& due) {
  while (!in.queues.empty()) {
    const auto next = std::ranges::min_element(
        in.queues, {}, [](auto& each) { return each.second.start + each.second.requests.front().seats; });
    auto& first = next->second.requests.front();
    if (!has_room(in, first.seats)) return;
    in.used += first.seats;
    in.clock += first.seats / static_cast<double>(in.queues.size());
    next->second.start += first.seats;
    due.emplace_back(std::move(first.then), "");
    next->second.requests.pop_front();
    --waiting_;
    if (next->second.requests.empty()) in.queues.erase(next);
  }
}

void dispatcher::dispatch_all(turns& due) {
  if (waiting_ == 0) return;
  for (auto& [name, state] : levels_)
    dispatch(state, due);
}

void dispatcher::leave(const std::string& level_name, int seats, turns& due) {
  levels_.at(level_name).used -= seats;
  dispatch_all(due);
}

void dispatcher::expire(instant before, turns& due) {
  for (auto& [name, state] : levels_) {
    for (auto& [number, own] : state.queues)
      for (; !own.requests.empty() && own.requests.front().since < before; own.requests.pop_front(), --waiting_)
        due.emplace_back(std::move(own.requests.front().then), "time-out");
    std::erase_if(state.queues, [](auto& each) { return each.second.requests.empty(); });
  }
  dispatch_all(due);
}

api::json::array dispatcher::describe() const {
  api::json::array out;
  for (auto& [name, state] : levels_) {
    std::size_t queued = 0;
    for (auto& [number, own] : state.queues)
      queued += own.requests.size();
    out.push_back(
        api::json::object{{"level", name}, {"seats", state.limits.seats}, {"used", state.used}, {"waiting", queued}});
  }
  return out;
}

} // namespace troupe::policies::flow_control
