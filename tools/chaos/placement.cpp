#include "policies/diagnostics/chaos/placement.hpp"
#include "tools/chaos/administrator.hpp"
#include <fmt/format.h>
#include <utility>

// Changes the placement as `troupe component` does, and checks that the hosts follow their records.
namespace troupe::tools::chaos {

namespace {

using policies::chaos::fault_kind;
using policies::cluster::component;
using policies::cluster::node_record;

constexpr std::uint64_t poll_ms = 200, move_timeout_ms = 60'000;

/// An actor that exists only on hosts with the component.
struct evidence {
  component of;
  std::string_view actor;
  bool elected = false; ///< It exists only on the host that holds the lease.
};
constexpr evidence component_actors[] = {{component::store, "store"},
                                         {component::apiserver, "apiserver_pool"},
                                         {component::scheduler, "scheduler", true},
                                         {component::controller_manager, "garbage_collector", true},
                                         {component::metrics, "metrics"},
                                         {component::dns, "dns"},
                                         {component::kubelet, "kubelet"},
                                         {component::proxy, "proxy"},
                                         {component::ingress, "ingress_router"}};

void compare(const node_record& record, const actors::simulation::host& host, std::vector<std::string>& out) {
  const auto assigned = record.components();
  if (host.applied().components != assigned)
    out.push_back(fmt::format("{} reports {}, but its record has {}", record.name, to_text(host.applied().components),
                              to_text(assigned)));
  const auto alive = host.actor_names();
  for (const auto& [of, actor, elected] : component_actors) {
    if (alive.contains(actor) && !assigned.has(of))
      out.push_back(fmt::format("{} runs the actor {}, but has only {}", record.name, actor, to_text(assigned)));
    if (!alive.contains(actor) && assigned.has(of) && !elected)
      out.push_back(fmt::format("{} does not run the actor {}", record.name, actor));
  }
  for (const auto& [role, remote] : host.roles())
    if (!policies::chaos::is_granted(assigned, role, remote))
      out.push_back(fmt::format("{} has a {} provider of {}, but only the components {}", record.name,
                                remote ? "remote" : "local", role, to_text(assigned)));
}

json::value body_of(const actors::join::answer& response) {
  boost::system::error_code error;
  return json::parse(response.body, error);
}

/// Returns the generation that the node has applied, according to a response to `GET components`.
std::int64_t applied_generation(const actors::join::answer& response, std::uint64_t node) {
  const auto body = body_of(response);
  if (const auto* items = api::array_at(body, {"items"}))
    for (const auto& item : *items)
      if (std::cmp_equal(api::int_at(item, {"id"}), node)) return api::int_at(item, {"appliedGeneration"});
  return 0;
}

} // namespace

actors::node_list administrator::records() const {
  actors::node_list out;
  for (const auto* change : run_.store().history().below(std::string(policies::cluster::node_records_prefix)))
    if (auto record = policies::cluster::decode_node_record(*change->value))
      if (!record->removed && record->id <= run_.world().size() && !lost_.contains(record->id))
        out.push_back(std::move(*record));
  return out;
}

void administrator::change_placement(const policies::chaos::fault& f) {
  if (!f.component) return;
  const auto name = policies::cluster::info_of(*f.component).name;
  json::object body{{"node", run_.world().name(f.node)}};
  body[f.what == fault_kind::remove_component ? "remove" : "add"].emplace_array().emplace_back(name);
  ask({"POST", "components", json::serialize(body)}, [this, f](const actors::join::answer& response) {
    checks_.expect_trouble(0);
    if (response.code == 409) return;
    if (response.code != 200) return run_.hold("placement", "a valid change of placement failed: " + response.body);
    ++run_.results().placement_changes;
    if (f.what == fault_kind::move_component)
      finish_move(f, api::int_at(body_of(response), {"generation"}), run_.now_ms() + move_timeout_ms);
  });
}

/// The source keeps the component until the target runs it.
void administrator::finish_move(const policies::chaos::fault& f, std::int64_t generation, std::uint64_t deadline_ms) {
  ask({"GET", "components"}, [=, this](const actors::join::answer& response) {
    if (applied_generation(response, f.node) >= generation) {
      auto removal = f;
      removal.what = fault_kind::remove_component;
      removal.node = f.other;
      return change_placement(removal);
    }
    if (run_.now_ms() >= deadline_ms) return;
    resume_after(poll_ms, [=, this] { finish_move(f, generation, deadline_ms); });
  });
}

void administrator::placements_waiting(std::vector<std::string>& out) const {
  const auto all = records();
  if (all.size() < run_.scenario().cluster.control_plane + run_.scenario().cluster.workers && run_.begin_ms() == 0)
    out.emplace_back("the store does not have the records of all nodes");
  for (const auto& record : all) {
    const auto* host = run_.world().at(record.id);
    const auto applied = host ? host->applied().generation : 0;
    if (record.placed && applied < record.placed->generation)
      out.push_back(fmt::format("{} has applied generation {} of its placement, but its record has {} ({})",
                                record.name, applied, record.placed->generation, to_text(record.components())));
  }
}

std::string administrator::misplaced() const {
  std::vector<std::string> out;
  for (const auto& record : records())
    if (const auto* host = run_.world().at(record.id))
      compare(record, *host, out);
    else
      out.push_back(record.name + " is down");
  return run_context::summary(std::move(out));
}

} // namespace troupe::tools::chaos
