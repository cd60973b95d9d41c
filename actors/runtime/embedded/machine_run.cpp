#include "actors/runtime/embedded/conmon.hpp"
#include "actors/runtime/embedded/log_rotation.hpp"
#include "actors/runtime/embedded/machine.hpp"
#include "actors/runtime/embedded/usage.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/host_logs.hpp"
#include "net/owned/directory.hpp"
#include "net/process/process.hpp"
#include "policies/runtime/pull_error.hpp"
#include <cerrno>
#include <charconv>
#include <csignal>
#include <fmt/format.h>
#include <set>
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace oci = policies::oci;

namespace {
constexpr std::int32_t start_error_code = 128;
constexpr std::int32_t unknown_code = 255;

std::optional<std::int32_t> read_code(const std::string& path) {
  auto text = files::read(path, 32);
  if (!text) return std::nullopt;
  std::int32_t out = unknown_code;
  std::from_chars(text->data(), text->data() + text->size(), out);
  return out < 0 ? unknown_code : out;
}

} // namespace

std::uint64_t start_ticks(std::uint32_t pid) {
  auto text = files::read(fmt::format("/proc/{}/stat", pid), 4096).value_or("");
  // The command name may hold spaces and parentheses; the state follows the last one as field 3, the time is field 22.
  auto at = text.rfind(')');
  if (pid == 0 || at == std::string::npos) return 0;
  std::string_view rest = std::string_view(text).substr(at + 2);
  for (int field = 3; field < 22; ++field) {
    auto space = rest.find(' ');
    if (space == std::string_view::npos) return 0;
    rest.remove_prefix(space + 1);
  }
  std::uint64_t out = 0;
  std::from_chars(rest.data(), rest.data() + rest.size(), out);
  return out;
}

bool is_running(std::uint32_t pid, std::uint64_t ticks) {
  if (pid == 0 || ticks == 0 || start_ticks(pid) != ticks) return false;
  auto text = files::read(fmt::format("/proc/{}/stat", pid), 4096).value_or("");
  auto at = text.rfind(')');
  return at != std::string::npos && at + 2 < text.size() && text[at + 2] != 'Z' && text[at + 2] != 'X';
}

std::optional<net::owned::process> running_process(std::uint32_t pid, std::uint64_t ticks) {
  return net::owned::process::verified(pid, [&] { return is_running(pid, ticks); });
}

bool signal_process(std::uint32_t pid, std::uint64_t ticks, int number) {
  const auto process = running_process(pid, ticks);
  return process && process->signal(number);
}

void kill_and_wait(const net::owned::process& process) {
  process.signal(SIGKILL);
  if (!process.wait(kill_timeout)) spdlog::warn("runtime: kill_timed_out pid={}", process.pid());
}

backend::result<container_record> machine::start_container(const container_record& c) {
  auto started = c;
  auto& status = started.status;
  auto bundle = where_.container(status.id);
  auto fail = [&](std::string why) -> tl::unexpected<std::string> {
    release(c);
    started.status.state = container_state::exited;
    started.status.exit_code = start_error_code;
    started.status.reason = "StartError";
    started.status.message = why;
    started.status.finished_us = now_us();
    report(save(started), "save the exit of the container", status.id);
    return tl::unexpected(std::move(why));
  };
  if (!files::exists(bundle + "/config.json")) return tl::unexpected("container " + status.id + " is not prepared");
  auto program = program_of(status.id);
  auto pid = start_conmon({.id = status.id, .name = status.config.name, .bundle = bundle, .program = program,
                           .state = where_.state_of(program), .exit_dir = where_.exits(),
                           .log_path = status.config.log_path, .tty = status.config.tty, .in = status.config.in,
                           .in_once = status.config.in_once});
  if (!pid) return fail("failed to create task: " + pid.error());
  status.pid = *pid;
  started.start_ticks = start_ticks(*pid);
  status.state = container_state::running;
  status.started_us = now_us();
  // Saved before it runs: whoever finds it running must find it in the file too.
  if (auto done = save(started); !done) return fail(done.error());
  auto done = net::process::run({.argv = {program, "--root", where_.state_of(program), "start", status.id}});
  if (!done.ok()) return fail("failed to start task: OCI runtime start failed: " + oci::program_message(done.err));
  watch_process(status.id, status.pid);
  watch_process(status.id, conmon_pid(bundle));
  return started;
}

