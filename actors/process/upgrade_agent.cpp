#include "actors/process/upgrade_agent.hpp"
#include "actors/cluster/lifecycle/node_host.hpp"
#include "actors/process/installation.hpp"
#include "actors/process/local_host.hpp"
#include "actors/process/restart.hpp"
#include "net/owned/process.hpp"
#include "net/process/poll.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <fcntl.h>
#include <fmt/format.h>
#include <mutex>
#include <poll.h>
#include <spdlog/spdlog.h>
#include <string>

namespace troupe::actors::cluster {

namespace {

namespace json = api::json;

/// Is set in the environment of a node that runs on trial.
constexpr const char* on_trial_variable = "TROUPE_UPGRADE_ON_TRIAL";

bool becomes_readable(const net::process::fd& file, std::chrono::milliseconds timeout) {
  pollfd wanted{file.number(), POLLIN, 0};
  return net::process::poll_for(wanted, timeout) > 0;
}

/// The node blocked these signals before it restarted, so they stay pending.
bool stop_signal_pending() {
  sigset_t pending;
  return ::sigpending(&pending) == 0 && (sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1);
}

net::process::child start_candidate(const std::string& binary, const net::process::fd& report) {
  net::process::launch node{.argv = net::process::command_line::trusted(own_restart_arguments()),
                            .files = {{1, 1}, {2, 2}, {report.number(), 3}}};
  node.argv.set_program(binary);
  node.argv.add({"--ready-fd", "3"});
  node.env.push_back(fmt::format("{}=1", on_trial_variable));
  for (char** variable = environ; *variable != nullptr; ++variable)
    if (!std::string_view(*variable).starts_with("NOTIFY_SOCKET=")) node.env.emplace_back(*variable);
  return unwrap(net::process::start(node));
}

/// Returns the first line after the progress notes, as `starter` writes them. It is empty if the node exited silently.
std::string await_report(const net::process::fd& pipe, std::chrono::seconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  std::string received;
  for (std::array<char, 1024> buffer{}; !stop_signal_pending();) {
    if (std::chrono::steady_clock::now() > deadline) return fmt::format("it was not ready after {} s", timeout.count());
    if (!becomes_readable(pipe, std::chrono::milliseconds(200))) continue;
    const auto count = ::read(pipe.number(), buffer.data(), buffer.size());
    if (count <= 0) break;
    received.append(buffer.data(), static_cast<std::size_t>(count));
  }
  for (const auto line : text::split(received, '\n'))
    if (!line.starts_with("note ") && line != "later") return std::string(line);
  return {};
}

int stop_candidate(const net::process::child& node) {
  net::owned::signal_child(node, SIGTERM);
  if (!becomes_readable(node.handle, std::chrono::seconds(60))) net::owned::signal_child(node, SIGKILL);
  return net::process::reap(node);
}

/// Runs the node with another binary as a child process until it is ready, and stops it again. Throws a `command_error`
/// if that fails. Returns false if an administrator stopped the node meanwhile, so that it must stay stopped.
bool run_trial(const std::string& binary, std::chrono::seconds timeout) {
  spdlog::info("upgrade: trying binary={}", binary);
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) throw command_error("cannot create a pipe");
  const net::process::fd reader(ends[0]);
  const auto node = start_candidate(binary, net::process::fd(ends[1]));
  const auto report = await_report(reader, timeout);
  const int status = stop_candidate(node);
  if (stop_signal_pending() || report == stopped_early) return false;
  if (report == "ok" && status == 0) return true;
  throw command_error(report.empty() || report == "ok" ? fmt::format("it exited with status {}", status) : report);
}

// These pass state from one process image to the next. A crash or a reboot loses it, and the installed version starts.
constexpr const char* trial_variable = "TROUPE_UPGRADE_TRIAL";     // "next:SECONDS" or "previous:SECONDS"
constexpr const char* failure_variable = "TROUPE_UPGRADE_FAILURE"; // Why the trial failed

struct agent_state {
  std::error_code ignored;
  const installation files{std::filesystem::read_symlink("/proc/self/exe", ignored)};
  const std::string run_id = std::to_string(local_host().now().time_since_epoch().count());
  std::string failure;
  std::atomic<bool> ready{false}, restarting{false};
  bool on_trial = false;

