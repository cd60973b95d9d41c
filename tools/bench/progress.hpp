#pragma once
#include <chrono>
#include <string_view>

namespace troupe::tools::bench {

/// One line on the terminal that is written over while something runs, and gone when it is done. Says nothing unless
/// standard output and error are terminals.
class progress {
public:
  progress();
  ~progress();
  progress(progress&&) = delete;
  /// At most five times a second; others are dropped.
  void say(std::string_view what);
  void clear();

private:
  bool on_;
  bool shown_ = false;
  std::chrono::steady_clock::time_point next_{};
};

/// From now on SIGINT, SIGTERM and SIGHUP only raise a flag, so that measurements can end early and clean up; a second
/// signal ends the program at once.
void catch_signals();
/// True once one of them has come.
[[nodiscard]] bool interrupted() noexcept;
/// Who waits looks at it this often.
constexpr int poll_limit_ms = 100;

} // namespace troupe::tools::bench
