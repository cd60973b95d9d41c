#include "actors/kubelet/mounts/tools.hpp"
#include "net/process/programs.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/text/encoding.hpp"
#include <caf/scheduled_actor.hpp>
#include <fmt/format.h>

namespace troupe::actors::mounts {

namespace {
/// A program that hangs in the kernel does not even die.
constexpr std::chrono::seconds dying_limit{1};
constexpr std::chrono::milliseconds first_poll{2}, poll_max{100};
} // namespace

std::string tools::find(const std::string& program) const {
  return net::process::find_in(net::process::search_path(path_), program);
}

task<command_result> tools::run(std::string owner, policies::volumes::command_line command,
                                std::chrono::seconds timeout) {
  command_result result;
  const auto name = command.program();
  command.set_program(find(name));
  if (command.program().empty()) {
    result.output = fmt::format("exec: \"{}\": executable file not found in $PATH", name);
    co_return result;
  }
  const auto path = "PATH=" + net::process::search_path(path_);
  auto started = net::process::background::start(std::move(command), std::vector<std::string>(1, path));
  if (!started) {
    result.output = started.error().message();
    co_return result;
  }
  const auto& clock = self_.self().clock();
  // Only this task erases the job, so the iterator stays valid.
  const auto own = jobs_.insert(jobs_.end(), job{std::move(owner), std::move(*started), clock.now() + timeout});
  policies::queueing::backoff delays(first_poll, poll_max);
  while (true) {
    co_await wait_for(self_, delays.next());
    if (auto done = own->program.look()) {
      result.code = done->code;
      result.output = text::escape_controls(done->out);
      break;
    }
    if (clock.now() < own->deadline) continue;
    result.timed_out = true;
    if (own->killed) break;
    terminate(*own);
  }
  jobs_.erase(own);
  co_return result;
}

void tools::terminate(job& running_job) const {
  running_job.program.kill();
  if (!std::exchange(running_job.killed, true)) running_job.deadline = self_.self().clock().now() + dying_limit;
}

void tools::stop(const std::string& owner) {
  for (auto& each : jobs_)
    if (each.owner == owner) terminate(each);
}

} // namespace troupe::actors::mounts
