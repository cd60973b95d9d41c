#pragma once
#include <cstddef>
#include <deque>
#include <map>
#include <string>
#include <utility>

namespace troupe::policies::queueing {

/// A queue for each key, of which one item is in work at a time: the front one. However many items end before their
/// `begin` has returned, the next ones are begun by one loop and not inside each other.
template <class Item> class serial_queues {
public:
  /// Calls `begin(item)` now or when all before it have ended.
  template <class Begin> void add(const std::string& key, Item item, const Begin& begin) {
    auto& queue = queues_[key];
    queue.push_back(std::move(item));
    if (queue.size() == 1) run(queue.front(), begin);
  }
  /// The front item of that key has ended.
  template <class Begin> void end(const std::string& key, const Begin& begin) {
    auto found = queues_.find(key);
    if (found == queues_.end()) return;
    found->second.pop_front();
    if (found->second.empty())
      queues_.erase(found);
    else
      run(found->second.front(), begin);
  }

  [[nodiscard]] const std::map<std::string, std::deque<Item>>& all() const noexcept { return queues_; }

private:
  template <class Begin> void run(const Item& item, const Begin& begin) {
    due_.push_back(item); // It may end, and leave its queue, while it is begun.
    if (std::exchange(running_, true)) return;
    while (!due_.empty()) {
      auto next = std::move(due_.front());
      due_.pop_front();
      begin(next);
    }
    running_ = false;
  }

  std::map<std::string, std::deque<Item>> queues_;
  std::deque<Item> due_;
  bool running_ = false;
};

} // namespace troupe::policies::queueing
