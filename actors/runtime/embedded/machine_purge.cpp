#include "actors/runtime/embedded/conmon.hpp"
#include "actors/runtime/embedded/machine.hpp"
#include "actors/runtime/interface/embedded.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include <algorithm>
#include <atomic>
#include <csignal>
#include <chrono>
#include <cstdlib>
#include <future>
#include <map>
#include <spdlog/spdlog.h>

namespace troupe::actors::runtime {

namespace {

/// Returns the errors of `remove` for all items. Threads overlap the waits for the kernel, which dominate: deleting one
/// network interface takes tens of milliseconds.
template <class Item, class Remove>
std::vector<std::string> in_parallel(const std::vector<Item>& items, Remove remove) {
  constexpr std::size_t threads_max = 16;
  std::vector<backend::outcome> outcomes(items.size());
  std::atomic<std::size_t> next = 0;
  std::vector<std::future<void>> threads(std::min(threads_max, items.size()));
  for (auto& thread : threads)
    thread = std::async(std::launch::async, [&] {
      for (auto i = next++; i < items.size(); i = next++)
        outcomes[i] = remove(items[i]);
    });
  for (auto& thread : threads)
    thread.get();
  std::vector<std::string> errors;
  for (const auto& done : outcomes)
    if (!done) errors.push_back(done.error());
  return errors;
}

} // namespace

void machine::end_everything() {
  using clock = std::chrono::steady_clock;
  constexpr std::chrono::seconds kill_limit{2};
  std::multimap<clock::time_point, container_record> ending; // By the end of their grace periods.
  const auto now = clock::now();
  auto found = recover();
  for (auto& c : found.containers) {
    if (c.status.state != container_state::running) continue;
    const auto grace = grace_period(c.status.config);
    (void)signal(c, c.stop_signal);
    ending.emplace(now + grace, std::move(c));
  }
  for (auto& [end, c] : ending) {
    auto left = std::max(end - clock::now(), clock::duration{});
    const auto process = running_process(c.status.pid, c.start_ticks);
    if (!process || process->wait(std::chrono::ceil<std::chrono::milliseconds>(left))) continue;
    (void)signal(c, SIGKILL);
    process->wait(kill_limit);
  }
}

std::vector<std::string> machine::purge_everything(bool images) {
  std::vector<std::string> left;
  auto note = [&](const outcome& done) {
    if (!done) left.push_back(done.error());
  };
  auto found = recover();
  std::vector<net::owned::process> watchers;
  for (auto& c : found.containers) {
    const auto bundle = where_.container(c.status.id);
    const auto pid = conmon_pid(bundle);
    if (auto conmon = net::owned::process::verified(pid, [&] { return conmon_pid(bundle) == pid; }))
      watchers.push_back(std::move(*conmon));
    note(signal(c, SIGKILL));
  }
  for (auto& conmon : watchers)
    if (!conmon.wait(kill_timeout)) kill_and_wait(conmon);
  for (auto& error : in_parallel(found.containers, [this](const auto& c) { return remove_container(c); }))
    left.push_back(error);
  // A plugin such as Calico needs the API, which may have stopped with this node. The pod's interface is deleted with
  // its namespace, and the next start repeats DEL unless the data is purged.
  const auto warn = [](const std::string& error) { spdlog::warn("runtime: pod_ip_not_released error=\"{}\"", error); };
  std::ranges::for_each(external_.detach_orphans(true), warn);
  const auto stop = [&](const auto& s) {
    const auto stopped = stop_sandbox(s);
    if (stopped || !files::exists(where_.attachment(s.status.id))) return stopped;
    warn(stopped.error());
    return outcome();
  };
  for (auto& error : in_parallel(found.sandboxes, stop)) left.push_back(error);
  for (auto& s : found.sandboxes) note(remove_sandbox(s));
  note(published_.withdraw(images));
  for (auto& stay : network_.remove()) left.push_back(stay);
  const auto root = owned_cgroup::root_of(config_.instance);
  cgroups_.kill_processes(root, kill_timeout);
  for (auto& stay : cgroups_.remove(root)) left.push_back("cgroup " + stay);
  for (auto& path : {where_.run, where_.layers()}) {
    const net::owned::directory directory(path);
    note(directory.unmount_content());
    note(directory.remove_self());
  }
  if (images) note(net::owned::directory(where_.images()).remove_self());
  if (images) note(net::owned::directory(where_.attachments()).remove_self());
  return left;
}

void end_containers(const embedded_config& config) {
  machine(config, environment::production(), std::make_shared<io_thread>()).end_everything();
}

std::vector<std::string> purge(const embedded_config& config, bool images) {
  machine m(config, environment::production(), std::make_shared<io_thread>());
  return m.purge_everything(images);
}

} // namespace troupe::actors::runtime
