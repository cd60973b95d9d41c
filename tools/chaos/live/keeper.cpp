#include "tools/chaos/live/keeper.hpp"
#include "actors/runtime/embedded/cgroups.hpp"
#include "net/owned/directory.hpp"
#include "net/owned/mounts.hpp"
#include "net/owned/process.hpp"
#include "net/process/process.hpp"
#include "policies/api/json.hpp"
#include "storage/files/replace.hpp"
#include "tools/options/output.hpp"
#include "tools/options/text_file.hpp"
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <fstream>
#include <sstream>
#include <thread>
#include <unistd.h>

namespace troupe::tools::chaos::live {

namespace files = std::filesystem;

namespace {

constexpr int kill_tries = 100;
constexpr auto look_again = std::chrono::milliseconds(50);

net::process::outcome call(const std::vector<std::string>& argv) {
  return net::process::run({.argv = net::process::command_line::trusted(argv)});
}

/// Ends what has the namespace's network; false if something does not go.
bool end_processes(const std::string& name, std::size_t& ended) {
  auto list = [&] {
    std::vector<int> out;
    std::istringstream pids(call({"ip", "netns", "pids", name}).out);
    for (int pid = 0; pids >> pid;)
      if (pid != ::getpid()) out.push_back(pid);
    return out;
  };
  ended += list().size();
  return net::owned::kill_all(list, std::chrono::seconds(20));
}

} // namespace

std::vector<std::string> remove_cgroups(const std::string& folder) {
  std::vector<std::string> errors;
  std::error_code error;
  actors::runtime::cgroups groups;
  for (auto& host : files::directory_iterator(folder, error)) {
    auto instance = instance_in(host.path().string() + "/data");
    if (instance.empty()) continue;
    const auto root = actors::runtime::owned_cgroup::root_of(instance);
    auto stay = groups.remove(root);
    for (int n = 0; n < kill_tries && !stay.empty(); ++n) {
      std::this_thread::sleep_for(look_again);
      stay = groups.remove(root);
    }
    for (auto& group : stay) errors.push_back(fmt::format("the cgroup {} could not be removed", group));
  }
  return errors;
}

std::string instance_in(const std::string& data_dir) {
  return std::string(api::string_at(api::parse_or_null(read_or_empty(data_dir + "/cluster.json")), {"instance"}));
}

std::string state_file(const std::string& id) { return fmt::format("{}/{}.json", state_folder, id); }

error_or<> write_state(const run_state& s) {
  return storage::files::with_message(storage::files::replace(
      state_file(s.id), text_of(s), storage::files::durability::process_crash, {.mode = 0644, .parent_mode = 0755}));
}

process_mark own_mark() { return {::getpid(), start_in_stat(read_or_empty("/proc/self/stat"))}; }

bool runs(const process_mark& p) {
  auto started = start_in_stat(read_or_empty(fmt::format("/proc/{}/stat", p.pid)));
  return p.pid > 0 && started != 0 && started == p.started;
}

error_or<std::vector<std::string>> clear(const run_state& s) {
  std::vector<std::string> cleaned, wrong;
  std::size_t ended = 0;
  for (auto& name : s.namespaces)
    if (files::exists("/run/netns/" + name) && !end_processes(name, ended))
      wrong.push_back(fmt::format("processes in {} did not exit", name));
  if (ended > 0) cleaned.push_back(fmt::format("{} processes", ended));
  std::ranges::move(remove_cgroups(s.folder), std::back_inserter(wrong));
  for (auto& mount : s.mounts) {
    std::error_code missing;
    const auto real = files::canonical(mount, missing);
    if (missing || net::owned::mount_points(real).empty()) continue;
    if (net::owned::directory(s.folder).unmount(mount.substr(s.folder.size() + 1)))
      cleaned.push_back("the mount " + mount);
  }
  for (auto& name : s.namespaces) {
    if (!files::exists("/run/netns/" + name)) continue;
    if (auto gone = call({"ip", "netns", "del", name}); gone.ok()) cleaned.push_back("the namespace " + name);
    else wrong.push_back(gone.err);
  }
  std::error_code error;
  if (files::exists(s.folder, error)) {
    if (auto removed = net::owned::directory(s.folder).remove_self(); !removed)
      wrong.push_back(removed.error().message());
    else cleaned.push_back("the directory " + s.folder);
  }
  if (!wrong.empty()) return failure(fmt::format("{}", fmt::join(wrong, "; ")));
  files::remove(state_file(s.id), error);
  return cleaned;
}

int keep(const std::string& file) {
  // Only the end of its input ends it.
  for (int number : {SIGINT, SIGTERM, SIGHUP, SIGPIPE}) std::signal(number, SIG_IGN);
  char buffer[64];
  for (;;) {
    auto got = ::read(STDIN_FILENO, buffer, sizeof buffer);
    if (got == 0 || (got < 0 && errno != EINTR)) break;
  }
  auto state = read_state(read_or_empty(file));
  return state && clear(*state) ? 0 : 1;
}

int heal(const std::string& format, api::json::object document) {
  const bool as_document = is_document(format);
  std::error_code error;
  api::json::array healed;
  int status = 0;
  for (auto& entry : files::directory_iterator(state_folder, error)) {
    if (entry.path().extension() != ".json") continue;
    auto state = read_state(read_or_empty(entry.path()));
    if (!state) {
      fmt::print(stderr, "Error: {}: {}\n", entry.path().string(), state.error());
      status = 1;
      continue;
    }
    if (runs(state->harness)) {
      if (!as_document)
        fmt::print("run {} is still in progress; its harness is process {}\n", state->id, state->harness.pid);
      continue;
    }
    auto gone = clear(*state);
    if (!gone) {
      fmt::print(stderr, "Error: run {}: {}\n", state->id, gone.error());
      status = 1;
      continue;
    }
    if (!as_document) fmt::print("run {} was cleaned up; removed: {}\n", state->id, fmt::join(*gone, ", "));
    healed.push_back({{"run", state->id}, {"removed", api::json::array(gone->begin(), gone->end())}});
  }
  document["healed"] = healed;
  if (as_document) fmt::print("{}", document_text(document, format));
  else if (healed.empty() && status == 0) fmt::print("nothing to clean up from live runs on this machine\n");
  return status;
}

int hold(std::int64_t pid, std::uint64_t ms) {
  // Whoever ended this one now would leave the other one asleep.
  for (int number : {SIGINT, SIGTERM, SIGHUP, SIGPIPE, SIGQUIT}) std::signal(number, SIG_IGN);
  const auto parent = net::owned::process::verified(pid, [&] { return ::getppid() == pid; });
  if (!parent) {
    fmt::print(stderr, "Error: only a child process can pause its parent\n");
    return 2;
  }
  if (!parent->signal(SIGSTOP)) return 1;
  parent->wait(std::chrono::milliseconds(ms));
  return parent->signal(SIGCONT) || errno == ESRCH ? 0 : 1;
}

} // namespace troupe::tools::chaos::live
