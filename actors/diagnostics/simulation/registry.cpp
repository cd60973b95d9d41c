#include "actors/diagnostics/simulation/registry.hpp"
#include "actors/cluster/join/registrar.hpp"
#include "actors/diagnostics/simulation/caller.hpp"
#include "policies/text/base64.hpp"

namespace troupe::actors::simulation {

namespace {

namespace certificates = net::certificates;

/// Nothing that is made with it is kept in the store.
const certificates::credential& authority() {
  static const auto made = certificates::make_authority("simulated", {api::parse_time("2026-01-01T00:00:00Z").value()},
                                                        certificates::system_random())
                               .value();
  return made;
}

struct clerk_state : caller_state<join::answer> {
  static inline const char* name = "clerk";
};

caf::behavior clerk(stateful<clerk_state>* self, const directory::directory_actor& directory,
                    const shared<join::question>& what, caf::timespan limit,
                    std::function<void(const join::answer*)> done) {
  self->state.done = std::move(done);
  start_task(self->state.call(self->core(), directory, roles::registrar, &join::registrar_client::call, what, limit));
  return {[](tick_atom) {}};
}

} // namespace

std::function<caf::actor(caf::event_based_actor*)> registrar_of(const cluster::cluster_config& node,
                                                                const environment_ptr& env,
                                                                const directory::directory_actor& directory) {
  join::registrar_config c;
  c.node_id = node.node_id;
  c.authority = authority();
  c.trusted_authorities = c.authority.certificate_pem;
  c.authority_key_pem = c.service_account_key_pem = "simulated";
  c.settings = {node.cluster_id, node.cluster_cidr, node.service_cidr, node.dns_address, node.domain, node.network};
  c.program = "0.1.0";
  return [=](caf::event_based_actor* parent) {
    auto chance = std::make_shared<random_source>(env->random());
    auto random = [chance](std::span<std::uint8_t> out) {
      for (auto& byte : out)
        byte = static_cast<std::uint8_t>((*chance)());
    };
    return caf::actor_cast<caf::actor>(parent->spawn(join::registrar, env, directory, c, random));
  };
}

void ask_registrar(host& where, join::question what, caf::timespan limit,
                   std::function<void(const join::answer*)> done) {
  what.allowed = {};
  where.system().spawn(clerk, where.directory(), share(std::move(what)), limit, std::move(done));
}

/// SEC 1 (RFC 5915) with the private number alone: the rest follows from it.
certificates::key key_of(std::uint64_t number) {
  std::string der("\x30\x31\x02\x01\x01\x04\x20", 7);
  der.append(24, '\x01');
  for (int shift = 56; shift >= 0; shift -= 8)
    der.push_back(static_cast<char>(number >> shift));
  der.append("\xa0\x0a\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07", 12);
  auto text = text::encode_base64(der);
  return certificates::key::from_pem("-----BEGIN EC PRIVATE KEY-----\n" + text.substr(0, 64) + "\n" + text.substr(64) +
                                     "\n-----END EC PRIVATE KEY-----\n")
      .value();
}

} // namespace troupe::actors::simulation
