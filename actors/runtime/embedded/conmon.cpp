#include "actors/runtime/embedded/conmon.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/layout.hpp"
#include "net/process/poll.hpp"
#include "net/process/process.hpp"
#include "net/process/programs.hpp"
#include "policies/api/json.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/runtime/crun.hpp"
#include "policies/runtime/pull_error.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace {

constexpr std::chrono::seconds create_limit{60};

/// conmon cuts its log path at the first colon, so it reaches such a directory through a link in the bundle.
error_or<std::string> log_path_for_conmon(const conmon_launch& w) {
  if (w.log_path.find(':') == std::string::npos) return w.log_path;
  const std::filesystem::path log = w.log_path;
  const auto link = w.bundle + "/logs";
  if (::symlink(log.parent_path().c_str(), link.c_str()) != 0 && errno != EEXIST)
    return files::errno_failure("symlink");
  return link + "/" + log.filename().string();
}

/// The runtime inherits the container's streams, so without this file its warnings would be in the container's log.
std::string runtime_log_of(const conmon_launch& w) { return w.bundle + "/runtime.log"; }

text::command_line arguments(const conmon_launch& w, const std::string& log_path) {
  using text::command_line;
  command_line out{"conmon", "--api-version", "1", "-c", w.id, "-u", w.id, "-n", w.name, "-b", w.bundle};
  out.add({"-r", net::process::find_program(w.program), "--runtime-arg=--root",
           command_line::option("--runtime-arg=", w.state)});
  out.add({"-p", w.bundle + "/pid", "-P", w.bundle + "/conmon.pid", "--exit-dir", w.exit_dir, "--full-attach"});
  out.add({"--no-sync-log", "--log-level", "error", "-l", log_path.empty() ? "none" : "k8s-file:" + log_path});
  out.add({command_line::option("--runtime-arg=--log=", runtime_log_of(w))});
  if (policies::oci::uses_json_log(w.program)) out.add({"--runtime-arg=--log-format=json"});
  if (w.tty) out.add({"-t"});
  if (w.in) out.add({"-i"});
  if (w.in && !w.in_once) out.add({"--leave-stdin-open"});
  return out;
}

/// One line of JSON: {"data": <pid>} or {"data": -1, "message": "…"}.
error_or<std::uint32_t> read_answer(int n, const std::string& runtime_log) {
  std::string text;
  auto deadline = std::chrono::steady_clock::now() + create_limit;
  while (text.find('\n') == std::string::npos) {
    auto left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd p{n, POLLIN, 0};
    if (left.count() <= 0 || net::process::poll_for(p, left) == 0) return failure("timed out waiting for the runtime");
    char buffer[4096];
    auto got = ::read(n, buffer, sizeof buffer);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) break;
    text.append(buffer, static_cast<std::size_t>(got));
  }
  const auto doc = api::parse_stored(text.substr(0, text.find('\n'))); // The message can quote any bytes.
  if (!doc.is_object()) return failure("conmon exited without a response");
  auto pid = api::int_at(doc, {"data"}, api::int_at(doc, {"pid"}, -1));
  if (pid > 0) return static_cast<std::uint32_t>(pid);
  return failure("OCI runtime create failed: " +
                        policies::oci::runtime_error_message(files::read(runtime_log).value_or(""),
                                                             api::string_at(doc, {"message"})));
}

} // namespace

error_or<std::uint32_t> start_conmon(const conmon_launch& what) {
  const auto log_path = log_path_for_conmon(what);
  if (!log_path) return tl::unexpected(log_path.error());
  int pipes[2];
  if (::pipe2(pipes, O_CLOEXEC) != 0) return files::errno_failure("pipe");
  net::process::fd in(pipes[0]), out(pipes[1]);
  constexpr int sync_target = 3;
  // Without G_SLICE, GLib before 2.76 reserves memory for each size of block.
  auto started = net::process::start({.argv = arguments(what, *log_path),
                                      .env = {"PATH=" + net::process::search_path(), "G_SLICE=always-malloc",
                                              fmt::format("_OCI_SYNCPIPE={}", sync_target)},
                                      .files = {{out.number(), sync_target}},
                                      // When the kernel kills for lack of memory it leaves a file "oom" where it is.
                                      .directory = what.bundle,
                                      .mask = container_mask});
  out.reset();
  if (!started) return tl::unexpected(started.error());
  // It forks at once: the one started here only writes the pid of the one that stays.
  auto code = net::process::reap(*started);
  if (code != 0) return failure(fmt::format("conmon failed with exit code {}", code));
  return read_answer(in.number(), runtime_log_of(what));
}

error_or<> conmon_control(const std::string& bundle, std::string_view line) {
  net::process::fd pipe(::open((bundle + "/ctl").c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
  if (!pipe) return files::errno_failure("open control pipe");
  if (::write(pipe.number(), line.data(), line.size()) < 0) return files::errno_failure("write control pipe");
  return {};
}

std::string conmon_resize(int width, int height) {
  return fmt::format("1 {} {}\n", std::clamp(height, 0, 1000), std::clamp(width, 0, 1000));
}

std::uint32_t conmon_pid(const std::string& bundle) {
  auto text = files::read(bundle + "/conmon.pid", 32).value_or("");
  auto pid = text::leading_number<std::uint32_t>(text);
  if (pid == 0) return 0;
  // A reused pid has another command line.
  auto line = files::read(fmt::format("/proc/{}/cmdline", pid), 64 * 1024).value_or("");
  return line.find(fmt::format("{0}-b{0}{1}{0}", '\0', bundle)) != std::string::npos ? pid : 0;
}

} // namespace troupe::actors::runtime
