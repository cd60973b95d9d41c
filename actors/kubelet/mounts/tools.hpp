#pragma once
#include "net/process/background.hpp"
#include "policies/kubelet/volumes/host_mount.hpp"
#include <chrono>
#include <functional>
#include <list>
#include <string>

namespace troupe::actors::mounts {

/// Programs of the host that run for one actor, as many at a time as there are. No thread waits for them, so that a
/// server that does not answer holds up nobody but those who want it. The owner looks as long as some run.
class tools {
public:
  using end = policies::volumes::command_end;
  using ended = std::function<void(const end& how)>;
  using clock = std::function<std::chrono::steady_clock::time_point()>;

  /// `path`: where programs are looked for first, as in PATH.
  tools(std::string path, clock now) : path_(std::move(path)), now_(std::move(now)) {}

  /// `whose`: the directory of a pod. `then` is called by `look`, also when the program cannot be started.
  void run(std::string whose, const policies::volumes::command_line& what, std::chrono::milliseconds limit, ended then);
  /// Kills what runs for the pod, except what gives its volumes back.
  void stop(const std::string& whose);
  /// Calls those whose programs have ended. False: none runs any more.
  bool look();
  [[nodiscard]] std::size_t running() const noexcept { return jobs_.size(); }
  [[nodiscard]] bool has(const std::string& program) const { return !find(program).empty(); }

private:
  struct job {
    std::string whose;
    std::optional<net::process::background> program; ///< none: it did not start, and `problem` says why
    std::string problem;
    std::chrono::steady_clock::time_point until;
    bool killed = false, timed_out = false;
    ended then;
  };
  [[nodiscard]] std::string find(const std::string& program) const;
  [[nodiscard]] bool settle(job& j);
  std::string path_;
  clock now_;
  std::list<job> jobs_;
};

} // namespace troupe::actors::mounts
