#include "actors/kubelet/marker_process.hpp"
#include "actors/kubelet/standard_directory.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/memory_program.hpp"
#include "net/owned/directory.hpp"
#include "net/process/process.hpp"
#include <fcntl.h>
#include <unistd.h>

namespace troupe::actors::kubelet {

namespace {

/// The compiled marker_process.c.
constexpr unsigned char marker_program[] = {
#include TROUPE_MARKER_PROGRAM
};

} // namespace

error_or<net::process::fd> start_marker_process(const std::string& run_dir) {
  static const runtime::memory_program binary("kubelet",
                                              {reinterpret_cast<const char*>(marker_program), sizeof marker_program});
  const auto program = run_dir + "/kubelet";
  const auto linked = net::owned::make_directories(run_dir, 0700).and_then([&] { return binary.link_from(program); });
  if (!linked) return tl::unexpected(linked.error());
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return runtime::files::errno_failure("create a pipe");
  const net::process::fd input(ends[0]);
  net::process::fd keep_alive(ends[1]);
  const auto started = net::process::start({.argv = {program, "--root-dir", standard_directory_path},
                                            .files = {{input.number(), STDIN_FILENO}},
                                            .new_session = true,
                                            .directory = "/"});
  if (!started) return tl::unexpected(started.error());
  if (net::process::reap(*started) != 0) return failure(program + " cannot fork");
  return keep_alive;
}

} // namespace troupe::actors::kubelet
