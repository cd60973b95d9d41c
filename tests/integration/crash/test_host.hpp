#pragma once
#include <cstddef>
#include <functional>
#include <optional>
#include <string>

namespace troupe::crash {

/// Runs a shell script and returns its output. Throws if it fails.
std::string run_script(const std::string& script);

/// Runs `body` in new PID, mount and network namespaces, so that a faulty runtime cannot harm the machine. Its gtest
/// failures are printed, and fail the calling test.
void on_test_host(const std::function<void()>& body);

/// Runs `work` in a child process and sends it SIGKILL just before its step number `fatal_step`, counted from 1. A step
/// is a system call that changes files, mounts or processes, or that waits for a program. The programs that the child
/// has started continue, as they do when a node is killed. Returns the number of steps if the work finished first.
std::optional<std::size_t> kill_at_step(std::size_t fatal_step, const std::function<void()>& work);

} // namespace troupe::crash
