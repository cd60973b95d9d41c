#include "actors/framework/blocking/task_lanes.hpp"
#include "actors/framework/base/completion.hpp"

namespace troupe::actors {

task<> task_lanes::run(std::string lane, task<> work) {
  if (const auto [entry, is_free] = waiting_.try_emplace(lane); !is_free) {
    completion<> turn;
    entry->second.emplace_back(turn.callback());
    co_await turn;
  }
  // A destructor could not pass the turn on, because it also runs when a stopping actor abandons its tasks.
  std::exception_ptr thrown;
  try {
    co_await work;
  } catch (...) {
    thrown = std::current_exception();
  }
  start_next(lane);
  if (thrown) std::rethrow_exception(thrown);
}

std::size_t task_lanes::size(const std::string& lane) const {
  const auto entry = waiting_.find(lane);
  return entry == waiting_.end() ? 0 : 1 + entry->second.size();
}

void task_lanes::start_next(const std::string& lane) {
  const auto entry = waiting_.find(lane);
  invariant(entry != waiting_.end(), "a lane has an entry while one of its tasks runs");
  if (entry->second.empty()) {
    waiting_.erase(entry);
    return;
  }
  const auto next = std::move(entry->second.front());
  entry->second.pop_front();
  next();
}

} // namespace troupe::actors