backend::outcome machine::signal(const container_record& c, int number) {
  signal_process(c.status.pid, c.start_ticks, number);
  if (number != SIGKILL) return {};
  // With a pid namespace of its own the kernel ends all processes with the first; without, they are ended here.
  cgroups_.kill_processes(own(c.cgroup), {});
  return {};
}

container_record machine::collect(const container_record& c) {
  if (c.status.state == container_state::exited) return c;
  auto out = c;
  auto& status = out.status;
  auto code = read_code(where_.exit_file(status.id));
  if (!code) {
    if (is_running(status.pid, out.start_ticks) || conmon_pid(where_.container(status.id)) != 0) return c;
    // Writing the file is the last thing that conmon does: it may have come between the two looks.
    code = read_code(where_.exit_file(status.id));
  }
  status.state = container_state::exited;
  status.exit_code = code.value_or(unknown_code);
  status.finished_us = code ? files::modified_us(where_.exit_file(status.id)) : now_us();
  status.reason = code ? (status.exit_code == 0 ? "Completed" : "Error") : "Unknown";
  // Must be read while the group is there. With another code a child was killed and the main process lived on.
  if (status.exit_code == 128 + SIGKILL && cgroups_.oom_kills(out.cgroup) > 0) status.reason = "OOMKilled";
  status.message = termination_message(status.config, status.exit_code);
  status.pid = 0;
  report(save(out), "save the exit of the container", status.id);
  release(out);
  return out;
}

/// Gives back what only a running container needs: runc's state, the group, the mount.
void machine::release(const container_record& c) {
  auto& id = c.status.id;
  cgroups_.kill_processes(own(c.cgroup), kill_timeout);
  // The built-in runtimes are always tried, because the file that names the container's runtime may be lost.
  std::set<std::string> programs(oci::runtime_programs.begin(), oci::runtime_programs.end());
  programs.insert(program_of(id));
  for (const auto& program : programs) {
    const auto state = where_.state_of(program);
    if (id.empty() || !files::exists(state + "/" + id)) continue;
    (void)net::process::run({.argv = {program, "--root", state, "delete", "--force", id}});
    // The runtime keeps the directory if it cannot read its state file.
    (void)net::owned::directory(state).remove(id);
  }
  (void)cgroups_.remove(own(c.cgroup));
  (void)net::owned::directory(where_.containers()).unmount(id);
}

/// The kernel refuses a container more than its pod has: the pod gets room first, and becomes narrower last.
backend::outcome machine::resize(const sandbox_record& s, const policies::oci::resources& before,
                                 const std::vector<container_record>& containers) {
  if (auto fits = check_memory_limits(cgroups_, s, containers); !fits) return fits;
  auto& wanted = s.status.config.limits;
  if (auto done = cgroups_.make(s.cgroup, policies::oci::wider(before, wanted)); !done) return done;
  for (auto& c : containers) {
    if (auto done = cgroups_.make(c.cgroup, c.status.config.limits); !done) return done;
    if (auto done = save(c); !done) return done;
  }
  // With cgroup v1, this fails until the kernel has released the cgroups of stopped containers with a higher quota.
  if (auto done = cgroups_.make(s.cgroup, wanted); !done) return done;
  return save(s);
}

backend::outcome machine::rotate_log(const container_record& c, std::uint32_t keep) {
  if (auto done = host_logs(where_.data).prepare(c.status.config.log_path); !done) return done;
  return rotate_log_file(c.status.config.log_path, api::format_time(env_->now()), keep,
                         [&] { return conmon_control(where_.container(c.status.id), conmon_reopen_log); });
}

std::vector<container_usage> machine::stats(const std::vector<sandbox_record>& sandboxes,
                                            const std::vector<container_record>& containers, detail wanted) {
  return usage_of(cgroups_, *env_, sandboxes, containers, wanted);
}

} // namespace troupe::actors::runtime
