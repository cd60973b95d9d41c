#include "actors/runtime/embedded/conmon.hpp"
#include "actors/runtime/embedded/exec.hpp"
#include "actors/runtime/embedded/stream_pump.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/sessions.hpp"
#include "policies/runtime/pull_error.hpp"
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

// Commands in containers of the embedded runtime: by runc, and by the socket of conmon.
namespace troupe::actors::runtime {

using net::process::fd;

namespace {

std::shared_ptr<pump> fail(weak_handle<> s, std::string_view what, std::string_view why) {
  return failed_session(std::move(s), failure_status(fmt::format("{}: {}", what, why)));
}

constexpr std::string_view exec_failure = "error executing command in container: failed to exec in container";

/// A pseudo terminal; the path of its other side in `name`.
fd open_terminal(std::string& name) {
  fd master(::posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC));
  char path[128];
  if (!master || ::grantpt(master.number()) != 0 || ::unlockpt(master.number()) != 0 ||
      ::ptsname_r(master.number(), path, sizeof path) != 0)
    return {};
  name = path;
  return master;
}

bool make_pipe(fd& read_end, fd& write_end) {
  int p[2];
  if (::pipe2(p, O_CLOEXEC) != 0) return false;
  read_end.reset(p[0]);
  write_end.reset(p[1]);
  return true;
}

std::shared_ptr<pump> open_exec(const layout& where, io_thread& io, const session_request& r, weak_handle<> s) {
  auto& what = r.what;
  auto process = process_file(where, r.container, what.command, what.tty);
  if (!process) return fail(s, exec_failure, process.error());
  net::process::launch launch{.argv = exec_arguments(where, r.container, *process, what.tty), .mask = container_mask};
  stream_ends ends;
  fd in, out, err; // The child's sides; closed here when it has them.
  if (what.tty) {
    ends.out = open_terminal(launch.terminal);
    if (!ends.out) return fail(s, exec_failure, std::strerror(errno));
    ends.in = copy_of(ends.out);
    ends.terminal = true;
  } else {
    bool made = (!what.in || make_pipe(in, ends.in)) && make_pipe(ends.out, out) && make_pipe(ends.err, err);
    if (!made) return fail(s, exec_failure, std::strerror(errno));
    if (what.in) launch.files.push_back({in.number(), 0});
    launch.files.push_back({out.number(), 1});
    launch.files.push_back({err.number(), 2});
  }
  auto started = net::process::start(launch);
  if (!started) return fail(s, exec_failure, started.error());
  ends.child = std::move(*started);
  ends.started_file = *process + ".pid";
  ends.remove_after = *process;
  ends.status = [command = what.command](int code, const std::string& not_started) {
    if (not_started.empty()) return exit_status(command, code);
    return failure_status(fmt::format("{}: failed to start exec: OCI runtime exec failed: {}", exec_failure,
                                      policies::oci::program_message(not_started)));
  };
  return std::make_shared<stream_pump>(io.context(), std::move(s), std::move(ends));
}

std::shared_ptr<pump> open_attach(const layout& where, io_thread& io, const session_request& r, weak_handle<> s) {
  constexpr std::string_view failure = "error attaching to container: failed to attach container";
  auto bundle = where.container(r.container);
  fd directory(::open(bundle.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  fd socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  // The full path may be longer than the address can hold.
  auto path = fmt::format("/proc/self/fd/{}/attach", directory.number());
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  if (!directory || !socket || ::connect(socket.number(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0)
    return fail(s, failure, std::strerror(errno));
  stream_ends ends;
  if (r.what.in) ends.in = copy_of(socket);
  ends.out = std::move(socket);
  ends.packets = ends.socket = true;
  // If the container's stdin stays open, its output may never end, so the client is detached as in containerd.
  if (container_record container; r.what.in && read_state(bundle, container))
    ends.detach_on_eof = !container.status.config.in_once || container.status.config.tty;
  ends.status = [](int, const std::string&) { return success_status(); };
  ends.resize = [bundle](int width, int height) { (void)conmon_control(bundle, conmon_resize(width, height)); };
  return std::make_shared<stream_pump>(io.context(), std::move(s), std::move(ends));
}

} // namespace

std::shared_ptr<pump> open_command(const layout& where, io_thread& io, const session_request& r,
                                   weak_handle<> session) {
  auto open = r.what.what == streams::kind::exec ? open_exec : open_attach;
  return open(where, io, r, std::move(session));
}

} // namespace troupe::actors::runtime
