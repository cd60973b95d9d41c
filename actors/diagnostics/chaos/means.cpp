#include "actors/diagnostics/chaos/means.hpp"
#include "actors/runtime/interface/living.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/cut.hpp"
#include "net/process/companion.hpp"
#include "net/process/process.hpp"
#include <csignal>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::actors::chaos {

namespace nftables = net::nftables;
using failure = tl::unexpected<std::string>;
using std::chrono::milliseconds;

namespace {

/// A keeper is done soon after its time.
constexpr milliseconds patience{10'000};

means::outcome hold(std::vector<std::string> keeper, milliseconds time) {
  keeper.insert(keeper.end(), {"hold", std::to_string(::getpid()), std::to_string(time.count())});
  auto done = net::process::run({.argv = std::move(keeper), .limit = time + patience});
  if (!done.ok())
    return failure(fmt::format("the fault injection process exited with code {}: {}", done.code, done.err));
  return {};
}

tl::expected<std::shared_ptr<void>, std::string> disturb_pod(std::vector<std::string> command,
                                                             const policies::chaos::app::order& fault) {
  command.insert(command.end(), {"disturb", api::json::serialize(document_of(fault))});
  auto process = net::process::companion::start(std::move(command));
  if (!process) return failure(process.error());
  if (const auto reply = (*process)->read_line(); reply != "ok")
    return failure(reply.empty() ? "the fault injection process exited" : reply);
  return std::shared_ptr<void>(std::move(*process));
}

means::outcome change_rules(const std::string& commands) {
  if (!nftables::permitted()) return failure("the node cannot program nftables because it does not run as root");
  auto done = nftables::client().run(commands);
  if (!done) return failure(done.error());
  return {};
}

means::outcome kill_container(const std::string& instance, random_source& chance) {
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
  out.disturb_pod = [command](const policies::chaos::app::order& fault) { return disturb_pod(command, fault); };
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
