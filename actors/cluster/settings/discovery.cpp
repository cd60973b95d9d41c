#include "actors/cluster/settings/discovery.hpp"
#include "actors/cluster/settings/catalog.hpp"
#include "actors/framework/settings/table.hpp"
#include "net/discovery/secret.hpp"
#include "policies/text/strings.hpp"

namespace troupe::actors::cluster {

namespace {

error_or<std::string> read_discovery_setting(const std::string& path) {
  return settings::read_setting_file(path).map([](const std::string& all) { return std::string(text::trim(all)); });
}

const settings::file_format discovery_secret_format{settings::validate_with<net::discovery::parse_secret>,
                                                    read_discovery_setting};

} // namespace

void declare_discovery_setting(settings::table& table) {
  table.section(settings::help_group::ports, settings::scope::cluster, {policies::cluster::component::apiserver});
  table
      .add(stored_settings::discovery_setting, "FILE", &table.edit<discovery_options>().secret_file,
           "File with the output of 'troupe token discovery-secret', which enables discovery on the LAN. "
           "Alternatively, put the secret in TROUPE_DISCOVERY_SECRET")
      .file(discovery_secret_format)
      .credential();
}

} // namespace troupe::actors::cluster
