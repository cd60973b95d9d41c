#include "actors/volumes/operations.hpp"
#include "actors/volumes/volume_catalog.hpp"
#include "policies/volumes/move_group.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

// The annotation `local.troupe.dev/move` of each PersistentVolume records the phase. A copy named `.move-ID-NAME` is
// hidden: no release mounts it. At most one copy is visible at any time. The API server runs the first two phases, and
// the volume controller runs the others:
// - Copying: Relays changes into a hidden copy on the target, until a pass is short or stops shrinking.
// - Stopping: Blocks scheduling through the node affinity, and evicts the pods. The source hides its copy once it is
//   unmounted. The last pass follows.
// - Activating: Makes the copy on the volume's node visible, and unblocks scheduling.
// - Deleting: Deletes the other copy.
//
// One conditional update of the first volume enters `Activating`. A commit also changes the node, and a rollback does
// not. The other volumes follow that one. The controller rolls back a move that was not renewed for 75 seconds.

namespace troupe::actors::backup {

namespace {

constexpr std::chrono::milliseconds move_poll_interval{100};
constexpr std::chrono::seconds move_renewal_interval{10}, move_progress_interval{2};

/// Moves the volumes of one `move_group`.
class group_mover {
public:
  group_mover(volume_operation& operation, const api::json::object& request, policies::cluster::move_group group,
              api::object_ptr target)
      : operation_(operation), group_(std::move(group)), target_(std::move(target)),
        timeout_(std::clamp<std::int64_t>(api::int_at(request, {"timeoutSeconds"}, 300), 1, 86'400)),
        evicts_(!api::bool_at(request, {"disableEviction"})) {
    record_.id = fmt::format("{:016x}", operation.env->random()());
    record_.from = policies::volumes::node_of(*group_.volumes.front());
    record_.to = target_->name();
    for (const auto& volume : group_.volumes)
      record_.volumes.emplace_back(volume->name());
    const auto claim = corev1::persistent_volume(*group_.volumes.front()).spec().claim_ref();
    namespace_ = claim.ns();
    title_ = claim ? fmt::format("{}/{}", claim.ns(), claim.name()) : record_.volumes.front();
  }

  task<error_or<>> move_all() {
    error_or<> committed;
    try {
      co_await prepare();
      co_await begin();
      co_await copy_while_running();
      co_await stop_writers();
      co_await copy_all("copying the last changes");
      co_await store(record_.volumes.front(), write::commit);
    } catch (const std::runtime_error& thrown) {
      committed = troupe::failure(thrown.what());
    }
    if (!std::exchange(undecided_, false)) co_return committed;
    const std::string cause = committed ? "" : committed.error().message();
    try {
      const bool moved = co_await finish();
      if (moved) co_return error_or<>();
      co_return troupe::failure(fmt::format("{}. The data stays on node {}", cause, record_.from));
    } catch (const std::runtime_error& thrown) {
      co_return troupe::failure(fmt::format("{}{}{}. The cluster ends the move by itself; see the PVC's events", cause,
                                            committed ? "" : "; ", thrown.what()));
    }
  }

private:
  using stage = policies::volumes::volume_move::stage;
  using instant = std::chrono::steady_clock::time_point;
  enum class write : std::uint8_t { begin, renew, commit, roll_back };

  [[nodiscard]] instant now() const { return operation_.core->self().clock().now(); }
  void report(std::string_view text) const { operation_.progress(fmt::format("{}: {}", title_, text)); }

  [[nodiscard]] api::json::object arguments(const api::object& volume) const {
    return {{"id", record_.id},
            {"handle", policies::volumes::handle_of(volume)},
            {"volume", volume.name()},
            {"capacity", policies::volumes::capacity_of(volume).value()}};
  }

  /// Returns the state of this move in a volume.
  [[nodiscard]] std::optional<policies::volumes::volume_move> state_in(const api::object_ptr& volume) const {
    const auto state = volume ? policies::volumes::move_of(*volume) : std::nullopt;
    return state && state->id == record_.id ? state : std::nullopt;
  }

  /// Each write is conditional, so a commit and a rollback cannot both succeed.
  task<> store(std::string name, write kind) {
    for (int attempts_left = 20;; --attempts_left) {
      const auto volume = co_await operation_.find(volumes_path, "", name);
      if (!volume) throw command_error(fmt::format("the volume {} was deleted", name));
      const auto state = state_in(volume);
      const bool allowed = kind == write::begin ? !policies::volumes::is_moving(*volume) : state && !state->decided();
      if (!allowed && kind == write::roll_back) co_return;
      if (!allowed || (kind != write::roll_back && policies::volumes::node_of(*volume) != record_.from))
        throw command_error("the move timed out, or another operation changed the volume");
      api::json::object body(volume->body(), api::json::storage_ptr());
      if (kind == write::roll_back) record_.phase = stage::activating;
      policies::volumes::set_move(body, record_);
      if (kind == write::commit) policies::volumes::commit_move(body, record_, *target_);
      const auto reply = co_await operation_.api_client().resource(volumes_path).update(std::move(body));
      if (reply->ok()) co_return;
      if (reply->code != 409 || attempts_left == 0)
        throw command_error(fmt::format("update the volume {}: {}", name, reply->message()));
    }
  }

  task<> renew() {
    if (!undecided_ || now() - renewed_ < move_renewal_interval) co_return;
    renewed_ = now();
    co_await store(record_.volumes.front(), write::renew);
    const auto request = arguments(*group_.volumes.front());
    co_await operation_.call(record_.from, "move/renew", request, "");
    co_await operation_.call(record_.to, "move/renew", request, "");
  }

  task<> pause(instant since, std::string awaited) {
    if (now() - since > timeout_) throw command_error("timed out waiting for " + awaited);
    if (now() - since > move_progress_interval) report("waiting for " + awaited);
    co_await renew();
    co_await wait_for(*operation_.core, move_poll_interval);
  }

  /// Returns what to wait for, or an empty string if the pods are gone or, in a dry run, may be evicted.
  task<std::string> evict_pods(bool dry_run) {
    const auto pods = co_await list_table(operation_.api_client(), pods_path, namespace_);
    std::string awaited;
    for (const auto& pod : pods) {
      if (corev1::pod(*pod).spec().node_name() != record_.from || !group_.is_used_by(*pod)) continue;
      if (!dry_run && awaited.empty()) awaited = fmt::format("pod {} to stop", pod->name());
      if (pod->deleting() || (dry_run && !evicts_)) continue;
      const auto call = removal_of(*pod, dry_run);
      const auto reply = co_await operation_.api_client().execute(call);
      if (reply->code == 429)
        awaited = fmt::format("the PodDisruptionBudget of pod {}; --disable-eviction overrides it", pod->name());
      else if (!reply->ok() && reply->code != 404 && reply->code != 409)
        throw command_error(fmt::format("evict pod {}: {}", pod->name(), reply->message()));
    }
    co_return awaited;
  }

  [[nodiscard]] apiserver::call_ptr removal_of(const api::object& pod, bool dry_run) const {
    api::json::object options{{"preconditions", api::json::object{{"uid", pod.uid()}}}};
    if (!evicts_) return apiserver::remove(apiserver::admin(), pods_path, pod.key(), std::move(options));
    if (dry_run) api::ensure_array(options, "dryRun").emplace_back("All");
    return apiserver::create_subresource(apiserver::admin(), pods_path, pod.key(), "eviction",
                                         {{"apiVersion", "policy/v1"},
                                          {"kind", "Eviction"},
                                          {"metadata", {{"name", pod.name()}, {"namespace", pod.ns()}}},
                                          {"deleteOptions", std::move(options)}});
  }

  task<> await_evictions(bool dry_run) {
    for (const auto since = now();;) {
      const auto awaited = co_await evict_pods(dry_run);
      if (awaited.empty()) co_return;
      co_await pause(since, awaited);
    }
  }

  /// Finds the usual obstacles before anything changes.
  task<> prepare() {
    for (const auto& volume : group_.volumes) {
      auto request = arguments(*volume);
      const auto size = co_await operation_.call(record_.from, "move/measure", request, "");
      // The limit keeps a false size from overflowing the sum.
      const auto bytes = std::clamp<std::int64_t>(api::int_at(size.fields, {"bytes"}), 0, std::int64_t{1} << 48);
      estimated_bytes_ += bytes;
      is_estimate_complete_ = is_estimate_complete_ && api::bool_at(size.fields, {"complete"});
      request["bytes"] = bytes;
      co_await operation_.call(record_.to, "move/prepare", request, "");
    }
    co_await await_evictions(true);
  }

  task<> begin() {
    undecided_ = true;
    renewed_ = now();
    for (const auto& name : record_.volumes)
      co_await store(name, write::begin);
    // The deadline shows that a controller would clean up after a crash.
    for (const auto since = now();;) {
      const auto first = co_await operation_.find(volumes_path, "", record_.volumes.front());
      if (state_in(first).value_or(record_).deadline != 0) break;
      co_await pause(since, "the volume controller, which must run a release that can move volumes");
    }
    for (const auto& volume : group_.volumes) {
      const auto request = arguments(*volume);
      co_await operation_.call(record_.from, "move/send", request, "");
      co_await operation_.call(record_.to, "move/receive", request, "");
    }
  }

  task<> exchange(std::string node, const char* verb, api::json::object request, std::string data, agent_reply& reply) {
    reply = co_await operation_.call(node, verb, std::move(request), std::move(data));
  }

  /// One pass over all volumes. The source reads a chunk while the target writes the previous one.
  task<> copy_all(std::string activity) {
    report(activity);
    const auto started = now();
    auto reported = started;
    std::size_t sent_bytes = 0;
    for (const auto& volume : group_.volumes) {
      const auto request = arguments(*volume);
      agent_reply read, written;
      for (bool last = false; !last;) {
        last = api::bool_at(read.fields, {"done"});
        sent_bytes += read.data.size();
        if (now() - started > policies::cluster::volume_transfer_timeout(sent_bytes))
          throw command_error(fmt::format("timed out copying from node {} to node {}", record_.from, record_.to));
        std::vector<task<>> both;
        if (!read.data.empty())
          both.push_back(exchange(record_.to, "move/write", request, std::exchange(read.data, {}), written));
        if (!last) both.push_back(exchange(record_.from, "move/read", request, "", read));
        co_await when_all(std::move(both));
        co_await renew();
        if (now() - reported < move_progress_interval) continue;
        reported = now();
        report(fmt::format("{}: {} MiB sent, {} files read", activity, sent_bytes >> 20,
                           api::int_at(read.fields, {"files"})));
      }
      if (!api::bool_at(written.fields, {"done"})) throw command_error("the target did not confirm the copy");
    }
  }

  task<> copy_while_running() {
    auto activity = fmt::format("copying {}{} MiB to node {}", is_estimate_complete_ ? "" : "more than ",
                                estimated_bytes_ >> 20, record_.to);
    for (std::vector<api::duration> passes; policies::cluster::needs_another_pass(passes);) {
      const auto start = now();
      co_await copy_all(activity);
      passes.push_back(std::chrono::duration_cast<api::duration>(now() - start));
      activity = "copying changes";
    }
  }

  task<> stop_writers() {
    report("stopping its pods");
    record_.phase = stage::stopping;
    for (const auto& name : record_.volumes)
      co_await store(name, write::renew);
    // Only the node knows that the containers have stopped: a pod can be deleted by force.
    for (const auto& volume : group_.volumes)
      for (const auto since = now();;) {
        co_await await_evictions(false);
        const auto request = arguments(*volume);
        const auto reply = co_await operation_.call(record_.from, "move/hide", request, "");
        if (api::bool_at(reply.fields, {"hidden"})) break;
        co_await pause(since, "the source node to unmount the volume");
      }
  }

  /// Returns false if the node did not respond. It then releases the move after a timeout.
  task<bool> release(std::string node) {
    const auto request = arguments(*group_.volumes.front());
    try {
      co_await operation_.call(node, "move/end", request, "");
      co_return true;
    } catch (const std::runtime_error&) {
      co_return false;
    }
  }

  /// Rolls back unless the commit succeeded, and waits for the controller. Returns whether the volumes have moved.
  task<bool> finish() {
    co_await store(record_.volumes.front(), write::roll_back);
    const auto first = co_await operation_.find(volumes_path, "", record_.volumes.front());
    const bool moved = first && policies::volumes::node_of(*first) == record_.to;
    report(moved ? "switching nodes and deleting the source" : "rolling back");
    const bool source_responds = co_await release(record_.from);
    const bool target_responds = co_await release(record_.to);
    if (!moved && !(source_responds && target_responds)) co_return false;
    // A scheduler that lags may have bound another pod to the source, where it cannot start.
    evicts_ = false;
    const auto since = now();
    for (const auto& name : record_.volumes)
      for (;;) {
        if (moved) co_await evict_pods(false);
        const auto volume = co_await operation_.find(volumes_path, "", name);
        const auto state = state_in(volume);
        if (!state) break;
        const bool deleting = state->phase == stage::deleting;
        const auto awaited = fmt::format("node {} to {} its copy", deleting == moved ? record_.from : record_.to,
                                         deleting ? "delete" : "activate");
        co_await pause(since, awaited);
      }
    co_return moved;
  }

  volume_operation& operation_;
  policies::cluster::move_group group_;
  api::object_ptr target_;
  std::chrono::seconds timeout_;
  bool evicts_, undecided_ = false, is_estimate_complete_ = true;
  policies::volumes::volume_move record_;
  std::string namespace_, title_;
  std::int64_t estimated_bytes_ = 0;
  instant renewed_{};
};

task<api::object_ptr> node_for_move(const volume_operation& operation, std::string name) {
  api::object_ptr node;
  if (!name.empty()) node = co_await operation.find(nodes_path, "", name);
  if (!node) throw command_error(fmt::format("node \"{}\" does not exist; see 'kubectl get nodes'", name));
  co_return node;
}

/// Returns the names of the PersistentVolumes that a request selects.
task<std::set<std::string>> select_for_move(const volume_operation& operation, api::json::object request) {
  const std::string from(api::string_at(request, {"from"})), ns(api::string_at(request, {"namespace"})),
      name(api::string_at(request, {"claim"}));
  if (from.empty() == name.empty()) throw command_error("name either a PVC or, with --from, a node");
  std::string bound;
  if (from.empty()) {
    const auto claim = co_await operation.find(claims_path, ns, name);
    if (!claim) throw command_error(fmt::format("PVC {}/{} does not exist; see 'troupe volume list'", ns, name));
    if (policies::volumes::is_bound(*claim)) bound = corev1::persistent_volume_claim(*claim).spec().volume_name();
  } else {
    co_await node_for_move(operation, from);
  }
  const auto all = co_await list_table(operation.api_client(), volumes_path, "");
  std::set<std::string> names;
  for (const auto& volume : all)
    if (policies::volumes::is_local(*volume) &&
        (from.empty() ? volume->name() == bound : policies::volumes::node_of(*volume) == from))
      names.emplace(volume->name());
  if (from.empty() && names.empty())
    throw command_error(fmt::format("PVC {}/{} is not bound to a volume of local.troupe.dev", ns, name));
  co_return names;
}

api::json::object move_result(const api::object& volume, const std::string& to, const error_or<>& moved) {
  const auto claim = corev1::persistent_volume(volume).spec().claim_ref();
  api::json::object item{{"namespace", claim.ns()},
                         {"claim", claim.name()},
                         {"volume", volume.name()},
                         {"from", policies::volumes::node_of(volume)},
                         {"to", to}};
  if (!moved) item["error"] = moved.error().message();
  return item;
}

} // namespace

task<api::json::object> move_volumes(volume_operation& operation, api::json::object request) {
  const std::string to(api::string_at(request, {"to"}));
  co_await node_for_move(operation, to);
  auto pending = co_await select_for_move(operation, request);
  api::json::object result;
  auto& items = api::ensure_array(result, "items");
  while (!pending.empty()) {
    policies::cluster::move_inputs inputs;
    inputs.force = api::bool_at(request, {"force"});
    inputs.target = co_await node_for_move(operation, to);
    auto listed = co_await list_table(operation.api_client(), volumes_path, "");
    inputs.volumes.assign(listed.begin(), listed.end());
    listed = co_await list_table(operation.api_client(), pods_path, "");
    inputs.pods.assign(listed.begin(), listed.end());
    listed = {};
    const auto name = pending.extract(pending.begin()).value();
    const auto found = std::ranges::find_if(inputs.volumes, [&](const auto& each) { return each->name() == name; });
    if (found == inputs.volumes.end()) continue; // It was deleted, for example with an evicted pod.
    if (policies::volumes::node_of(**found) == to && !policies::volumes::is_moving(**found)) {
      items.push_back(move_result(**found, to, {}));
      continue;
    }
    const auto group = policies::cluster::group_to_move(*found, inputs);
    inputs.pods.clear();
    auto moved = group.movable;
    group_mover mover(operation, request, group, inputs.target);
    if (moved) moved = co_await mover.move_all();
    for (const auto& volume : group.volumes) {
      pending.erase(std::string(volume->name()));
      items.push_back(move_result(*volume, to, moved));
    }
  }
  co_return result;
}

} // namespace troupe::actors::backup
