#include "actors/runtime/embedded/exec.hpp"
#include "actors/runtime/embedded/conmon.hpp"
#include "actors/runtime/embedded/container_manager.hpp"
#include "actors/runtime/embedded/stream_pump.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/sessions.hpp"
#include "net/process/process.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/runtime/crun.hpp"
#include "policies/runtime/pull_error.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <atomic>
#include <boost/asio/buffer.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <optional>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace asio = boost::asio;
using net::process::fd;

namespace {

/// The runtime shares its standard error with the command, so without this file its warnings would reach the user.
std::string exec_log_of(const std::string& process) { return process + ".log"; }

void remove_exec_files(const std::string& process) {
  ::unlink(process.c_str());
  ::unlink(exec_log_of(process).c_str());
}

std::string exec_start_error(std::string_view log, std::string_view output) {
  return "OCI runtime exec failed: " + policies::oci::runtime_error_message(log, output);
}

bool make_pipe(fd& read_end, fd& write_end) {
  int p[2];
  if (::pipe2(p, O_CLOEXEC) != 0) return false;
  read_end.reset(p[0]);
  write_end.reset(p[1]);
  return true;
}

error_or<net::process::child> start_exec_runtime(net::process::launch launch) {
  launch.mask = container_mask;
  // crun makes the command's user the owner of its streams, so an unused input must not be the host's /dev/null.
  fd empty_input;
  if (launch.terminal.empty() && std::ranges::none_of(launch.files, [](auto& file) { return file.target == 0; })) {
    if (fd unused; !make_pipe(empty_input, unused)) return files::errno_failure("pipe");
    launch.files.push_back({empty_input.number(), 0});
  }
  return net::process::start(launch);
}

/// One command that is collected to its end.
class exec_call : public std::enable_shared_from_this<exec_call> {
public:
  /// `in_container` tells whether a PID belongs to the container.
  exec_call(asio::io_context& io, std::string process, std::function<bool(int)> in_container,
            std::function<void(exec_result)> done)
      : out_(io), err_(io), handle_(io), timer_(io), process_(std::move(process)),
        in_container_(std::move(in_container)), done_(std::move(done)) {}

  void start(const text::command_line& argv, std::uint32_t limit_ms, const std::stop_token& stop) {
    int o[2] = {-1, -1}, e[2] = {-1, -1};
    if (::pipe2(o, O_CLOEXEC) != 0 || ::pipe2(e, O_CLOEXEC) != 0) return fail("pipe: too many open files");
    fd out_write(o[1]), err_write(e[1]);
    out_.assign(o[0]);
    err_.assign(e[0]);
    auto started = start_exec_runtime({.argv = argv, .files = {{o[1], 1}, {e[1], 2}}});
    if (!started) return fail(started.error().message());
    child_ = std::move(*started);
    handle_.assign(child_.handle.release());
    open_ = 2;
    read(out_, result_.out, 0);
    read(err_, result_.err, 1);
    handle_.async_wait(asio::posix::stream_descriptor::wait_read, [me = shared_from_this()](auto ec) {
      if (!ec) me->ended();
    });
    if (limit_ms != 0) expire_after(std::chrono::milliseconds(limit_ms));
    on_stop_.emplace(stop, [weak = weak_from_this(), executor = timer_.get_executor()] {
      asio::post(executor, [weak] {
        if (const auto me = weak.lock(); me && !me->finished_) me->expire_after({});
      });
    });
  }

private:
  void expire_after(std::chrono::milliseconds delay) {
    timer_.expires_after(delay);
    timer_.async_wait([me = shared_from_this()](auto ec) {
      if (!ec && !me->finished_) me->expired();
    });
  }

  void read(asio::posix::stream_descriptor& from, std::string& to, std::size_t slot) {
    from.async_read_some(asio::buffer(buffers_[slot]),
                         [me = shared_from_this(), &from, &to, slot](auto ec, std::size_t n) {
                           if (ec) {
                             --me->open_;
                             return me->finish();
                           }
                           me->heard_ = true;
                           auto room = exec_output_limit - to.size();
                           to.append(me->buffers_[slot].data(), std::min(n, room));
                           me->read(from, to, slot);
                         });
  }

  void ended() {
    result_.exit_code = net::process::reap(child_);
    child_.pid = -1;
    finished_ = true;
    finish();
    if (!done_) return;
    drain_output(timer_, std::bind_front(&exec_call::has_more_output, this), [me = shared_from_this()] {
      me->open_ = 0;
      me->finish();
    });
  }

  bool has_more_output() {
    constexpr int waits_max = 10;
    if (!done_ || ++waits_ >= waits_max) return false;
    return std::exchange(heard_, false) || files::has_bytes(out_.native_handle()) ||
           files::has_bytes(err_.native_handle());
  }

  [[nodiscard]] std::vector<int> members_of_group(int leader) const {
    std::vector<int> members;
    for (const auto& name : files::names("/proc"))
      if (const int pid = text::leading_number<int>(name); pid > 0 && ::getpgid(pid) == leader && in_container_(pid))
        members.push_back(pid);
    return members;
  }

