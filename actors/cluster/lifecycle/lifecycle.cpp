#include "actors/cluster/lifecycle/lifecycle.hpp"
#include "actors/cluster/assembly/host.hpp"
#include "actors/cluster/lifecycle/check_in.hpp"
#include "actors/cluster/lifecycle/clock_step.hpp"
#include "actors/cluster/lifecycle/file_repair.hpp"
#include "actors/cluster/lifecycle/key_step.hpp"
#include "actors/cluster/lifecycle/node_keys.hpp"
#include "actors/cluster/lifecycle/node_network.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/cluster/lifecycle/settings_step.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/ticks.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

constexpr std::chrono::milliseconds pass_interval{1'000}, step_backoff{1'500};
/// The request that changed the records gets its response before the node restarts for it.
constexpr std::chrono::milliseconds reaction_delay{200};

/// Returns the steps in the order in which they run.
std::vector<named_step> lifecycle_steps() {
  std::vector<named_step> steps;
  steps.push_back({"file_repair", file_repair_step()});
  steps.push_back({"clock", clock_step()});
  steps.push_back({"placement", placement_step()});
  steps.push_back({"key_catch_up", catch_up_step()});
  steps.push_back({"key_update", key_step()});
  steps.push_back({"recovery_copy", recovery_copy_step()});
  steps.push_back({"address", address_step()});
  steps.push_back({"peer_addresses", peer_address_step()});
  steps.push_back({"settings", settings_step()});
  return steps;
}

struct lifecycle_state {
  static inline const char* name = "lifecycle";
  using self_pointer = stateful<lifecycle_state, lifecycle_actor::base>*;
  explicit lifecycle_state(self_pointer s) : self(s) {}

  /// Damaged files and a wrong clock send no message, so the steps also run on a timer.
  void run_periodically() {
    self->after("periodic_pass", tick_delay(self->clock(), pass_interval), [this] { run_periodically(); });
    start_task(run_pass());
  }
  task<> run_pass();
  task<> run_step(const named_step& each);

  struct step_failure {
    std::string error;
    std::chrono::steady_clock::time_point retry_at;
  };

  self_pointer self;
  std::shared_ptr<running_node> node;
  std::vector<named_step> steps;
  std::map<std::string, step_failure> failures; ///< By the name of the step
  std::optional<node_list> received;            ///< For the next pass
  bool is_serving = false;                      ///< For the next pass
  std::string current;                          ///< The name of the step that is running
};

task<> lifecycle_state::run_step(const named_step& each) {
  if (failures.contains(each.name) && self->clock().now() < failures.at(each.name).retry_at) co_return;
  std::string error;
  try {
    co_await each.step->run(*node);
  } catch (const std::runtime_error& thrown) {
    error = thrown.what();
  }
  if (error.empty() && failures.erase(each.name) == 0) co_return;
  node->problems.set(each.step->failure(), {}, error);
  if (error.empty()) co_return;
  if (failures[each.name].error != error) spdlog::warn("troupe: {}_postponed why=\"{}\"", each.name, error);
  failures[each.name] = {error, self->clock().now() + step_backoff};
}

task<> lifecycle_state::run_pass() {
  if (!current.empty()) co_return;
  if (received) node->records = std::exchange(received, std::nullopt).value();
  if (is_serving) node->serving = true;
  node->is_damaged = false;
  for (const auto& each : steps) {
    if (node->is_damaged || node->process->requested != process_exit::none) break;
    current = each.name;
    co_await run_step(each);
  }
  current.clear();
}

