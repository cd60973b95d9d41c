#include "actors/runtime/embedded/usage.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/runtime/interface/listeners.hpp"
#include "policies/runtime/interface/usage.hpp"
#include <ctime>
#include <fmt/format.h>
#include <map>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace {

/// Since a process has started; the kernel counts from its own start.
std::int64_t time_since(std::uint64_t start_ticks) {
  timespec now{};
  if (start_ticks == 0 || ::clock_gettime(CLOCK_BOOTTIME, &now) != 0) return 0;
  constexpr std::int64_t second_us = 1'000'000, us_to_ns = 1000;
  return now.tv_sec * second_us + now.tv_nsec / us_to_ns -
         static_cast<std::int64_t>(start_ticks) * (second_us / ::sysconf(_SC_CLK_TCK));
}

} // namespace

std::vector<container_usage> usage_of(const cgroups& groups, const environment& env,
                                      const std::vector<sandbox_record>& sandboxes,
                                      const std::vector<container_record>& containers, detail wanted) {
  std::vector<container_usage> out;
  out.reserve(sandboxes.size() + containers.size());
  auto add = [&](const std::string& id, const std::string& sandbox, const std::string& group, detail what) {
    auto at = env.now().time_since_epoch().count();
    out.push_back({id, sandbox, groups.read(group, what), {}});
    out.back().now.sampled_us = at;
    out.back().cgroup = group;
  };
  std::map<std::string, std::uint32_t> members; ///< by sandbox: a process in its network
  for (auto& c : containers) {
    if (c.status.state != container_state::running) continue;
    add(c.status.id, c.status.sandbox, c.cgroup, wanted);
    out.back().ran_us = time_since(c.start_ticks);
    members.emplace(c.status.sandbox, c.status.pid);
  }
  for (auto& s : sandboxes) {
    add({}, s.status.id, s.cgroup, wanted == detail::resources ? detail::cpu : wanted);
    auto member = members.find(s.status.id);
    if (wanted < detail::all || s.status.config.host_network || member == members.end()) continue;
    const auto table = [&](std::string_view name) {
      return files::read(fmt::format("/proc/{}/net/{}", member->second, name)).value_or("");
    };
    out.back().interfaces = policies::metrics::parse_interfaces(table("dev"));
    if (wanted < detail::listeners) continue;
    const auto sockets = table("tcp") + table("tcp6");
    // A sandboxed runtime has a network stack of its own.
    out.back().has_listeners = !sockets.empty() && s.status.config.handler.empty();
    out.back().listeners = policies::metrics::parse_listeners(sockets);
  }
  return out;
}

error_or<> check_memory_limits(const cgroups& groups, const sandbox_record& pod,
                               const std::vector<container_record>& containers) {
  const auto check = [&](const std::string& owner, const std::string& cgroup, std::int64_t limit) -> error_or<> {
    if (limit <= 0) return {};
    const auto used = groups.read(cgroup, detail::resources).working_set_bytes;
    if (std::cmp_less_equal(used, limit)) return {};
    return failure(fmt::format("attempting to set {} memory limit ({}) below current usage ({})", owner, limit, used));
  };
  if (auto fits = check("pod", pod.cgroup, pod.status.config.limits.memory_limit_bytes); !fits) return fits;
  for (const auto& each : containers) {
    const auto& config = each.status.config;
    if (auto fits = check("container \"" + config.name + '"', each.cgroup, config.limits.memory_limit_bytes); !fits)
      return fits;
  }
  return {};
}

} // namespace troupe::actors::runtime