  void expired() {
    result_.timed_out = true;
    auto text = files::read(process_ + ".pid", 32).value_or("");
    auto pid = text::leading_number<int>(text);
    // The runtime writes the PID after it has started the command, which would survive the runtime's death.
    if (pid == 0 && --pid_polls_left_ > 0) return expire_after(std::chrono::milliseconds(10));
    if (auto command = net::owned::process::verified(pid, [&] { return in_container_(pid); })) {
      const int found = ::getpgid(pid); // Under crun 1.8, the command does not lead its process group.
      const int group = found > 0 && found != ::getpgrp() ? found : pid;
      command->signal(SIGKILL);
      // The children of a hook would otherwise continue, and interfere with the next hook.
      net::owned::process::for_each([&] { return members_of_group(group); }, [](auto& each) { each.signal(SIGKILL); });
    }
    net::owned::signal_child(child_, SIGKILL);
  }

  void finish() {
    if (!finished_ || open_ > 0 || !done_) return;
    timer_.cancel();
    boost::system::error_code ignored;
    out_.close(ignored), err_.close(ignored), handle_.close(ignored);
    if (result_.exit_code > 0 && !result_.timed_out && !files::exists(process_ + ".pid"))
      result_.err = exec_start_error(files::read(exec_log_of(process_)).value_or(""), result_.err);
    remove_exec_files(process_);
    ::unlink((process_ + ".pid").c_str());
    auto done = std::move(done_);
    done_ = nullptr;
    done(std::move(result_));
  }

  void fail(std::string why) {
    result_.exit_code = -1;
    result_.err = std::move(why);
    finished_ = true;
    finish();
  }

  asio::posix::stream_descriptor out_, err_, handle_;
  asio::steady_timer timer_;
  std::string process_;
  std::function<bool(int)> in_container_;
  std::function<void(exec_result)> done_;
  net::process::child child_;
  exec_result result_;
  std::array<std::array<char, 16 * 1024>, 2> buffers_;
  std::optional<std::stop_callback<std::function<void()>>> on_stop_;
  int open_ = 0;
  int pid_polls_left_ = 1000;
  int waits_ = 0;      ///< for what a child of the command may still write
  bool heard_ = false; ///< something came since the last look
  bool finished_ = false;
};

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

std::shared_ptr<pump> open_exec(const layout& where, io_thread& io, const session_request& r, weak_handle<> s) {
  auto& what = r.what;
  auto process = process_file(where, r.container, what.command, what.tty);
  if (!process) return fail(s, exec_failure, process.error().message());
  net::process::launch launch{.argv = exec_arguments(where, r.container, *process, what.tty)};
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
  auto started = start_exec_runtime(std::move(launch));
  if (!started) return fail(s, exec_failure, started.error().message());
  ends.child = std::move(*started);
  ends.started_file = *process + ".pid";
  const auto log = std::make_shared<std::string>();
  ends.on_child_exit = [log, process = *process](int code) {
    if (code != 0) *log = files::read(exec_log_of(process)).value_or("");
    remove_exec_files(process);
  };
  ends.status = [log, command = what.command](int code, const std::string& not_started) {
    if (not_started.empty()) return exit_status(command, code);
    const auto reason = exec_start_error(*log, not_started);
    return failure_status(fmt::format("{}: failed to start exec: {}", exec_failure, reason));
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

error_or<std::string> process_file(const layout& where, const std::string& container,
                                   const std::vector<std::string>& command, bool tty) {
  static std::atomic<unsigned> counter{0};
  auto directory = where.container(container);
  const auto spec = api::parse_stored(files::read(directory + "/config.json").value_or(""));
  if (!spec.is_object()) return tl::unexpected("container not found (" + container + ")");
  auto path = fmt::format("{}/exec-{}-{}", directory, ::getpid(), ++counter);
  auto process = policies::oci::exec_process(spec.as_object(), command, tty);
  if (auto done = files::write(path, text::valid_utf8(api::json::serialize(process))); !done)
    return tl::unexpected(done.error());
  return path;
}

text::command_line exec_arguments(const layout& where, const std::string& container, const std::string& process,
                                  bool tty) {
  auto program = program_of(where, container);
  text::command_line out{program};
  // crun ignores the OOM score in the process description, so the command would inherit the node's protection.
  if (policies::oci::is_crun(program)) {
    const auto score = api::int_at(api::parse_stored(files::read(process).value_or("")), {"oomScoreAdj"});
    out = {"sh", "-c", R"(echo "$0" >/proc/self/oom_score_adj && exec "$@")",
           text::command_line::value(std::to_string(score)), net::process::find_program(program)};
  }
  out.add({"--root", where.state_of(program)});
  out.add({text::command_line::option("--log=", exec_log_of(process))});
  if (policies::oci::uses_json_log(program)) out.add({"--log-format=json"});
  out.add({"exec", "--process", process, "--pid-file", process + ".pid"});
  if (tty) out.add({"--tty"});
  return out.add({container});
}

void run_command(const layout& where, io_thread& io, const std::string& container,
                 const std::vector<std::string>& command, std::uint32_t limit_ms, const std::stop_token& stop,
                 std::function<bool(int)> in_container, std::function<void(exec_result)> done) {
  const auto process = process_file(where, container, command, false);
  if (!process) return done({.exit_code = -1, .err = process.error().message()});
  std::make_shared<exec_call>(io.context(), *process, std::move(in_container), std::move(done))
      ->start(exec_arguments(where, container, *process, false), limit_ms, stop);
}

std::shared_ptr<pump> open_command(const layout& where, io_thread& io, const session_request& r,
                                   weak_handle<> session) {
  auto open = r.what.what == streams::kind::exec ? open_exec : open_attach;
  return open(where, io, r, std::move(session));
}

} // namespace troupe::actors::runtime
