#pragma once
#include "actors/apiserver/settings.hpp"
#include "actors/framework/settings/fwd.hpp"
#include "actors/framework/settings/process_config.hpp"
#include "actors/runtime/settings.hpp"

namespace troupe::actors::cluster {

using policies::cluster::component;
using policies::cluster::component_set;
using runtime::runtime_kind;

/// The values of --cluster-cidr, --service-cidr, --cluster-domain and --network; empty if the flag was not given.
struct requested_network {
  std::string cluster_cidr, service_cidr, domain, network{};
};

struct address_options {
  std::string interface{};
};

struct link_options {
  std::optional<std::uint16_t> port; ///< If unset, the node keeps its saved port, or tries the usual one.
  std::uint32_t silence_ms = 2'000;
};

/// Where scheduled backups are stored. The schedule itself is bound to `backup::schedule_config`.
struct backup_options {
  std::string directory{}; ///< If empty, the backups are in the data directory.
  std::string s3_url{}, s3_region = "us-east-1", s3_credentials_file{}, s3_ca_file{};
};

/// Adds accessors for the options that the node's lifecycle uses most.
struct cluster_config : process_config {
  [[nodiscard]] const auto& api_listener() const { return options.get<apiserver::listener_options>(); }
  [[nodiscard]] const auto& container_runtime() const { return options.get<runtime::runtime_options>(); }
  [[nodiscard]] const auto& link_listener() const { return options.get<link_options>(); }
  [[nodiscard]] const auto& requested() const { return options.get<requested_network>(); }
};

/// Declares the settings of this component and of all components that it assembles.
void declare_settings(settings::table& table);

} // namespace troupe::actors::cluster
