#pragma once
#include "actors/runtime/backend.hpp"
#include "actors/runtime/embedded/io_thread.hpp"
#include "actors/runtime/embedded/pump.hpp"
#include "actors/runtime/interface/layout.hpp"
#include "policies/text/command_line.hpp"
#include "policies/text/error.hpp"

namespace troupe::actors::runtime {

/// Writes the OCI process description of a command, and returns its path.
[[nodiscard]] error_or<std::string> process_file(const layout& where, const std::string& container,
                                                 const std::vector<std::string>& command, bool tty);
/// Returns the command line that runs this process in the container.
[[nodiscard]] text::command_line exec_arguments(const layout& where, const std::string& container,
                                                const std::string& process, bool tty);
/// Opens an exec or attach session. Call it on the I/O thread.
[[nodiscard]] std::shared_ptr<pump> open_command(const layout& where, io_thread& io, const session_request& r,
                                                 weak_handle<> session);
/// Runs a command and collects its output. `in_container` checks a PID before it is killed. Call it on the I/O thread.
void run_command(const layout& where, io_thread& io, const std::string& container,
                 const std::vector<std::string>& command, std::uint32_t limit_ms, const std::stop_token& stop,
                 std::function<bool(int)> in_container, std::function<void(exec_result)> done);

} // namespace troupe::actors::runtime