  std::mutex mutex; ///< Guards the files and the members below.
  std::string trial;
  json::object builds; ///< Cached, because hashing the binaries is too slow for a poll.
};

agent_state& agent() {
  static agent_state state;
  return state;
}

std::string take_variable(const char* name) {
  const char* value = std::getenv(name);
  std::string out = value ? value : "";
  ::unsetenv(name);
  return out;
}

json::object installed_builds(const installation& files) {
  auto running = own_build();
  running.sha256 = files.is_tarball() ? files.checksum(slot::current) : file_checksum("/proc/self/exe");
  json::object out{{"running", encode_build(running)}, {"tarball", files.is_tarball()}};
  try {
    if (files.check_replaceable() && std::filesystem::exists(files.binary(slot::previous)))
      out["previous"] = encode_build(files.probe(slot::previous));
  } catch (const command_error& error) {
    spdlog::warn("upgrade: previous_version_unusable error=\"{}\"", error.what());
  }
  return out;
}

json::object agent_status(agent_state& a) {
  if (a.builds.empty()) a.builds = installed_builds(a.files);
  auto out = a.builds;
  const auto replaceable = a.files.check_replaceable();
  out.insert({{"ready", a.ready.load()},
              {"restarting", a.restarting || a.on_trial},
              {"obstacle", replaceable ? std::string() : replaceable.error().message()},
              {"restartsOnSignal", true},
              {"runID", a.run_id},
              {"failure", a.failure}});
  return out;
}

/// A failure is only logged, so that it hides neither the result of the upgrade nor an earlier error.
void discard_next(const installation& files) try { files.discard(); } catch (const std::exception& error) {
  spdlog::warn("upgrade: cleanup_failed error=\"{}\"", error.what());
}

/// Like `run_trial`, but removes a new version that fails.
bool try_version(const installation& files, slot candidate, std::chrono::seconds timeout) try {
  return run_trial(files.binary(candidate), timeout);
} catch (const std::exception&) {
  if (candidate == slot::next) discard_next(files);
  throw;
}

json::object change_installation(agent_state& a, std::string_view action, const json::object& request) {
  const auto number = [&](std::string_view key) {
    const auto value = text::parse_integer<std::uint32_t>(api::string_at(request, {key}));
    if (!value) throw command_error(fmt::format("\"{}\" must be a number", key));
    return *value;
  };
  unwrap(a.files.check_replaceable());
  if (a.restarting) throw command_error("it is already restarting");
  if (action == "upload") {
    const auto bytes = text::decode_base64(api::string_at(request, {"data"}));
    a.files.receive(number("offset"), number("size"), bytes.value_or(""));
    return {};
  }
  if (action == "discard") {
    a.files.discard();
    return {};
  }
  const std::string sha256(api::string_at(request, {"sha256"}));
  if (sha256.empty()) throw command_error("\"sha256\" is required");
  if (action == "stage") {
    a.files.stage(sha256);
    return {{"staged", encode_build(a.files.probe(slot::next))}};
  }
  const bool back = action == "rollback";
  if (!back && action != "apply") throw command_error(fmt::format("unknown action \"{}\"", action));
  if (a.files.checksum(back ? slot::previous : slot::next) != sha256)
    throw command_error("that version is no longer on the host; run the command again");
  a.trial = fmt::format("{}:{}", back ? "previous" : "next", number("timeout"));
  a.restarting = true;
  return {{"done", fmt::format("restarting to {} to the build {}", back ? "roll back" : "upgrade", sha256)}};
}

} // namespace

void start_upgrade_agent(const restarter& process, int ready_fd) {
  auto& a = agent();
  a.failure = take_variable(failure_variable);
  a.on_trial = !take_variable(on_trial_variable).empty();
  const auto trial = take_variable(trial_variable);
  const auto parts = text::split(trial, ':');
  if (parts.size() != 2) return;
  const auto candidate = parts[0] == "next" ? slot::next : slot::previous;
  const std::chrono::seconds timeout(text::parse_integer<std::uint32_t>(parts[1]).value_or(0));
  try {
    if (!try_version(a.files, candidate, timeout)) {
      spdlog::default_logger()->flush();
      std::_Exit(0);
    }
    a.files.activate(candidate);
    discard_next(a.files); // A rollback moves the abandoned version there.
    spdlog::info("upgrade: installed");
    std::_Exit(process.restart(ready_fd, a.files.binary(slot::current).c_str()));
  } catch (const std::exception& error) {
    spdlog::error("upgrade: failed error=\"{}\"", error.what());
    ::setenv(failure_variable, error.what(), 1);
  }
  std::_Exit(process.restart(ready_fd));
}

void note_node_ready() { agent().ready = true; }

api::json::object handle_upgrade_request(const api::json::object& request) try {
  auto& a = agent();
  const std::scoped_lock lock(a.mutex);
  const auto action = api::string_at(request, {"action"});
  return action == "status" ? agent_status(a) : change_installation(a, action, request);
} catch (const std::exception& error) {
  return {{"error", error.what()}};
}

bool upgrade_requested() { return agent().restarting; }

void prepare_upgrade_restart() {
  if (upgrade_requested()) ::setenv(trial_variable, agent().trial.c_str(), 1);
}

} // namespace troupe::actors::cluster
