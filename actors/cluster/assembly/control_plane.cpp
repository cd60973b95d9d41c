#include "actors/cluster/assembly/control_plane.hpp"
#include "actors/apiserver/component.hpp"
#include "actors/cluster/assembly/access_defaults.hpp"
#include "actors/cluster/assembly/bootstrap.hpp"
#include "actors/cluster/assembly/host.hpp"
#include "actors/cluster/assembly/membership.hpp"
#include "actors/cluster/assembly/role_label.hpp"
#include "actors/cluster/settings/controller.hpp"
#include "actors/controller_manager/component.hpp"
#include "actors/runtime/component.hpp"
#include "policies/text/strings.hpp"

namespace troupe::actors::cluster {

namespace {

using supervisor::child_of;

apiserver::server_parts server_parts_of(const cluster_config& config, const host_parts& parts) {
  const auto& server = parts.api;
  apiserver::server_parts out{
      server.context,
      server.entry,
      {server.front_proxy, runtime::runs_containers(config)}};
  if (server.make_registrar) out.extensions.push_back({.name = "registrar", .make = server.make_registrar});
  if (server.make_exporter) out.extensions.push_back({.name = "trace_exporter", .make = server.make_exporter});
  const auto sign = [maker = server.certificates](const std::string& request, api::duration lifetime) {
    return maker.sign(request, {"digitalSignature", "clientAuth"}, lifetime);
  };
  if (server.certificates.sign && !config.minimal_controllers)
    out.stock_nodes = outbound::stock_nodes_config{parts.authority_pem, sign, config.node_name};
  return out;
}

controller::signer_parts signer_parts_of(const cluster_config& config, const api_server_parts& server) {
  controller::signer_parts out{nullptr, server.certificates, {}};
  if (const auto& tokens = server.context->tokens)
    out.tokens = [tokens](auto& account, auto secret) { return tokens->keep(account, secret); };
  const auto tls_sans = config.api_listener().tls_sans.value_or("");
  for (const auto name : text::split(tls_sans, ','))
    out.server_names.emplace_back(text::trim(name));
  return out;
}

/// It runs again after the CAs have changed, because some default objects contain them.
supervisor::child_spec bootstrap_child(const cluster_config& config, const host_parts& parts) {
  const auto spawn = [config, parts](caf::event_based_actor* parent) {
    return parent->spawn(bootstrap, config, parts.node.directory, parts.ready, parts.node.env,
                         parts.api.context->cipher,
                         trusted_authorities{parts.authority_pem.get(), parts.api.front_proxy.get().authority});
  };
  return {.name = "bootstrap",
          .make = spawn,
          .restart = {.rule = policies::supervision::restart_rule::on_failure},
          .restart_on = parts.authority_pem.changes()};
}

policies::cluster::node_record record_of(const cluster_config& c) {
  return {.id = c.node_id,
          .name = c.node_name,
          .control_plane = c.control_plane,
          .worker = c.worker,
          .address = c.node_ip,
          .link_port = c.link_port,
          .api_port = c.api_port,
          .pod_cidr = c.pod_cidr,
          .version = c.version,
          .encryption = true,
          .etcd_url = c.etcd_url,
          .placed = {{c.components(), c.disabled, std::max<std::uint64_t>(c.generation, 1)}},
          .keys = policies::cluster::key_status{.reloads = true}};
}

} // namespace

child_list control_plane(const cluster_config& config, const host_parts& parts) {
  const auto& env = parts.node.env;
  const auto& directory = parts.node.directory;
  auto out = store::make_children(config, env, directory, parts.store);
  const membership_config own_record{record_of(config), config.founder, config.data_dir + "/roster.json"};
  out.push_back(child_of("membership", membership, env, directory, own_record));
  if (!config.runs(component::apiserver)) return out;

  add_children(out, apiserver::make_children(config, env, directory, server_parts_of(config, parts)));
  out.push_back(bootstrap_child(config, parts));
  out.push_back(child_of("access_defaults", access_defaults, directory));
  out.back().restart = {.rule = policies::supervision::restart_rule::on_failure};
  if (config.worker)
    out.push_back(child_of("role_label", role_label, directory, role_label_config{.node = config.node_name}));
  if (config.minimal_controllers) return out;
  const auto spawn_controller = [env, directory, id = config.node_id,
                                 cipher = parts.api.context->cipher](auto* parent) {
    return spawn_settings_controller(*parent, env, directory, id, cipher);
  };
  if (parts.api.make_registrar) out.push_back({.name = "settings_controller", .make = spawn_controller});
  const auto signers = signer_parts_of(config, parts.api);
  add_children(out, controller::make_signers(config, env, directory, parts.authority_pem, signers));
  return out;
}

} // namespace troupe::actors::cluster
