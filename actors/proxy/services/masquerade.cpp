#include "actors/proxy/services/masquerade.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/health/reporter.hpp"
#include "net/cni/plugin.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/masquerade.hpp"
#include "policies/framework/health/problems/masquerading_failed.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::proxy {

namespace {

namespace nft = net::nftables;

struct masquerade_state {
  static inline const char* name = "masquerade";
  std::uint32_t generation = 0; ///< Of nftables when the table was last seen; 0: never
};

void check_masquerade(stateful<masquerade_state, task_actor::base>* self, const proxy_config& config) {
  self->after("check", config.check, [self, config] { check_masquerade(self, config); });
  const auto now = nft::generation();
  if (now != 0 && now == self->state.generation) return;
  self->state.generation = keep_masquerade(*self, config) ? now : 0;
}

task_actor::behavior_type masquerade(stateful<masquerade_state, task_actor::base>* self, const proxy_config& config) {
  tell_state(self, [self, pods = config.pod_cidr] {
    return api::json::object{{"pods", pods}, {"tableSeen", self->state.generation != 0}};
  });
  self->defer("check", [self, config] { check_masquerade(self, config); });
  return no_messages();
}

} // namespace

bool keep_masquerade(caf::local_actor& self, const proxy_config& config) {
  if (nft::has_masquerade(config.instance, config.pod_cidr).value_or(false)) {
    health::reporter(self).set(health::masquerading_failed, config.pod_cidr, "");
    return true;
  }
  const auto done = nft::commit(nft::masquerade(config.instance, net::cni::bridge_name(config.instance),
                                                config.pod_cidr, {config.cluster_cidr, config.service_cidr}));
  if (done) spdlog::info("proxy: masquerading_written pods={}", config.pod_cidr);
  health::reporter(self).set(health::masquerading_failed, config.pod_cidr, done ? "" : done.error().message());
  return false;
}

any_actor spawn_masquerade(caf::local_actor& parent, const environment& env, const proxy_config& config) {
  return spawn_blocking(parent, env, masquerade, config);
}

} // namespace troupe::actors::proxy
