#include "actors/proxy/services/masquerade.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/health/reporter.hpp"
#include "net/cni/plugin.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/masquerade.hpp"
#include "net/nftables/ruleset.hpp"
#include "policies/framework/health/problems/masquerading_failed.hpp"
#include "policies/text/address.hpp"
#include <algorithm>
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
  nft::client client;
  const auto listing = client.list_rules();
  if (!listing) health::reporter(*self).set(health::masquerading_failed, config.pod_cidr, listing.error().message());
  self->state.generation = listing && keep_masquerade(*self, client, *listing, config) ? now : 0;
}

task_actor::behavior_type masquerade(stateful<masquerade_state, task_actor::base>* self, const proxy_config& config) {
  tell_state(self, [self, pods = config.pod_cidr] {
    return api::json::object{{"pods", pods}, {"tableSeen", self->state.generation != 0}};
  });
  self->defer("check", [self, config] { check_masquerade(self, config); });
  return no_messages();
}

} // namespace

bool keep_masquerade(caf::local_actor& self, nft::client& client, std::string_view listing,
                     const proxy_config& config) {
  const auto has_table = [&](text::ip_family family) { return nft::has_masquerade(listing, config.instance, family); };
  if (std::ranges::all_of(policies::services::families_in(config.pod_cidr), has_table)) {
    health::reporter(self).set(health::masquerading_failed, config.pod_cidr, "");
    return true;
  }
  const auto done = client.run(nft::masquerade(config.instance, net::cni::bridge_name(config.instance), config.pod_cidr,
                                               {config.cluster_cidr, config.service_cidr}));
  if (done) spdlog::info("proxy: masquerading_written pods={}", config.pod_cidr);
  health::reporter(self).set(health::masquerading_failed, config.pod_cidr, done ? "" : done.error().message());
  return false;
}

any_actor spawn_masquerade(caf::local_actor& parent, const environment& env, const proxy_config& config) {
  return spawn_blocking(parent, env, masquerade, config);
}

} // namespace troupe::actors::proxy
