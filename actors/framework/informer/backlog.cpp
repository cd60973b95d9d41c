#include "actors/framework/informer/backlog.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>
#include <span>

namespace troupe::actors::informer {

namespace {
std::size_t slice_limit() { return tunable("informer.slice_changes", update_backlog::slice_size); }
} // namespace

bool update_backlog::add(shared<update> next) {
  waiting_.push_back(std::move(next));
  return waiting_.size() == 1;
}

void update_backlog::process(const std::function<void(const update&)>& handle) {
  while (!waiting_.empty()) {
    const auto first = waiting_.front();
    if (first->replace && first->all && first->changes.size() > slice_limit()) return handle(next_slice());
    waiting_.pop_front();
    handle(*first);
  }
}

update update_backlog::next_slice() {
  const auto list = waiting_.front();
  const auto changes =
      std::span(list->changes).subspan(handled_, std::min(slice_limit(), list->changes.size() - handled_));
  update slice{list->type, handled_ == 0, list->revision, {changes.begin(), changes.end()}, list->all};
  handled_ += changes.size();
  if (handled_ == list->changes.size()) {
    waiting_.pop_front();
    handled_ = 0;
  }
  return slice;
}

} // namespace troupe::actors::informer