lifecycle_actor::behavior_type run_lifecycle(lifecycle_state::self_pointer self, const lifecycle_parts& parts) {
  auto& s = self->state;
  s.node = parts.node;
  s.node->context.actor = &self->core();
  s.node->problems = health::reporter(*self);
  s.steps = lifecycle_steps();
  if (parts.add_steps) parts.add_steps(s.steps);
  dependencies(self, s.node->directory).subscribe(roles::saved_roster);
  tell_state(self, [&s] {
    api::json::object errors;
    for (const auto& [step, failed] : s.failures)
      errors[step] = failed.error;
    return api::json::object{{"serving", s.node->serving},
                             {"generation", s.node->config.generation},
                             {"keyVersion", s.node->keys.number},
                             {"step", s.current},
                             {"errors", std::move(errors)}};
  });
  self->defer("periodic_pass", [&s] { s.run_periodically(); });
  return {
      [&s](nodes_atom, const shared<node_list>& records) {
        if (!s.received) s.self->after("apply_records", reaction_delay, [&s] { start_task(s.run_pass()); });
        s.received = policies::cluster::with_newest_placements(*records, s.received ? *s.received : s.node->records);
      },
      [&s](serving_atom) {
        s.is_serving = true;
        start_task(s.run_pass());
      },
      [&s](link_state_atom, bool is_linked) { s.node->is_linked = is_linked; },
      [&s](reassigned_atom) { s.node->placement_needs_restart = true; },
  };
}

join::standing_config standing_of(const running_node& node) {
  join::standing_config out;
  // A node whose trust changed while it was cut off may get no link, and so no other records, until it restarts.
  const auto received = [process = node.process](const node_list& records) { process->set_checked_in(records); };
  out.ask = [host = &node.context.host, config = node.config, received](actor_core& self) {
    return ask_standing({*host, &self}, config, received);
  };
  out.cloned = [process = node.process] { process->request(process_exit::cloned); };
  out.removed = [process = node.process] { process->request(process_exit::removed); };
  out.unrecorded = needs_check_in(node.config, node.context.host);
  out.directory = node.directory;
  // The other nodes need time to take over its vote and its open requests.
  if (node.config.control_plane) out.grace = std::chrono::seconds(10);
  return out;
}

} // namespace

const policies::cluster::node_record* running_node::own_record() const {
  const auto found = std::ranges::find(records, config.node_id, &policies::cluster::node_record::id);
  return found == records.end() ? nullptr : &*found;
}

void running_node::restart(std::string_view reason) const {
  spdlog::info("troupe: restarting why=\"{}\"", reason);
  process->request(process_exit::restart);
}

supervisor::child_spec links_child(const lifecycle_parts& parts, const std::shared_ptr<link::transport>& transport,
                                   std::shared_ptr<link::channels> channels) {
  const auto& node = *parts.node;
  auto config = links_of(node.config, node.directory, *parts.env->memory());
  config.nodes_file = node.config.data_dir + "/roster.json";
  config.disk = &node.context.host.disk();
  const auto listener = text::parse_strict_ip(node.config.link_address);
  config.address = listener && listener->loopback() ? node.config.link_address : node.config.node_ip;
  config.port = node.config.link_port;
  config.cluster_id = node.config.cluster_id;
  if (parts.sends_notices_as_roles) config.own_format = link::notice_format::roles;
  if (node.config.control_plane) config.channels = std::move(channels);
  config.linked = [process = node.process](bool linked) { process->set_linked(linked); };
  auto child = supervisor::child_of("links", link::links, parts.env, node.directory, transport, config);
  child.make = [make = child.make, process = node.process](caf::event_based_actor* parent) {
    return process->links.set(make(parent).handle());
  };
  return child;
}

child_list lifecycle_children(const lifecycle_parts& parts) {
  const auto& process = parts.node->process;
  const auto lifecycle = [parts, process](caf::event_based_actor* parent) {
    return process->attach(spawn_blocking(*parent, *parts.env, run_lifecycle, parts));
  };
  const auto standing = [config = standing_of(*parts.node), process](caf::event_based_actor* parent) {
    return process->attach_standing(parent->spawn(join::watch_standing, config));
  };
  return {{.name = "lifecycle", .make = lifecycle},
          {.name = "standing", .make = standing},
          parts.node->loaded->marker_child(parts.node->directory)};
}

} // namespace troupe::actors::cluster
