#pragma once
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/settings/component.hpp"

namespace troupe::actors::dns {

void declare_settings(settings::table& table);

/// The server is listed even if the host does not run DNS, so that a server that is removed can drain. `placed` returns
/// the host with the placement that the node records assign to it.
[[nodiscard]] child_list make_children(const process_config& host, const environment_ptr& env,
                                       const directory::directory_actor& directory,
                                       std::function<std::string()> resolv_conf,
                                       std::function<saved_identity(const node_list&)> placed,
                                       std::string_view hosts_file);

} // namespace troupe::actors::dns
