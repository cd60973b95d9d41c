#include "actors/proxy/network_policy/kernel.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/pod_failures/recorder.hpp"
#include "net/netlink/packet_log.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/listing.hpp"
#include "net/nftables/table_watch.hpp"
#include "net/policy_table/commands.hpp"
#include "policies/framework/health/problems/network_policies_not_checked.hpp"
#include "policies/text/error.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <fmt/format.h>

namespace troupe::actors::network_policy {

namespace {

struct kernel_state {
  static inline const char* name = "network_policy_kernel";

  error_or<> start_drop_log(const pod_failures::recorder& failures) {
    if (drop_log) return {};
    const auto record = [failures](std::string_view prefix, const net::netlink::logged_packet& packet) {
      const policies::pod_failures::dropped_connection drop{
          packet.source, packet.destination, fmt::format("{}/{}", packet.port, packet.protocol), prefix == "egress"};
      failures.with_log([&](auto& log, auto now) { log.add_drop(drop, now); });
    };
    return net::netlink::packet_log::start(record).map([this](auto started) { drop_log = std::move(started); });
  }

  error_or<> run(const policies::network_policy::change& what) const {
    return net::nftables::commit(net::policy_table::commands(config, what));
  }

  /// A kernel that lacks the modules for logging must still enforce the policies.
  error_or<> create_table(caf::local_actor& self, const policies::network_policy::change& what) {
    const pod_failures::recorder failures(self);
    auto logged = start_drop_log(failures);
    if (logged) {
      config.log_group = drop_log->group();
      logged = run(what);
    }
    failures.with_log([&](auto& log, auto) { log.drop_error = logged ? "" : logged.error().message(); });
    if (logged) return logged;
    config.log_group = 0;
    return run(what);
  }

  caf::result<bool> write(caf::local_actor& self, const policies::network_policy::change& what) {
    if (what.after->idle() && !net::nftables::permitted()) return false;
    auto before = net::nftables::generation();
    if (const auto done = what.before || what.after->idle() ? run(what) : create_table(self, what); !done)
      return make_error(errc::unavailable, "nftables: " + done.error().message());
    written = what.after;
    if (!what.before) watch.emplace(net::policy_table::table_of(config.instance), "from_pods").remember();
    // The listing is spared while all changes of the packet filter are known to be ours.
    auto now = net::nftables::generation();
    generation = now == before + 1 && (!what.before || before == generation) ? now : 0;
    return !written->idle();
  }

  bool check(caf::local_actor& self) {
    auto now = net::nftables::generation();
    if (!written || (now != 0 && now == generation)) return true;
    const auto rules = net::nftables::count_rules(net::policy_table::table_of(config.instance));
    health::reporter(self).set(health::network_policies_not_checked, config.instance,
                               rules ? "" : rules.error().message());
    if (!rules) return true;
    const bool complete =
        *rules == net::policy_table::rule_count(config, *written) && watch && watch->is_unchanged() == true;
    generation = complete ? now : 0;
    return complete;
  }

  net::policy_table::table_config config;
  std::unique_ptr<net::netlink::packet_log> drop_log;
  std::shared_ptr<const policies::network_policy::layout> written;
  std::optional<net::nftables::table_watch> watch;
  std::uint32_t generation = 0; ///< of the packet filter when the table was known to be complete; 0: never
};

kernel_actor::behavior_type kernel(stateful<kernel_state, kernel_actor::base>* self,
                                   net::policy_table::table_config config) {
  self->state.config = std::move(config);
  tell_state(self, [self] {
    return api::json::object{{"table", net::policy_table::table_of(self->state.config.instance).name}};
  });
  return {[self](write_atom, const kernel_job& job) { return self->state.write(*self, *job.what); },
          [self](status_atom) { return self->state.check(*self); }};
}

} // namespace

kernel_maker real_kernel(environment_ptr env, const net::policy_table::table_config& config) {
  return [env = std::move(env), config](caf::local_actor& parent) -> kernel_actor {
    return spawn_blocking(parent, *env, kernel, config);
  };
}

bool has_table(const std::string& instance) {
  const auto status = net::nftables::status_of(net::policy_table::table_of(instance));
  return status && status->handle != 0;
}

std::vector<std::string> purge(const std::string& instance) {
  if (auto done = net::nftables::commit(no_table(net::policy_table::table_of(instance))); !done)
    return {"nftables table for NetworkPolicies: " + done.error().message()};
  return {};
}

} // namespace troupe::actors::network_policy
