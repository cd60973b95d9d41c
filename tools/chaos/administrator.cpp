#include "tools/chaos/administrator.hpp"
#include "actors/cluster/lifecycle/node_keys.hpp"
#include "actors/cluster/settings/host_settings.hpp"
#include "actors/diagnostics/simulation/registry.hpp"
#include "policies/api/json.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include "policies/diagnostics/chaos/owner.hpp"
#include "policies/diagnostics/chaos/placement.hpp"
#include "policies/store/interface/autopilot.hpp"
#include "policies/text/base64.hpp"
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

/// Returns the generation that the node has applied, according to a response to `GET components`.
std::int64_t applied_generation(const actors::join::answer& response, std::uint64_t node) {
  const auto body = api::parse_or_null(response.body);
  for (const auto& item : api::list_at(body, {"items"}))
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
    if (response.code == 409 || run_.world().is_purged(f.node)) return;
    if (response.code != 200) return run_.hold("placement", "a valid change of placement failed: " + response.body);
    ++run_.results().placement_changes;
    run_.took_effect(policies::chaos::feature::moves);
    if (f.what == fault_kind::move_component)
      finish_move(f, api::int_at(api::parse_or_null(response.body), {"generation"}), run_.now_ms() + move_timeout_ms);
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
    if (run_.now_ms() >= deadline_ms || run_.world().is_purged(f.node)) return;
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

namespace {

constexpr std::uint64_t maintenance_poll_ms = 500;
const actors::apiserver::resource_path secret_type{"", "v1", "secrets"};

/// The first of these restarts the process, and the second only a component.
constexpr std::pair<const char*, component> changed_settings[] = {
    {"tls-san", component::apiserver}, {"node-monitor-grace-period", component::controller_manager}};

/// Returns what must be equal on all hosts that have it.
std::map<std::string, std::string> shared_state_of(const actors::cluster::running_node& node) {
  const auto keys = node.loaded->get();
  std::map<std::string, std::string> out{{"ca.crt", keys->authority_pem}};
  if (node.config.runs(component::apiserver))
    out.insert({{"ca.key", keys->files.authority_key}, {"sa.key", keys->files.service_account_key}});
  auto values = node.config.options.get<actors::cluster::host_settings_ptr>()->current().values;
  for (const auto& [name, user] : changed_settings)
    if (node.config.runs(user)) out[name] = values[name];
  return out;
}

} // namespace

void maintenance::poll(const actors::join::question& request, const std::function<bool(const json::value&)>& is_done) {
  polling_.try_emplace(request.path, "no response");
  admin_.ask(request, [=, this](const actors::join::answer& response) {
    polling_.erase(request.path);
    auto status = api::parse_or_null(response.body);
    if (response.code == 200 && is_done(status)) return;
    for (const auto* bulky : {"settings", "authority"})
      if (status.is_object()) status.get_object().erase(bulky);
    polling_[request.path] = json::serialize(status);
    admin_.resume_after(maintenance_poll_ms, [=, this] { poll(request, is_done); });
  });
}

void maintenance::add_shards() {
  poll({"GET", "store/shards"}, [this](const json::value& status) {
    const auto& shards = api::list_at(status, {"shards"});
    if (shards.empty() || !api::list_at(status, {"moves"}).empty()) return false;
    const auto last = shards.size() - 1;
    const auto next = [this](const json::value&) {
      add_shards();
      return true;
    };
    if (api::list_at(shards.back(), {"types"}).empty())
      poll({"POST", "store/shards/moves",
            json::serialize(json::object{{"type", policies::chaos::movable_resources.at(last)}, {"to", last}})},
           next);
    else if (shards.size() < run_.scenario().cluster.shards)
      poll({"POST", "store/shards", "{}"}, next);
    else
      return std::ranges::none_of(shards, [](const auto& each) { return api::bool_at(each, {"placing"}); });
    return true;
  });
}

void maintenance::move_resource(const policies::chaos::fault& f) {
  moves_.push_back(f);
  if (moves_.size() == 1) advance_moves(false);
}

/// Follows the map in the mirror, because a request for it would wait for a paused server.
void maintenance::advance_moves(bool is_requested) {
  const auto& map = run_.store().shard_map();
  const auto& next = moves_.front();
  const bool is_moving = map.move_of(next.resource) != nullptr;
  if (!is_moving && shard_of(map, next.resource) == next.shard) {
    if (is_requested) run_.took_effect(policies::chaos::feature::moves);
    moves_.pop_front();
    if (!moves_.empty()) advance_moves(false);
    return;
  }
  if (auto* server = run_.world().any_control_plane(); server && !is_moving) {
    const auto body = json::serialize(json::object{{"type", next.resource}, {"to", next.shard}});
    // The request is repeated until the map shows the move, so its response does not matter.
    actors::simulation::ask_registrar(*server, {"POST", "store/shards/moves", body}, call_limit, [](const auto*) {});
  }
  admin_.resume_after(maintenance_poll_ms, [this] { advance_moves(true); });
}

void maintenance::history_replaced() {
  std::erase_if(secrets_, [this](const auto& name) { return !run_.store().last("/registry/secrets/default/" + name); });
}

void maintenance::repeat(const policies::chaos::periodic_load& load, void (maintenance::*action)()) {
  if (load.every_ms == 0) return;
  run_.after_about(load.every_ms, [=, this] {
    (this->*action)();
    repeat(load, action);
  });
}

void maintenance::schedule() {
  repeat(run_.load().secrets, &maintenance::write_secret);
  repeat(run_.load().rotations, &maintenance::rotate);
  repeat(run_.load().setting_changes, &maintenance::change_setting);
}

void maintenance::write_secret() {
  const auto name = fmt::format("secret-{}", run_.next_token());
  json::object secret{
      {"apiVersion", "v1"}, {"kind", "Secret"}, {"metadata", {{"name", name}, {"namespace", "default"}}}};
  secret["data"].emplace_object()["value"] = text::encode_base64(name);
  run_.create_object(secret_type, std::move(secret), [this, name](const api_reply&) { secrets_.insert(name); });
}

void maintenance::read_secrets() {
  run_.send_with_retries(
      actors::apiserver::list(actors::apiserver::admin(), secret_type), [this](const api_reply& list) {
        for (const auto& secret : list.items)
          if (api::string_at(secret->body(), {"data", "value"}) == text::encode_base64(secret->name()))
            secrets_.erase(std::string(secret->name()));
        if (!secrets_.empty())
          run_.hold("writes", fmt::format("the acknowledged Secret {} does not read back", *secrets_.begin()));
      });
}

void maintenance::rotate() {
  constexpr std::string_view first_steps[] = {"add-ca", "add-ca", "add-service-account-key", "add-encryption-secret"};
  if (std::exchange(is_rotating_, true)) return;
  const auto first = first_steps[run_.chance().below(std::size(first_steps))];
  advance_rotation(first, run_.chance().percent(20));
}

void maintenance::advance_rotation(std::string_view first_step, bool cancels) {
  poll({"POST", "keys", "{}"}, [=, this](const json::value& status) {
    checks_.expect_trouble(0);
    const auto version = api::int_at(status, {"version"});
    const auto* next = policies::joining::step_after(api::string_at(status, {"step"}));
    const bool cancels_now = cancels && next != nullptr && run_.chance().percent(30);
    if (!cancels_now && !api::list_at(status, {"pending"}).empty()) return false;
    if (next == nullptr && version > key_version_) {
      key_version_ = version;
      is_rotating_ = false;
      ++run_.results().rotations;
      run_.took_effect(policies::chaos::feature::rotation);
      return true;
    }
    json::object request{{"step", next != nullptr ? next->name : first_step},
                         {"after", version},
                         {"canceled", api::bool_at(status, {"canceled"})}};
    if (cancels_now) request["step"] = "cancel";
    admin_.ask({"POST", "keys", json::serialize(request)}, [=, this](const actors::join::answer&) {
      admin_.resume_after(maintenance_poll_ms, [=, this] { advance_rotation(first_step, cancels && !cancels_now); });
    });
    return true;
  });
}

void maintenance::change_setting() {
  if (std::exchange(is_changing_settings_, true)) return;
  const auto which = run_.chance().below(std::size(changed_settings));
  const std::string name = changed_settings[which].first;
  const auto number = run_.chance().between(30, 49); // Hosts do not receive the default, which is 50s.
  const auto value = which == 0 ? fmt::format("api-{}.example", number) : fmt::format("{}s", number);
  const auto has_ended = [=, this](const json::value& status) {
    checks_.expect_trouble(0);
    const auto phase = api::string_at(status, {"phase"});
    if (phase == "Complete") {
      settings_[name] = value;
      ++run_.results().setting_changes;
    }
    if (phase == "Reverted") settings_.erase(name); // The next change tries the value again.
    is_changing_settings_ = phase != "Complete" && phase != "Reverted";
    return !is_changing_settings_;
  };
  json::object request;
  request["set"].emplace_object()[name] = value;
  poll({"POST", "settings", json::serialize(request)}, [=, this](const json::value&) {
    poll({"GET", "settings"}, has_ended);
    return true;
  });
}

void maintenance::verify() {
  poll({"GET", "store"}, [this](const json::value& status) {
    if (!api::list_at(status, {"degraded"}).empty()) return false;
    if (!secrets_.empty()) read_secrets();
    return true;
  });
}

void maintenance::waiting(std::vector<std::string>& out) const {
  for (const auto& [path, response] : polling_)
    out.push_back(fmt::format("/troupe/v1/{} reports {}", path, response));
  for (const auto& move : run_.store().shard_map().moves)
    out.push_back(fmt::format("{} are moving from shard {} to {}", move.type, move.from, move.to));
  auto expected = settings_;
  for (std::uint64_t id = 1; id <= run_.world().size(); ++id) {
    if (run_.world().is_purged(id)) continue;
    const auto* host = run_.world().at(id);
    if (host == nullptr || !host->ready()) {
      const auto& error = run_.world().failure(id);
      out.push_back(fmt::format("{} is not ready{}{}", run_.world().name(id), error.empty() ? "" : ": ", error));
    } else if (out.empty()) {
      for (const auto& [name, value] : shared_state_of(*host->node())) {
        if (expected.try_emplace(name, value).first->second != value)
          out.push_back(fmt::format("{} uses a different {}", host->name(), name));
        if (name.find('.') != std::string::npos &&
            run_.world().node_files(id).load(fmt::format("{}/pki/{}", host->node()->config.data_dir, name)) != value)
          out.push_back(fmt::format("{} has not saved its {}", host->name(), name));
      }
    }
  }
}

} // namespace troupe::tools::chaos
