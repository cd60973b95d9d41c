#pragma once
#include "net/process/fd.hpp"
#include "policies/text/command_line.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// Child processes without a signal handler: each is watched through its pid descriptor, so that libraries and threads
/// never steal each other's children.
namespace troupe::net::process {

using text::command_line;

/// Makes descriptor `target` of the child a copy of our `source`.
struct passed {
  int source, target;
};

struct launch {
  command_line argv;            ///< The program goes through `find_program` if it has no slash
  std::vector<std::string> env; ///< the whole environment, "NAME=value"; empty: PATH only
  std::vector<passed> files;    ///< standard streams that are not named are /dev/null; all other files are closed
  bool new_session = false;
  std::string terminal;  ///< path of a terminal that becomes the standard streams and the controlling one
  std::string directory; ///< where it starts; empty: where we are
  int mask = -1;         ///< its umask; -1: ours
};

/// A started child that the caller must reap.
struct child {
  int pid = -1;
  fd handle; ///< pid descriptor: readable when the child has ended
};

[[nodiscard]] error_or<child> start(const launch& what);

/// Reaps an ended child: exit code, or 128 + signal. Blocks if it runs; -1 if it is not there.
[[nodiscard]] int reap(const child& c);

struct command {
  command_line argv;
  std::vector<std::string> env;
  std::string_view input;
  std::chrono::milliseconds limit{30'000};
  std::size_t output_limit = 4UL * 1024 * 1024; ///< of each stream; what is more is dropped
  bool kills_group = false; ///< The command gets its own session, and a timeout also kills its child processes.
};
struct outcome {
  int code = -1; ///< exit code, 128 + signal, or -1 if it did not start
  bool timed_out = false;
  std::string out, err; ///< `err` has the reason if it did not start
  [[nodiscard]] bool ok() const noexcept { return code == 0; }
};

/// Runs a program to its end, or kills it at the limit. Blocks: only for threads that may.
[[nodiscard]] outcome run(const command& what);

/// "NAME=value" of those of these variables that this process has.
[[nodiscard]] std::vector<std::string> inherited(const std::vector<std::string>& names);
/// Returns all variables of this process, for a program that must behave as it does in the user's shell.
[[nodiscard]] std::vector<std::string> whole_environment();

/// Full path of a program in the usual system directories; empty if it is not installed.
/// An absolute path is only checked.
[[nodiscard]] std::string find_program(std::string_view name);

/// Returns why a command failed, with the end of its output, or an empty string if it succeeded.
[[nodiscard]] std::string error_of(const outcome& result);

} // namespace troupe::net::process
