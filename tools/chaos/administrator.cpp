#include "tools/chaos/administrator.hpp"
#include "actors/diagnostics/simulation/registry.hpp"
#include "policies/diagnostics/chaos/owner.hpp"
#include "policies/diagnostics/chaos/placement.hpp"
#include "policies/store/interface/autopilot.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>
#include <utility>

// The owner of the cluster gives commands to the registrars, as `troupe token`, `troupe node` and `troupe store` do.
namespace troupe::tools::chaos {

namespace {

using policies::chaos::owner_act;

constexpr auto answer_limit = caf::timespan{std::chrono::minutes(2)};
constexpr std::uint64_t again_ms = 500, rest_ms = 3'000, purge_max_ms = 3'000;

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

void administrator::command() {
  run_.after_about(run_.load().owner.every_ms, [this] { command(); });
  if (in_progress_ > 0 || run_.world().next_to_join() != 0) return;
  const auto& quorum = members_.current();
  auto votes = [&](auto id) { return std::binary_search(quorum.voters.begin(), quorum.voters.end(), id); };
  policies::chaos::owner_view view{{}, run_.now_ms() >= quorum.since_ms + rest_ms, run_.load().owner.most};
  for (auto id : run_.world().masters())
    view.masters.push_back({id, false, votes(id), id == quorum.leader});
  for (auto id : lost_)
    view.masters.push_back({id, true, votes(id), false});
  const auto next = policies::chaos::next_command(view, run_.chance());
  switch (next.what) {
  case owner_act::none:
    return;
  case owner_act::join:
    return run_.world().add(fmt::format("host{}", run_.world().size() + 1),
                            policies::cluster::control_plane_components);
  case owner_act::remove:
    return remove_node(next.node);
  case owner_act::lose:
    return lose_machine(next.node);
  case owner_act::voters:
    return set_voters(next.voters);
  }
}

void administrator::resume_after(std::uint64_t delay_ms, std::function<void()> action) {
  ++in_progress_;
  run_.in_any_case_at(run_.now_ms() + delay_ms, [this, action = std::move(action)] {
    --in_progress_;
    action();
  });
}

/// Asks any control-plane node that is there until one answers.
void administrator::ask(const actors::join::question& what,
                        const std::function<void(const actors::join::answer&)>& then) {
  auto again = [=, this] { resume_after(again_ms, [=, this] { ask(what, then); }); };
  auto* h = run_.server();
  if (!h) return again();
  ++in_progress_;
  actors::simulation::ask_registrar(*h, what, answer_limit, [=, this](const actors::join::answer* a) {
    --in_progress_;
    if (!a || a->code == 429 || (a->code >= 500 && what.method == "POST")) return again();
    spdlog::info("chaos: owner ms={} command=\"{} {}\" answer={} {}", run_.now_ms(), what.method, what.path, a->code,
                 a->code < 300 ? std::string() : a->body);
    then(*a);
  });
}

void administrator::remove_node(std::uint64_t node, int tries) {
  const auto name = run_.world().name(node);
  ask({"DELETE", "nodes/" + name}, [=, this](const actors::join::answer& a) {
    auto* record = run_.store().history().last(policies::cluster::node_record_key(node));
    auto known = policies::cluster::decode_node_record(record && record->value ? *record->value : "");
    // Of a node that takes itself out, the answer may be about what came after that.
    const bool out = a.code == 200 || (known && known->removed);
    if (out && lost_.erase(node) > 0) return;
    // From now on the machine may be destroyed at any time.
    if (out)
      return resume_after(run_.chance().below(purge_max_ms),
                          [=, this] { run_.world().purge(node, run_.chance().percent(50)); });
    if (lost_.contains(node)) return run_.in_any_case_at(run_.now_ms() + again_ms, [=, this] { remove_node(node); });
    // There may be no leader just now.
    if (a.code == 503 && tries > 0)
      return run_.at(run_.now_ms() + again_ms, [=, this] { remove_node(node, tries - 1); });
    auto left = run_.world().masters();
    std::erase(left, node);
    const bool faults = run_.scenario().random.every_ms > 0 || !run_.scenario().schedule.empty();
    if (!left.empty() && !faults) run_.hold("members", fmt::format("cannot remove {}: {}", name, a.body));
  });
}

void administrator::remove_lost_nodes() {
  for (const auto id : lost_)
    remove_node(id);
}

void administrator::lose_machine(std::uint64_t node) {
  spdlog::info("chaos: owner ms={} loses={}", run_.now_ms(), run_.world().name(node));
  lost_.insert(node);
  run_.world().purge(node, run_.chance().percent(50));
}

void administrator::set_voters(std::uint32_t count) {
  ask({"POST", "store/voters", fmt::format(R"({{"voters":{}}})", count)}, [=, this](const actors::join::answer& a) {
    if (a.code == 200)
      wanted_voters_ = count;
    else
      run_.hold("members", fmt::format("the number of voters can't be changed: {}", a.body));
  });
}

/// At rest the right number votes, and all of them are there.
std::string administrator::voters_waiting() const {
  if (in_progress_ > 0 || !lost_.empty()) return "an administrator's command is in progress";
  const auto& quorum = members_.current();
  const auto masters = run_.world().masters();
  const auto right = policies::cluster::voters_at_rest(masters.size(), wanted_voters_);
  const auto there = std::count_if(quorum.voters.begin(), quorum.voters.end(),
                                   [&](auto id) { return std::binary_search(masters.begin(), masters.end(), id); });
  if (quorum.voters.size() == right && static_cast<std::size_t>(there) == right) return {};
  return fmt::format("the store's voters are {}, but {} of the nodes {} should be voters",
                     fmt::join(quorum.voters, " "), right, fmt::join(masters, " "));
}

// Changes the placement as `troupe component` does, and checks that the hosts follow their records.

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
