#include "actors/kubelet/backup/freeze.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/framework/command_error.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace {

// The same process freezes and thaws, so a stalled node cannot freeze a pod after the timeout.
// The `timeout` of BusyBox has no --foreground, but always behaves that way.
constexpr std::string_view freeze_script = R"(trap '' HUP INT TERM PIPE
seconds=$1 frozen=$2 thawed=$3; shift 3
option=--foreground; timeout $option 60 true 2>/dev/null || option=
for file; do echo "$frozen" 2>/dev/null > "$file"; done
echo started
timeout $option -s KILL "$seconds" cat
for file; do echo "$thawed" 2>/dev/null > "$file"; done)";

bool is_v1_freezer(const std::string& file) { return file.ends_with("/freezer.state"); }

/// The cgroup of a pod is removed when the pod ends. Its processes cannot write any more, as if they were frozen.
bool is_cgroup_removed(const std::string& file) { return !runtime::files::exists(file); }

bool have_processes_stopped(const std::string& file) {
  if (is_v1_freezer(file)) return runtime::files::read(file) == "FROZEN\n" || is_cgroup_removed(file);
  const auto events = runtime::files::read(std::filesystem::path(file).replace_filename("cgroup.events"));
  return events.value_or("").find("frozen 1") != std::string::npos || is_cgroup_removed(file);
}

/// A frozen cgroup briefly reports that it is freezing when a process is killed or joins it, but no process resumes.
bool is_freeze_requested(const std::string& file) {
  const auto state = runtime::files::read(file).value_or("");
  return state == "1\n" || state == "FROZEN\n" || state == "FREEZING\n" || is_cgroup_removed(file);
}

} // namespace

cgroup_freeze::cgroup_freeze(std::vector<std::string> files, std::chrono::milliseconds timeout)
    : files_(std::move(files)) {
  if (files_.empty()) return;
  const bool v1 = is_v1_freezer(files_.front());
  const auto seconds = fmt::format("{:.3f}", std::chrono::duration<double>(timeout).count());
  text::command_line command{"sh", "-c", freeze_script, "troupe-freeze", seconds};
  command.add({std::string(v1 ? "FROZEN" : "1"), std::string(v1 ? "THAWED" : "0")});
  for (const auto& file : files_)
    command.add({file});
  watchdog_ = unwrap(net::process::companion::start(std::move(command)));
  if (watchdog_->read_line().empty()) throw command_error("the process that freezes the pod exited");
  deadline_ = std::chrono::steady_clock::now() + timeout;
}

task<> cgroup_freeze::wait_until_frozen(actor_core& self) const {
  while (!std::ranges::all_of(files_, have_processes_stopped)) {
    if (std::chrono::steady_clock::now() > deadline_)
      throw command_error("the pod did not freeze in time; raise its annotation troupe.dev/backup-freeze-timeout");
    co_await wait_for(self, std::chrono::milliseconds(2));
  }
}

bool cgroup_freeze::is_frozen() const { return std::ranges::all_of(files_, is_freeze_requested); }

void cgroup_freeze::thaw(const std::string& file) {
  const auto thawed = runtime::files::put(file, is_v1_freezer(file) ? "THAWED" : "0");
  if (runtime::files::exists(file)) unwrap(thawed);
}

} // namespace troupe::actors::kubelet
