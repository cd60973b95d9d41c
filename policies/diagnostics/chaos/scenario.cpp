#include "policies/diagnostics/chaos/scenario.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/documents/words.hpp"
#include "policies/api/json.hpp"
#include "policies/diagnostics/chaos/faults.hpp"
#include "policies/diagnostics/chaos/liveness.hpp"
#include "policies/diagnostics/chaos/placement.hpp"
#include "policies/diagnostics/chaos/reader.hpp"
#include "policies/diagnostics/inspector/actor_names.hpp"
#include "policies/framework/units.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <functional>
#include <span>

namespace troupe::policies::chaos {

namespace {

namespace json = api::json;

constexpr std::pair<fault_kind, std::string_view> names[] = {{fault_kind::crash, "crash"},
                                                             {fault_kind::power, "power"},
                                                             {fault_kind::pause, "pause"},
                                                             {fault_kind::cut, "cut"},
                                                             {fault_kind::one_way, "oneWay"},
                                                             {fault_kind::isolate, "isolate"},
                                                             {fault_kind::split, "split"},
                                                             {fault_kind::slow, "slow"},
                                                             {fault_kind::reset, "reset"},
                                                             {fault_kind::skew, "skew"},
                                                             {fault_kind::slow_disk, "slowDisk"},
                                                             {fault_kind::full_disk, "fullDisk"},
                                                             {fault_kind::failing_sync, "failingSync"},
                                                             {fault_kind::bit_rot, "bitRot"},
                                                             {fault_kind::slow_actor, "slowActor"},
                                                             {fault_kind::container_kill, "containerKill"},
                                                             {fault_kind::loss, "loss"},
                                                             {fault_kind::add_component, "addComponent"},
                                                             {fault_kind::remove_component, "removeComponent"},
                                                             {fault_kind::move_component, "moveComponent"},
                                                             {fault_kind::lost_store, "lostStore"},
                                                             {fault_kind::lost_shard, "lostShard"},
                                                             {fault_kind::damaged_file, "damagedFile"},
                                                             {fault_kind::interrupted_write, "interruptedWrite"},
                                                             {fault_kind::failing_write, "failingWrite"},
                                                             {fault_kind::hung_disk, "hungDisk"},
                                                             {fault_kind::new_address, "newAddress"},
                                                             {fault_kind::slow_link, "slowLink"},
                                                             {fault_kind::low_memory, "lowMemory"},
                                                             {fault_kind::restart_loop, "restartLoop"},
                                                             {fault_kind::disk_rollback, "diskRollback"},
                                                             {fault_kind::stale_clone, "staleClone"},
                                                             {fault_kind::restore, "restore"},
                                                             {fault_kind::old_release, "oldRelease"},
                                                             {fault_kind::move_resource, "moveResource"}};

/// Lists all faults if none has a similar name. `advice_for` omits a list of this length.
std::string advice_for_fault(std::string_view name) {
  std::vector<std::string> known;
  for (auto& each : names)
    known.emplace_back(each.second);
  const auto advice = documents::advice_for(name, known);
  return advice.empty() ? "valid values: " + troupe::text::join(known, ", ") : advice;
}

std::uint64_t node_of(std::string_view name, const shape& nodes) {
  for (std::uint64_t n = 1; n <= nodes.control_plane + nodes.workers; ++n)
    if (name == node_name(n, nodes)) return n;
  return 0;
}

reader::field node_field(reader& r, std::uint64_t& to, const shape& nodes) {
  return [&](const std::string& path, const json::value& v) {
    to = v.is_string() ? node_of(v.get_string(), nodes) : 0;
    if (to == 0) r.fail(path, "is not a node of the cluster: nodes are named master<n> and worker<n>");
  };
}

reader::field component_field(reader& r, std::optional<cluster::component>& to) {
  return [&](const std::string& path, const json::value& v) {
    const auto name = v.is_string() ? std::string_view(v.get_string()) : std::string_view{};
    std::vector<std::string> known;
    for (const auto& row : cluster::component_table()) {
      if (!cluster::placeable_components.has(row.id)) continue;
      known.emplace_back(row.name);
      if (row.name == name) to = row.id;
    }
    if (!to) r.fail(path, "is not a component", documents::advice_for(name, known));
  };
}

/// Reads a field that has two valid values.
reader::field switch_field(reader& r, bool& to, const char* off, const char* on) {
  return [&r, &to, off, on](const std::string& path, const json::value& v) {
    to = v == on;
    if (!to && v != off) r.fail(path, fmt::format("is neither {} nor {}", off, on));
  };
}

/// Reads one of `known`, and passes its index to `found`.
reader::field choice_field(reader& r, std::span<const std::string_view> known, std::function<void(std::size_t)> found) {
  return [&r, known, found = std::move(found)](const std::string& path, const json::value& v) {
    const auto name = scalar_text(v);
    const auto match = std::ranges::find(known, name);
    if (match != known.end()) return found(static_cast<std::size_t>(match - known.begin()));
    r.fail(path, "is not a known name", documents::advice_for(name, {known.begin(), known.end()}));
  };
}

template <class Enum> reader::field set_field(reader& r, std::span<const std::string_view> known, std::set<Enum>& to) {
  return r.list(choice_field(r, known, [&to](std::size_t index) { to.insert(static_cast<Enum>(index)); }));
}

reader::field watched_resources_field(reader& r, std::vector<std::string>& to) {
  static constexpr std::array<std::string_view, 4> known{movable_resources[0], movable_resources[1],
                                                         movable_resources[2], "pods"};
  return [&r, &to](const std::string& path, const json::value& v) {
    to.clear();
    r.list(choice_field(r, known, [&to](std::size_t index) { to.emplace_back(known.at(index)); }))(path, v);
  };
}

void check_resource_move(reader& r, const std::string& path, const fault& f, const shape& nodes) {
  if ((f.what == fault_kind::move_resource) == f.resource.empty())
    r.fail(path, "must have a resource if and only if its fault is moveResource");
  if (f.shard >= nodes.shards) r.fail(path, "has a shard that does not exist", "increase cluster.shards");
}

void read_fault(reader& r, const std::string& path, const json::value& item, scenario& out) {
  fault f;
  auto by = [&](const std::string& at, const json::value& v) {
    auto share = read_share(v.is_string() ? std::string_view(v.get_string()) : std::string_view{});
    if (share)
      f.percent = *share;
    else
      r.signed_duration(f.amount_ms)(at, v);
  };
  r.object(path, item,
           {{"at", r.duration(f.at_ms)},
            {"for", r.duration(f.for_ms)},
            {"by", by},
            {"actor", r.text(f.actor)},
            {"component", component_field(r, f.component)},
            {"resource", choice_field(r, movable_resources, [&](auto i) { f.resource = movable_resources.at(i); })},
            {"shard", r.number(f.shard)},
            {"node", node_field(r, f.node, out.cluster)},
            {"other", node_field(r, f.other, out.cluster)},
            {"side",
             [&](const std::string& at, const json::value& list) {
               if (!list.is_array()) return r.fail(at, "is not a list");
               for (auto& n : list.get_array()) {
                 std::uint64_t id = 0;
                 node_field(r, id, out.cluster)(at, n);
                 f.side.insert(id);
               }
             }},
            {"fault", [&](const std::string& at, const json::value& name) {
               auto kind = name.is_string() ? read_fault_kind(name.get_string()) : std::nullopt;
               if (kind)
                 f.what = *kind;
               else
                 r.fail(at, "is not a known fault",
                        advice_for_fault(name.is_string() ? std::string_view(name.get_string()) : ""));
             }}});
  f.actor = inspection::current_name(f.actor);
  bool everywhere = f.what == fault_kind::slow || f.what == fault_kind::split || f.what == fault_kind::move_resource;
  bool pair = f.what == fault_kind::cut || f.what == fault_kind::one_way || f.what == fault_kind::move_component;
  if (!everywhere && f.node == 0) r.fail(path, "has a fault without a node");
  if ((f.what == fault_kind::slow_link || f.what == fault_kind::restart_loop) && f.amount_ms <= 0)
    r.fail(path, "has a fault that needs a positive duration in 'by'");
  if (needs_store(f.what) && f.node > out.cluster.control_plane)
    r.fail(path, "has a disk fault on a node without a store");
  if (f.what == fault_kind::slow_actor && f.actor.empty()) r.fail(path, "has a slow actor without the actor's name");
  if (f.what == fault_kind::loss && f.percent == 0) r.fail(path, "has a loss without a percentage such as 20%");
  if (f.what != fault_kind::loss && f.percent > 0) r.fail(path, "has a percentage on a fault that is not a loss");
  if (pair && f.other == 0) r.fail(path, "has a fault between two nodes without the second node");
  if (f.what == fault_kind::split && f.side.empty()) r.fail(path, "has a split without a side");
  if (changes_placement(f.what) && !f.component) r.fail(path, "has a change of placement without a component");
  if (!changes_placement(f.what) && f.component) r.fail(path, "has a component on a fault that does not take one");
  check_resource_move(r, path, f, out.cluster);
  out.schedule.push_back(std::move(f));
}

reader::field weights_field(reader& r, std::map<fault_kind, std::uint32_t>& to) {
  return [&](const std::string& at, const json::value& kinds) {
    if (!kinds.is_object()) return r.fail(at, "is not a mapping");
    for (auto& m : kinds.get_object()) {
      const auto path = at + "." + std::string(m.key());
      const auto kind = read_fault_kind(m.key());
      if (!kind) return r.fail(path, "is not a known fault", advice_for_fault(m.key()));
      if (kind == fault_kind::move_resource) return r.fail(path, "cannot be random", "add it to faults.schedule");
      r.number(to[*kind], 1)(path, m.value());
    }
  };
}

void read_lasting(reader& r, const std::string& path, const json::value& v, lasting_faults& out) {
  out.for_ms = 45'000;
  r.object(path, v,
           {{"for", r.duration(out.for_ms)},
            {"progress", r.duration(out.progress_ms)},
            {"detection", r.duration(out.detection_ms)},
            {"kinds", weights_field(r, out.weights)}});
  const auto possible = lasting_kinds();
  for (const auto& each : out.weights)
    if (std::ranges::find(possible, each.first) == possible.end())
      r.fail(fmt::format("{}.kinds.{}", path, text(each.first)), "cannot be a lasting fault");
  if (out.weights.empty())
    for (const auto kind : possible)
      out.weights[kind] = 1;
  if (out.progress_ms < 1'000) r.fail(path + ".progress", "is less than 1s");
  if (out.for_ms < std::max(out.progress_ms, out.detection_ms))
    r.fail(path, "ends before the deadline for progress or detection", "increase 'for'");
}

void read_random(reader& r, const std::string& path, const json::value& v, fault_mix& out) {
  r.object(path, v,
           {{"every", r.duration(out.every_ms)},
            {"shortest", r.duration(out.for_min_ms)},
            {"longest", r.duration(out.for_max_ms)},
            {"durations", switch_field(r, out.near_timeouts, "uniform", "timeouts")},
            {"controlPlanePercent", r.number(out.control_plane_percent)},
            {"kinds", weights_field(r, out.weights)}});
  if (out.for_max_ms < out.for_min_ms) r.fail(path, "has faults whose maximum duration is less than their minimum");
}

void read_workload(reader& r, const std::string& path, const json::value& v, workload& out) {
  reader::field_map parts;
  parts["owner"] = r.load(out.owner.every_ms, 10'000,
                          {{"every", r.duration(out.owner.every_ms)}, {"most", r.number(out.owner.most, 1)}});
  parts["registers"] = r.load(out.registers.clients, 4,
                              {{"keys", r.number(out.registers.keys, 1)},
                               {"clients", r.number(out.registers.clients)},
                               {"every", r.duration(out.registers.every_ms)}});
  parts["rollouts"] = r.load(out.rollouts.deployments, 1,
                             {{"deployments", r.number(out.rollouts.deployments)},
                              {"replicas", r.number(out.rollouts.replicas)},
                              {"every", r.duration(out.rollouts.every_ms)}});
  parts["handwritten"] = r.load(out.handwritten.sets, 1, {{"sets", r.number(out.handwritten.sets)}});
  parts["steady"] =
      r.load(out.steady.deployments, 1,
             {{"deployments", r.number(out.steady.deployments)}, {"replicas", r.number(out.steady.replicas)}});
  parts["statefulSets"] = r.load(out.identities.sets, 1,
                                 {{"sets", r.number(out.identities.sets)},
                                  {"replicas", r.number(out.identities.replicas)},
                                  {"claims", r.number(out.identities.claims)},
                                  {"every", r.duration(out.identities.every_ms)}});
  parts["daemonSets"] =
      r.load(out.daemons.sets, 1, {{"sets", r.number(out.daemons.sets)}, {"every", r.duration(out.daemons.every_ms)}});
  parts["types"] = r.load(out.types.every_ms, 5'000,
                          {{"every", r.duration(out.types.every_ms)}, {"objects", r.number(out.types.objects)}});
  parts["autoscalers"] =
      r.load(out.autoscalers.sets, 1,
             {{"sets", r.number(out.autoscalers.sets)}, {"every", r.duration(out.autoscalers.every_ms)}});
  parts["jobs"] = r.load(out.jobs.every_ms, 10'000,
                         {{"every", r.duration(out.jobs.every_ms)},
                          {"jobs", r.number(out.jobs.jobs, 1)},
                          {"pods", r.number(out.jobs.pods, 1)}});
  parts["namespaces"] =
      r.load(out.namespaces.every_ms, 10'000,
             {{"every", r.duration(out.namespaces.every_ms)}, {"objects", r.number(out.namespaces.objects)}});
  parts["watches"] = r.load(out.watches.clients, 4,
                            {{"clients", r.number(out.watches.clients)},
                             {"every", r.duration(out.watches.every_ms)},
                             {"resources", watched_resources_field(r, out.watches.resources)}});
  parts["strangers"] = r.load(out.strangers.pods, 1, {{"pods", r.number(out.strangers.pods)}});
  const auto periodic = [&r](periodic_load& load, reader::field_map fields = {}) {
    fields["every"] = r.duration(load.every_ms);
    return r.load(load.every_ms, 5'000, std::move(fields));
  };
  parts["guards"] = periodic(out.guards);
  parts["bursts"] = periodic(out.bursts, {{"objects", r.number(out.bursts.objects, 1)}});
  parts["competingPods"] = periodic(out.competing_pods, {{"pods", r.number(out.competing_pods.objects, 1)}});
  parts["oneShotJobs"] = periodic(out.one_shot_jobs);
  parts["revocations"] = periodic(out.revocations);
  parts["unusualValues"] = periodic(out.unusual_values);
  parts["secrets"] = periodic(out.secrets);
  parts["rotations"] = periodic(out.rotations);
  parts["settingChanges"] = periodic(out.setting_changes);
  r.object(path, v, parts);
}

} // namespace

std::string_view text(fault_kind k) noexcept {
  for (auto& [kind, name] : names)
    if (kind == k) return name;
  return "";
}

std::optional<fault_kind> read_fault_kind(std::string_view name) noexcept {
  for (auto& [kind, n] : names)
    if (documents::same_word(n, name)) return kind;
  return std::nullopt;
}

std::string_view text(pod_kind k) noexcept { return k == pod_kind::embedded ? "embedded" : "hollow"; }

std::optional<pod_kind> read_pod_kind(std::string_view name) noexcept {
  for (auto kind : {pod_kind::hollow, pod_kind::embedded})
    if (documents::same_word(name, text(kind))) return kind;
  return std::nullopt;
}

bool needs_store(fault_kind k) noexcept {
  return k == fault_kind::slow_disk || k == fault_kind::failing_write || k == fault_kind::failing_sync ||
         k == fault_kind::bit_rot || k == fault_kind::lost_store || k == fault_kind::lost_shard ||
         k == fault_kind::restore;
}

const std::set<std::string>& known_checks() {
  static const std::set<std::string> all{"writes",     "watches",   "leaders", "members",  "bindings",    "identities",
                                         "finalizers", "owners",    "surge",   "leaks",    "convergence", "autoscaling",
                                         "placement",  "informers", "jobs",    "capacity", "access",      "clocks",
                                         "progress",   "detection", "clones"};
  return all;
}

namespace {

scenario read_all(reader& r, const json::object& document) {
  scenario out;
  // The cluster goes first: other fields name its nodes.
  if (auto* c = document.if_contains("cluster"))
    r.object("cluster", *c,
             {{"controlPlane", r.number(out.cluster.control_plane, 1)},
              {"workers", r.number(out.cluster.workers)},
              {"shards", r.number(out.cluster.shards, 1)},
              {"placement", switch_field(r, out.cluster.random_placement, "roles", "random")},
              {"limits", switch_field(r, out.cluster.tiny_limits, "default", "tiny")},
              {"runtime", [&](const std::string& at, const json::value& v) {
                 auto kind = v.is_string() ? read_pod_kind(v.get_string()) : std::nullopt;
                 if (kind)
                   out.cluster.pods = *kind;
                 else
                   r.fail(at, "is neither hollow nor embedded");
               }}});
  r.object(
      "", json::value(document),
      {{"name", r.text(out.name)},
       {"description", r.text(out.description)},
       {"cluster", [](const std::string&, const json::value&) {}},
       {"run", r.duration(out.run_ms)},
       {"ready", r.duration(out.ready_ms)},
       {"converge", r.duration(out.converge_ms)},
       {"failovers", switch_field(r, out.forbids_failovers, "allowed", "forbidden")},
       {"features", set_field(r, feature_names, out.features)},
       {"workload", [&](const std::string& at, const json::value& v) { read_workload(r, at, v, out.load); }},
       {"faults",
        [&](const std::string& at, const json::value& v) {
          r.object(
              at, v,
              {{"random", [&](const std::string& p, const json::value& x) { read_random(r, p, x, out.random); }},
               {"lasting", [&](const std::string& p, const json::value& x) { read_lasting(r, p, x, out.lasting); }},
               {"schedule", r.list([&](const std::string& p, const json::value& x) { read_fault(r, p, x, out); })}});
        }},
       {"checks", [&](const std::string& at, const json::value& v) {
          if (!v.is_array()) return r.fail(at, "is not a list");
          for (auto& name : v.get_array()) {
            const std::string said(name.is_string() ? std::string_view(name.get_string()) : "");
            auto& all = known_checks();
            auto known = std::find_if(all.begin(), all.end(), [&](auto& c) { return documents::same_word(c, said); });
            if (known == all.end())
              return r.fail(at, "has a check that does not exist",
                            documents::advice_for(said, {all.begin(), all.end()}));
            out.checks.insert(*known);
          }
        }}});
  if (out.cluster.shards > 3) r.fail("cluster.shards", "is greater than 3");
  if (out.name.empty()) r.fail("name", "is missing");
  if (out.load.owner.every_ms > 0 && (out.cluster.random_placement || changes_placement(out)))
    r.fail("workload.owner", "needs the placement by roles", "remove it, or remove what changes the placement");
  if (!out.features.empty() && (!out.schedule.empty() || out.lasting.for_ms > 0 || out.load.owner.every_ms > 0))
    r.fail("features", "lets the seed choose the nodes", "remove faults.schedule, faults.lasting and workload.owner");
  const bool voters_vary = out.cluster.shards > 1 && out.cluster.control_plane != 3;
  if (out.lasting.for_ms > 0 && (out.load.owner.every_ms > 0 || changes_placement(out) || voters_vary))
    r.fail("faults.lasting", "needs a fixed majority",
           "remove workload.owner and changes of placement, and use several shards only with controlPlane: 3");
  return out;
}

} // namespace

error_or<scenario> read_scenario(const json::object& document) {
  reader r;
  auto out = read_all(r, document);
  if (!r.wrong.empty()) return tl::make_unexpected(r.wrong);
  return out;
}

error_or<scenario> read_scenario(const documents::document& document) {
  reader r;
  auto* object = document.value().if_object();
  if (!object) return tl::make_unexpected(document.wrong("", "the scenario is not a mapping").text());
  auto out = read_all(r, *object);
  if (!r.wrong.empty()) return tl::make_unexpected(document.wrong(r.wrong_at, r.wrong).text());
  return out;
}

// Durations and shares as people write them.

error_or<std::uint64_t> read_duration(std::string_view text) {
  const auto value = units::parse(text, units::durations(units::millisecond, 0, 7 * units::day));
  if (!value) return failure(value.error());
  return static_cast<std::uint64_t>(*value / units::millisecond);
}

error_or<std::uint32_t> read_share(std::string_view text) {
  std::uint32_t n = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), n);
  const bool right = error == std::errc{} && std::string_view(end, text.data() + text.size()) == "%";
  if (right && n >= 1 && n <= 100) return n;
  return failure(fmt::format("\"{}\" is not a percentage from 1% to 100%", text));
}

std::string duration_text(std::uint64_t ms) {
  if (ms == 0 || ms % 1'000 != 0) return fmt::format("{}ms", ms);
  const auto s = ms / 1'000;
  std::string out;
  for (auto [number, unit] : {std::pair(s / 3'600, 'h'), {s / 60 % 60, 'm'}, {s % 60, 's'}})
    if (number > 0) out += fmt::format("{}{}", number, unit);
  return out;
}

error_or<std::int64_t> read_signed_duration(std::string_view text) {
  constexpr auto longest = units::day * 365 * 50; // Clocks can be wrong by decades.
  const auto value = units::parse(text, units::durations(units::millisecond, -longest, longest));
  if (!value) return failure(value.error());
  return *value / units::millisecond;
}

} // namespace troupe::policies::chaos
