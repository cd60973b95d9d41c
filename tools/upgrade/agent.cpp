#include "tools/upgrade/agent.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include "tools/options/command_error.hpp"
#include "tools/troupe/restart.hpp"
#include "tools/upgrade/installation.hpp"
#include "tools/upgrade/trial.hpp"
#include <atomic>
#include <fmt/format.h>
#include <mutex>
#include <spdlog/spdlog.h>

namespace troupe::tools::upgrade {

namespace {

namespace json = api::json;

// These pass state from one process image to the next. A crash or a reboot loses it, and the installed version starts.
constexpr const char* trial_variable = "TROUPE_UPGRADE_TRIAL";     // "next:SECONDS" or "previous:SECONDS"
constexpr const char* failure_variable = "TROUPE_UPGRADE_FAILURE"; // Why the trial failed

struct agent_state {
  std::error_code ignored;
  const installation files{std::filesystem::read_symlink("/proc/self/exe", ignored)};
  const std::string run_id = std::to_string(std::chrono::system_clock::now().time_since_epoch().count());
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
    if (files.obstacle().empty() && std::filesystem::exists(files.binary(slot::previous)))
      out["previous"] = encode_build(files.probe(slot::previous));
  } catch (const command_error& error) {
    spdlog::warn("upgrade: previous_version_unusable error=\"{}\"", error.what());
  }
  return out;
}

json::object agent_status(agent_state& a) {
  if (a.builds.empty()) a.builds = installed_builds(a.files);
  auto out = a.builds;
  out.insert({{"ready", a.ready.load()},
              {"restarting", a.restarting || a.on_trial},
              {"obstacle", a.files.obstacle()},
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
  if (const auto why = a.files.obstacle(); !why.empty()) throw command_error(why);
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

void start_agent(const restarter& process, int ready_fd) {
  auto& a = agent();
  a.failure = take_variable(failure_variable);
  a.on_trial = !take_variable(on_trial_variable).empty();
  const auto trial = take_variable(trial_variable);
  const auto parts = text::split(trial, ':');
  if (parts.size() != 2) return;
  const auto candidate = parts[0] == "next" ? slot::next : slot::previous;
  const std::chrono::seconds timeout(text::parse_integer<std::uint32_t>(parts[1]).value_or(0));
  try {
    if (!try_version(a.files, candidate, timeout)) std::_Exit(0);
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

api::json::object handle_request(const api::json::object& request) try {
  auto& a = agent();
  const std::scoped_lock lock(a.mutex);
  const auto action = api::string_at(request, {"action"});
  return action == "status" ? agent_status(a) : change_installation(a, action, request);
} catch (const std::exception& error) {
  return {{"error", error.what()}};
}

bool restart_requested() { return agent().restarting; }

void prepare_restart() {
  if (restart_requested()) ::setenv(trial_variable, agent().trial.c_str(), 1);
}

} // namespace troupe::tools::upgrade
