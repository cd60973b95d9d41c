#include "actors/runtime/embedded/container_log_writer.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/memory_program.hpp"
#include "net/owned/process.hpp"
#include "net/process/process.hpp"
#include "policies/text/strings.hpp"
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

namespace troupe::actors::runtime {

namespace {

using net::process::fd;

/// The compiled container_log_writer.c.
constexpr unsigned char log_writer_program[] = {
#include TROUPE_LOG_WRITER_PROGRAM
};

error_or<> create_log_pipe(const std::string& path) {
  if (::mkfifo(path.c_str(), 0600) != 0 && errno != EEXIST) return files::errno_failure("create " + path);
  // To reopen its log, conmon opens PATH.tmp and renames it to PATH. With a hard link, the FIFO stays.
  if (::link(path.c_str(), (path + ".tmp").c_str()) != 0 && errno != EEXIST)
    return files::errno_failure("link " + path);
  return {};
}

} // namespace

error_or<fd> container_log_writer::start(const std::string& log_path, const policies::oci::log_limits& limits) const {
  static const memory_program binary("log-writer",
                                     {reinterpret_cast<const char*>(log_writer_program), sizeof log_writer_program});
  const auto program = bundle_ + "/log-writer", pipe = pipe_path();
  if (auto done = binary.link_from(program).and_then([&] { return create_log_pipe(pipe); }); !done)
    return tl::unexpected(done.error());
  fd keep_alive(::open(pipe.c_str(), O_RDWR | O_CLOEXEC));
  if (!keep_alive) return files::errno_failure("open " + pipe);
  const fd input(::open(pipe.c_str(), O_RDONLY | O_CLOEXEC));
  if (!input || ::flock(input.number(), LOCK_EX | LOCK_NB) != 0) return files::errno_failure("lock " + pipe);
  const fd pid_file(::open(pid_path().c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!pid_file) return files::errno_failure("create " + pid_path());
  const auto started =
      net::process::start({.argv = {program, log_path, std::to_string(limits.file_bytes), std::to_string(limits.files)},
                           .files = {{input.number(), STDIN_FILENO}, {pid_file.number(), STDOUT_FILENO}},
                           .new_session = true,
                           .directory = "/"});
  if (!started) return tl::unexpected(started.error());
  // The process forks once it has opened the log, and prints the PID of the child.
  if (net::process::reap(*started) != 0) return failure("the log writer cannot open " + log_path + ", or cannot fork");
  return keep_alive;
}

std::uint32_t container_log_writer::pid() const {
  return text::leading_number<std::uint32_t>(files::read(pid_path(), 32).value_or(""));
}

bool container_log_writer::is_writing() const {
  const fd pipe(::open(pipe_path().c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  return pipe && ::flock(pipe.number(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

void container_log_writer::await_last_line() const {
  // The writer releases its lock a moment before it exits.
  const auto process = net::owned::process::verified(pid(), [this] { return is_writing(); });
  for (int interval_ms = 1; process && interval_ms < 64; ++interval_ms)
    if (!is_writing() || process->wait(std::chrono::milliseconds(interval_ms))) return;
}

} // namespace troupe::actors::runtime
