#include "actors/cloud_controller/component.hpp"
#include "actors/cloud_controller/controller.hpp"
#include "actors/cloud_controller/load_balancer/provider.hpp"
#include "actors/cloud_controller/load_balancer/speaker.hpp"
#include "actors/cloud_controller/remote_provider.hpp"
#include "actors/framework/controller/child.hpp"
#include "actors/framework/settings/stored.hpp"
#include "actors/framework/settings/table.hpp"
#include "policies/cloud_controller/instance.hpp"
#include "policies/cloud_controller/load_balancer/withdrawal.hpp"
#include "policies/text/strings.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::cloud {

namespace {

controller::binding load_balancer_withdrawal() {
  static const api::group_resource service_resource{"", "services"};
  controller::binding out;
  out.name = "load-balancer-withdrawal";
  out.types = {service_resource};
  out.keys = [](const api::group_resource&, const informer::change& c, const controller::tables&,
                const controller::enqueue& add) {
    if (c.after) add(c.after->key());
  };
  out.plan = [](const controller::tables& view, const api::object_key& key, api::time_point) {
    const auto service = view.of(service_resource).find(key);
    return service ? policies::load_balancer::plan_withdrawal(*service) : policies::controllers::plan{};
  };
  return out;
}

error_or<> validate_provider_name(const std::string& name) {
  namespace names = policies::cloud;
  if (name == names::builtin_provider || name == names::no_provider || name == names::external_provider) return {};
  return settings::without_value(names::parse_provider_url(name));
}

error_or<> validate_bearer_token(const std::string& content) {
  const auto token = text::trim(content);
  return settings::require(!token.empty() && token.find_first_of("\r\n") == token.npos,
                           "the value must be one line with a token");
}

constexpr settings::file_format bearer_token_format{validate_bearer_token};

} // namespace

void declare_settings(settings::table& table) {
  auto& options = table.edit<cloud_options>();
  auto& remote = table.edit<remote_config>();
  table.section(settings::help_group::cloud, settings::scope::cluster,
                {policies::cluster::component::cloud_controller});
  table
      .add("load-balancer-pool", "LIST", &options.pool,
           "Addresses for LoadBalancer Services, such as 192.168.1.240-192.168.1.250 (default: the node addresses)")
      .accepted_by(policies::load_balancer::parse_pool);
  table
      .add("cloud-provider", "PROVIDER", &options.provider,
           "Cloud provider: builtin, none, the URL of a provider, or external for a cloud controller manager")
      .check(validate_provider_name)
      .stored_for({policies::cluster::component::cloud_controller, policies::cluster::component::controller_manager,
                   policies::cluster::component::kubelet});
  table
      .add("cloud-provider-ca-file", "FILE", &remote.ca_file,
           "CA bundle to verify the provider (default: the system CAs)")
      .existing_file()
      .file(settings::ca_bundle_format);
  table.add("cloud-provider-token-file", "FILE", &remote.token_file, "File with a bearer token for the provider")
      .existing_file()
      .file(bearer_token_format)
      .credential();
}

child_list make_children(const process_config& host, const environment_ptr& env,
                         const directory::directory_actor& directory) {
  const auto& options = host.options.get<cloud_options>();
  const bool is_builtin = options.provider == policies::cloud::builtin_provider;
  if (!options.pool.empty() && !is_builtin)
    spdlog::warn("cloud: pool_unused why=\"--load-balancer-pool is for --cloud-provider builtin\"");
  supervisor::child_spec provider{.name = "cloud_provider"};
  if (const auto url = policies::cloud::parse_provider_url(options.provider)) {
    auto remote = host.options.get<remote_config>();
    remote.url = *url;
    provider.make = [=](auto* parent) { return spawn_remote_provider(*parent, directory, remote); };
  } else if (is_builtin && !host.disables_for_cluster(policies::cluster::component::load_balancer)) {
    const auto pool =
        policies::load_balancer::parse_pool(options.pool).value_or(policies::load_balancer::address_pool{});
    provider.make = [=](auto* parent) { return parent->spawn(load_balancer::provider, directory, pool); };
  } else {
    return {};
  }
  auto config = host.options.get<controller_config>();
  config.cluster_id = host.cluster_id;
  config.cluster_cidr = host.cluster_cidr;
  return {provider, supervisor::child_of("controller/cloud", controller, env, directory, config)};
}

child_list make_controllers(const process_config& host, const environment_ptr& env,
                            const directory::directory_actor& directory) {
  if (!host.disables_for_cluster(policies::cluster::component::load_balancer) ||
      host.options.get<cloud_options>().provider != policies::cloud::builtin_provider)
    return {};
  return {controller::controller_child(env, directory, load_balancer_withdrawal)};
}

supervisor::child_spec address_speaker(const process_config& host, const directory::directory_actor& directory) {
  const load_balancer::speaker_config c{host.cluster_id, host.node_name, load_balancer::real_presence(host.node_ip)};
  return supervisor::child_of("speaker", load_balancer::speaker, directory, c);
}

std::vector<std::string> registration_taints(const process_config& host) {
  const auto& provider = host.options.get<cloud_options>().provider;
  if (provider == policies::cloud::builtin_provider || provider == policies::cloud::no_provider) return {};
  return {std::string(policies::cloud::uninitialized_taint) + "=true:NoSchedule"};
}

} // namespace troupe::actors::cloud
