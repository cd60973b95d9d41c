#include "actors/runtime/interface/embedded.hpp"
#include "actors/runtime/embedded/change_notifier.hpp"
#include "actors/runtime/embedded/confinement.hpp"
#include "actors/runtime/embedded/exec.hpp"
#include "actors/runtime/embedded/machine.hpp"
#include "actors/runtime/embedded/user_map.hpp"
#include "actors/runtime/images/images.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/registry_settings.hpp"
#include "actors/runtime/network_switch.hpp"
#include "actors/runtime/pods.hpp"
#include "actors/runtime/sessions.hpp"
#include "policies/framework/health/problems/image_index_lost.hpp"
#include "policies/framework/health/problems/registry_settings_not_saved.hpp"
#include <caf/actor_system.hpp>
#include <filesystem>

namespace troupe::actors::runtime {

std::vector<policies::oci::runtime_handler> handlers_of_machine(const embedded_config& config) {
  (void)files::make_directories(config.data_dir + "/layers", 0700);
  (void)files::make_directories(config.run_dir, 0700);
  const bool users = can_map_users(config.data_dir + "/layers", config.run_dir + "/users");
  const bool read_only = knows_recursive_attributes();
  std::vector<policies::oci::runtime_handler> out{{"", read_only, users}};
  if (const std::string name(policies::oci::runc_program); !config.handlers.contains(name))
    out.push_back({name, read_only, users});
  for (const auto& [name, path] : config.handlers)
    out.push_back({name}); // The features of these runtimes are unknown.
  return out;
}

error_or<> check_external_network(const embedded_config& config) { return external_network(config).check(); }

handles spawn_embedded(caf::actor_system& system, environment_ptr env, embedded_config config) {
  auto io = std::make_shared<io_thread>();
  auto workers = config.workers, pulls = config.image_pulls;
  if (network_changed(config)) {
    machine previous(config, env, io);
    remove_networked_pods(previous);
    finish_network_switch(config);
  }
  const auto hosts_directory = config.registry_hosts_dir;
  auto m = std::make_shared<machine>(std::move(config), env, io);
  auto found = m->recover();
  m->monitor_network();
  auto context = std::make_shared<session_context>(session_context{
      m->where(), [m](const std::string& sandbox) { return m->where().network_namespace(sandbox); },
      [m, io](const session_request& r, weak_handle<> to) { return open_command(m->where(), *io, r, std::move(to)); },
      io, std::make_shared<change_notifier>(io->context()), env});
  auto store = std::make_shared<image_store>(m->where().images(), hosts_directory);
  const registry_settings registries(std::filesystem::path(m->where().images()).parent_path());
  if (const auto saved = registries.record(registry_settings::hosts_dir, hosts_directory); !saved)
    found.incidents.push_back(
        {health::registry_settings_not_saved, registry_settings::hosts_dir, saved.error().message()});
  if (store->has_lost_index())
    found.incidents.push_back(
        {health::image_index_lost, m->where().images(), "neither copy of the image index can be read"});
  store->clean();
  return {.pods = system.spawn(pods, std::shared_ptr<backend>(m), env, workers, std::move(found)),
          .images = system.spawn(images, store, env, pulls),
          .sessions = system.spawn(sessions, context)};
}

} // namespace troupe::actors::runtime
