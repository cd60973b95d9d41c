#include "actors/diagnostics/chaos/means.hpp"
#include "actors/diagnostics/chaos/fault_process.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/living.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/cut.hpp"
#include "net/process/process.hpp"
#include <csignal>
#include <ctime>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::actors::chaos {

namespace nftables = net::nftables;
using std::chrono::milliseconds;

namespace {

/// A keeper is done soon after its time.
constexpr milliseconds patience{10'000};

error_or<> hold(const std::vector<std::string>& helper, milliseconds time) {
  auto keeper = text::command_line::trusted(helper);
  keeper.add({"hold", std::to_string(::getpid()), std::to_string(time.count())});
  // The kernel resumes this process if the helper dies after it has stopped it.
  sigevent resume{};
  resume.sigev_notify = SIGEV_SIGNAL;
  resume.sigev_signo = SIGCONT;
  timer_t timer{};
  if (::timer_create(CLOCK_MONOTONIC, &resume, &timer) != 0) return runtime::files::failure("cannot create a timer");
  const itimerspec deadline{{1, 0}, {std::chrono::ceil<std::chrono::seconds>(time).count() + 2, 0}};
  ::timer_settime(timer, 0, &deadline, nullptr);
  auto done = net::process::run({.argv = std::move(keeper), .limit = time + patience});
  ::timer_delete(timer);
  if (!done.ok())
    return failure(fmt::format("the fault injection process exited with code {}: {}", done.code, done.err));
  return {};
}

error_or<> change_rules(const std::string& commands) {
  if (!nftables::permitted()) return failure("the node cannot program nftables because it does not run as root");
  auto done = nftables::client().run(commands);
  if (!done) return failure(done.error());
  return {};
}

error_or<> kill_container(const std::string& instance, random_source& chance) {
  auto all = runtime::living_containers();
  std::erase_if(all, [&](auto& c) { return c.instance != instance; });
  if (all.empty()) return failure("no container is running on the node");
  auto& chosen = all[chance() % all.size()];
  if (!runtime::kill_first_process(chosen)) return failure("the container has already exited");
  return {};
}

} // namespace

environment_ptr with_wrong_clock(environment_ptr real, std::shared_ptr<const seams> where) {
  environment::config c;
  c.seed = real->random()();
  c.threads = real->threads();
  c.clock_problem = [real] { return real->clock_problem(); };
  c.wall_clock = [real, where] {
    return real->now() + milliseconds(where->clock_error_ms.load(std::memory_order_relaxed));
  };
  return std::make_shared<environment>(std::move(c));
}

means real_means(std::string instance, const std::vector<std::string>& command) {
  if (nftables::permitted()) {
    nftables::client kernel;
    auto result = kernel.run("list tables");
    if (result) result = kernel.run(nftables::mend_all(instance, *result));
    if (!result) spdlog::warn("chaos: rules_not_removed why=\"{}\"", result.error());
  }
  means out;
  out.crash = [] { std::raise(SIGKILL); };
  out.hold = [command](milliseconds time) { return hold(command, time); };
  out.disturb_pod = [=](const auto& fault) { return start_fault_process(instance, command, fault); };
  out.undo_abandoned = [=] { return undo_abandoned_faults(instance, command); };
  out.cut = [instance](std::uint64_t number, const std::vector<std::string>& others, bool both, milliseconds time,
                       std::uint32_t percent) {
    return change_rules(
      nftables::cut(instance, number, others, both ? nftables::ways::both : nftables::ways::out, time, percent));
  };
  out.mend = [instance](std::uint64_t number) { return change_rules(nftables::mend(instance, number)); };
  out.kill_container = [instance](random_source& chance) { return kill_container(instance, chance); };
  return out;
}

} // namespace troupe::actors::chaos
