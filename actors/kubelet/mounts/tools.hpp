#pragma once
#include "actors/framework/base/response.hpp"
#include "net/process/background.hpp"
#include "policies/kubelet/volumes/host_mount.hpp"
#include <list>

namespace troupe::actors::mounts {

struct command_result {
  int code = -1; ///< -1 if the program did not start; `output` then has the reason.
  bool timed_out = false;
  std::string output;

  [[nodiscard]] policies::volumes::command_end view() const { return {code, timed_out, output}; }
  [[nodiscard]] std::string status() const { return policies::volumes::end_text(view()); }
};

/// Runs programs of the host for one actor, without a limit on their number. No thread waits for them, so an
/// unresponsive server delays only the pods that use it.
class tools {
public:
  /// `path` is searched before PATH, and must outlive this object.
  tools(actor_core& self, const std::string& path) : self_(self), path_(path) {}

  /// `owner` is the directory of a pod, or empty for a command that `stop` must not kill.
  task<command_result> run(std::string owner, policies::volumes::command_line command, std::chrono::seconds timeout);
  void stop(const std::string& owner);
  [[nodiscard]] std::size_t running() const noexcept { return jobs_.size(); }
  [[nodiscard]] bool has(const std::string& program) const { return !find(program).empty(); }

private:
  struct job {
    std::string owner;
    net::process::background program;
    std::chrono::steady_clock::time_point deadline;
    bool killed = false;
  };
  [[nodiscard]] std::string find(const std::string& program) const;
  void terminate(job& running_job) const;

  actor_core& self_;
  const std::string& path_;
  std::list<job> jobs_;
};

} // namespace troupe::actors::mounts
