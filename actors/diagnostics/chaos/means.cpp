#include "actors/diagnostics/chaos/means.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/living.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/cut.hpp"
#include "net/nftables/listing.hpp"
#include "net/process/companion.hpp"
#include "net/process/process.hpp"
#include "policies/text/strings.hpp"
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <fcntl.h>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/file.h>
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
  if (::timer_create(CLOCK_MONOTONIC, &resume, &timer) != 0)
    return runtime::files::errno_failure("cannot create a timer");
  const itimerspec deadline{{1, 0}, {std::chrono::ceil<std::chrono::seconds>(time).count() + 2, 0}};
  ::timer_settime(timer, 0, &deadline, nullptr);
  auto done = net::process::run({.argv = std::move(keeper), .limit = time + patience});
  ::timer_delete(timer);
  if (!done.ok())
    return failure(fmt::format("the fault injection process exited with code {}: {}", done.code, done.err));
  return {};
}

error_or<> change_rules(const nftables::transaction& commands) {
  if (!nftables::permitted()) return failure("the node cannot program nftables because it does not run as root");
  return nftables::commit(commands);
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

environment_ptr with_wrong_clock(const environment_ptr& real, const std::shared_ptr<const seams>& where) {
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
    const auto result = nftables::list_tables().and_then(
        [&](const auto& tables) { return nftables::commit(nftables::mend_all(instance, tables)); });
    if (!result) spdlog::warn("chaos: rules_not_removed why=\"{}\"", result.error());
  }
  means out;
  out.crash = [] { std::raise(SIGKILL); };
  out.hold = [command](milliseconds time) { return hold(command, time); };
  out.disturb_pod = [=](const auto& fault) { return start_fault_process(instance, command, fault); };
  out.undo_abandoned = [=] { return undo_abandoned_faults(instance, command); };
  out.cut = [instance](std::uint64_t number, const std::vector<std::string>& others, bool both, milliseconds time,
                       std::uint32_t percent) {
    return nftables::cut(instance, number, others, both ? nftables::ways::both : nftables::ways::out, time, percent)
        .and_then(change_rules);
  };
  out.mend = [instance](std::uint64_t number) { return change_rules(nftables::mend(instance, number)); };
  out.kill_container = [instance](random_source& chance) { return kill_container(instance, chance); };
  return out;
}

namespace {

constexpr std::chrono::seconds helper_timeout{10};

std::string record_prefix(const std::string& instance) { return fmt::format("troupe-fault-{}-", instance); }

text::command_line helper_command(const std::vector<std::string>& command, const api::json::object& record) {
  return text::command_line::trusted(command).add({"disturb", api::json::serialize(record)});
}

} // namespace

error_or<means::end_function> start_fault_process(const std::string& instance, const std::vector<std::string>& command,
                                                  const policies::chaos::app::order& fault) {
  auto path = fmt::format("/run/{}XXXXXX", record_prefix(instance));
  const auto lock = std::make_shared<net::process::fd>(::mkostemp(path.data(), O_CLOEXEC));
  if (!*lock || ::flock(lock->number(), LOCK_EX) != 0)
    return runtime::files::errno_failure("cannot record the fault in /run");
  auto record = document_of(fault);
  record["tag"] = path.substr(path.rfind('-') + 1);
  if (const auto written = runtime::files::put(path, api::json::serialize(record)); !written)
    return failure("cannot record the fault", written.error());
  auto started = net::process::companion::start(helper_command(command, record));
  if (!started) return tl::unexpected(started.error());
  std::shared_ptr<net::process::companion> helper = std::move(*started);
  if (const auto reply = helper->read_line_or_kill(helper_timeout); reply != "ok") {
    if (reply.empty()) return failure("the fault injection process exited");
    ::unlink(path.c_str()); // The helper has changed nothing.
    return tl::unexpected(reply);
  }
  return means::end_function([helper, lock, path]() mutable {
    helper->close_input();
    const auto hits = text::parse_integer<std::int64_t>(helper->read_line_or_kill(helper_timeout));
    helper.reset();
    if (hits) ::unlink(path.c_str());
    ::flock(lock->number(), LOCK_UN);
    return hits;
  });
}

error_or<> undo_abandoned_faults(const std::string& instance, const std::vector<std::string>& command) {
  error_or<> result;
  const auto prefix = record_prefix(instance);
  for (const auto& name : runtime::files::names("/run")) {
    if (!name.starts_with(prefix)) continue;
    const auto path = "/run/" + name;
    const net::process::fd lock(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (lock && ::flock(lock.number(), LOCK_EX | LOCK_NB) != 0) continue;
    const auto content = runtime::files::read(path);
    if (!lock || !content) {
      result = runtime::files::errno_failure("cannot read " + path);
      continue;
    }
    // No helper is started for an incomplete record.
    if (auto record = api::parse_or_empty(*content); !record.empty()) {
      record["undo"] = true;
      const auto done = net::process::run({.argv = helper_command(command, record), .limit = helper_timeout});
      if (!done.ok()) {
        result = failure(fmt::format("cannot undo the fault in {} (exit code {}): {}", path, done.code,
                                     text::trim(done.out + done.err)));
        continue;
      }
    }
    ::unlink(path.c_str());
  }
  return result;
}

} // namespace troupe::actors::chaos
