#pragma once
#include "actors/framework/base/task.hpp"
#include <deque>
#include <map>
#include <string>

namespace troupe::actors {

/// Runs the tasks of one lane one after another, and those of different lanes concurrently. It belongs to one actor.
class task_lanes {
public:
  /// Starts `work` when the earlier tasks of its lane have ended, and ends with it.
  task<> run(std::string lane, task<> work);
  /// Counts the running task and the waiting ones.
  [[nodiscard]] std::size_t size(const std::string& lane) const;

private:
  void start_next(const std::string& lane);

  /// A lane has an entry while one of its tasks runs.
  std::map<std::string, std::deque<std::function<void()>>> waiting_;
};

} // namespace troupe::actors
