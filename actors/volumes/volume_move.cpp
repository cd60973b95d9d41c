#include "actors/volumes/operations.hpp"
#include "actors/volumes/volume_catalog.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/volumes/interface/move_messages.hpp"
#include "policies/volumes/move_coordinator.hpp"
#include "policies/volumes/move_group.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::actors::backup {

namespace {

using policies::cluster::move_coordinator;
using policies::cluster::move_step;
using policies::cluster::transfer_request;
using policies::cluster::transfer_response;

constexpr std::chrono::milliseconds move_retry_interval{100};
constexpr std::chrono::seconds move_renewal_interval{10}, move_progress_interval{2};

policies::volumes::volume_move new_move_record(const policies::cluster::move_group& group, const api::object& target,
                                               std::uint64_t random) {
  policies::volumes::volume_move record{.id = fmt::format("{:016x}", random),
                                        .from = std::string(policies::volumes::node_of(*group.volumes.front())),
                                        .to = std::string(target.name())};
  for (const auto& volume : group.volumes)
    record.volumes.emplace_back(volume->name());
  return record;
}

/// Performs the steps of a `move_coordinator` for the volumes of one `move_group`.
class group_mover {
public:
  group_mover(volume_operation& operation, const policies::cluster::move_request& request,
              policies::cluster::move_group group, const api::object_ptr& target)
      : operation_(operation), group_(std::move(group)),
        move_(new_move_record(group_, *target, operation.env->random()()), target), timeout_(request.timeout),
        evicts_(request.evicts) {
    const auto claim = corev1::persistent_volume(*group_.volumes.front()).spec().claim_ref();
    namespace_ = claim.ns();
    title_ = claim ? fmt::format("{}/{}", claim.ns(), claim.name()) : move_.record().volumes.front();
  }

  task<error_or<>> run() {
    operation_.on_cancel = [this] { return roll_back(*this); };
    co_await run_until(move_step::done);
    operation_.on_cancel = nullptr;
    co_return move_.outcome();
  }

private:
  using instant = std::chrono::steady_clock::time_point;
  using volume_edit = move_coordinator::volume_update (move_coordinator::*)(const api::object&) const;

  [[nodiscard]] instant now() const { return operation_.core->self().clock().now(); }
  [[nodiscard]] const std::string& source() const { return move_.record().from; }
  [[nodiscard]] const std::string& target() const { return move_.record().to; }
  [[nodiscard]] const std::string& current_volume() const { return move_.record().volumes[move_.position()]; }
  void report(std::string_view text) const { operation_.progress(fmt::format("{}: {}", title_, text)); }

  /// Without this, the pods would stay down until the controller notices that the move is no longer renewed. It works
  /// on a copy, because the canceled task may still wait for a node, and destroys its mover when it ends.
  static task<> roll_back(group_mover mover) {
    mover.move_.canceled();
    co_await mover.run_until(move_step::release_nodes);
    // The controller does the rest. The nodes only free memory, so the user need not wait for one that hangs.
    mover.operation_.status->finish(failure(mover.move_.has_moved()
                                                ? "the operation was canceled after the volume had switched nodes"
                                                : "the operation was canceled"));
    co_await mover.run_until(move_step::await_cleanup);
  }

  task<> run_until(move_step end) {
    while (move_.step() < end) {
      try {
        const auto started = now();
        co_await perform_step();
        while (!move_.awaited().empty()) {
          co_await pause(started, move_.awaited());
          co_await perform_step();
        }
      } catch (const std::runtime_error& error) {
        move_.failed(error.what());
      }
    }
  }

  task<> perform_step() {
    switch (move_.step()) {
    case move_step::prepare:
      return prepare();
    case move_step::record_move:
    case move_step::block_scheduling:
    case move_step::commit:
    case move_step::roll_back:
      return write_volume();
    case move_step::await_controller:
    case move_step::read_outcome:
    case move_step::await_cleanup:
      return read_volume();
    case move_step::open_transfers:
      return open_transfers();
    case move_step::copy_live:
    case move_step::copy_final:
      return copy_volumes();
    case move_step::hide_source:
      return hide_source();
    case move_step::release_nodes:
      return release_nodes();
    case move_step::done:
      break;
    }
    invariant_failed("a finished move has no step");
  }

  task<> prepare() {
    for (const auto& volume : group_.volumes) {
      auto request = request_for(*volume);
      const auto size = co_await call(source(), "move/measure", request);
      estimated_bytes_ += size.bytes;
      is_estimate_complete_ = is_estimate_complete_ && size.is_complete;
      request.bytes = size.bytes;
      co_await call(target(), "move/prepare", request);
    }
    co_await await_evictions(true);
    renewed_ = now();
    move_.completed();
  }

  task<> write_volume() {
    if (move_.step() == move_step::block_scheduling) report("stopping its pods");
    co_await store(current_volume(), &move_coordinator::update);
    move_.completed();
  }

  task<> read_volume() {
    // A scheduler that lags may have bound another pod to the source, where it cannot start.
    if (move_.has_moved()) co_await evict_pods(false);
    const auto volume = co_await operation_.find(volumes_path, "", current_volume());
    move_.observed(volume);
  }

  task<> open_transfers() {
    for (const auto& volume : group_.volumes) {
      const auto request = request_for(*volume);
      co_await call(source(), "move/send", request);
      co_await call(target(), "move/receive", request);
    }
    move_.completed();
  }

  /// One pass over all volumes. The source reads a chunk while the target writes the previous one.
  task<> copy_volumes() {
    const auto activity = copy_activity();
    report(activity);
    const auto started = now();
    auto reported = started;
    std::size_t sent_bytes = 0;
    for (const auto& volume : group_.volumes) {
      const auto request = request_for(*volume);
      transfer_response read, written;
      std::string chunk;
      for (bool is_last = false; !is_last;) {
        is_last = read.is_done;
        sent_bytes += chunk.size();
        if (now() - started > policies::cluster::volume_transfer_timeout(sent_bytes))
          throw command_error(fmt::format("timed out copying from node {} to node {}", source(), target()));
        std::vector<task<>> both;
        if (!chunk.empty()) both.push_back(write_chunk(request, std::exchange(chunk, {}), written));
        if (!is_last) both.push_back(read_chunk(request, chunk, read));
        co_await when_all(std::move(both));
        co_await renew();
        if (now() - reported < move_progress_interval) continue;
        reported = now();
        report(fmt::format("{}: {} MiB sent, {} files read", activity, sent_bytes >> 20, read.files));
      }
      if (!written.is_done) throw command_error("the target did not confirm the copy");
    }
    move_.copied(std::chrono::duration_cast<api::duration>(now() - started));
  }

  task<> hide_source() {
    co_await await_evictions(false);
    const auto request = request_for(*group_.volumes[move_.position()]);
    const auto response = co_await call(source(), "move/hide", request);
    move_.source_responded(response.is_hidden);
  }

  task<> release_nodes() {
    report(move_.has_moved() ? "switching nodes and deleting the source" : "rolling back");
    // From now on, a PodDisruptionBudget must not keep a pod on a node that has no data.
    evicts_ = false;
    const bool source_responded = co_await release(source());
    const bool target_responded = co_await release(target());
    move_.released(source_responded && target_responded);
  }

  [[nodiscard]] transfer_request request_for(const api::object& volume) const {
    return {.move_id = move_.record().id,
            .handle = std::string(policies::volumes::handle_of(volume)),
            .volume = std::string(volume.name()),
            .capacity = policies::volumes::capacity_of(volume).value()};
  }

  task<transfer_response> call(std::string node, const char* verb, transfer_request request) const {
    const auto reply = co_await operation_.call(node, verb, request.encode(), "");
    co_return transfer_response::decode(reply.document);
  }

  task<> read_chunk(transfer_request request, std::string& chunk, transfer_response& response) const {
    auto reply = co_await operation_.call(source(), "move/read", request.encode(), "");
    response = transfer_response::decode(reply.document);
    chunk = std::move(reply.data);
  }

  task<> write_chunk(transfer_request request, std::string chunk, transfer_response& response) const {
    const auto reply = co_await operation_.call(target(), "move/write", request.encode(), std::move(chunk));
    response = transfer_response::decode(reply.document);
  }

  [[nodiscard]] std::string copy_activity() const {
    if (move_.step() == move_step::copy_final) return "copying the last changes";
    if (!move_.is_first_pass()) return "copying changes";
    return fmt::format("copying {}{} MiB to node {}", is_estimate_complete_ ? "" : "more than ", estimated_bytes_ >> 20,
                       target());
  }

  /// Returns false if the node did not respond. It then releases the move after a timeout.
  task<bool> release(std::string node) const {
    const auto request = request_for(*group_.volumes.front());
    try {
      co_await call(node, "move/end", request);
      co_return true;
    } catch (const std::runtime_error&) {
      co_return false;
    }
  }

  /// Each write is conditional, and a conflict repeats the decision with the current volume.
  task<> store(std::string name, volume_edit edit) const {
    for (int attempts_left = 20;; --attempts_left) {
      const auto volume = co_await operation_.find(volumes_path, "", name);
      if (!volume) throw command_error(fmt::format("the volume {} was deleted", name));
      auto body = unwrap(std::invoke(edit, move_, *volume));
      if (!body) co_return;
      const auto reply = co_await operation_.api_client().resource(volumes_path).update(std::move(*body));
      if (reply->ok()) co_return;
      if (reply->code != 409 || attempts_left == 0)
        throw command_error(fmt::format("update the volume {}: {}", name, reply->message()));
    }
  }

  task<> renew() {
    if (!move_.holds_lease() || now() - renewed_ < move_renewal_interval) co_return;
    renewed_ = now();
    co_await store(move_.record().volumes.front(), &move_coordinator::renewal);
    const auto request = request_for(*group_.volumes.front());
    co_await call(source(), "move/renew", request);
    co_await call(target(), "move/renew", request);
  }

  task<> pause(instant since, std::string awaited) {
    if (now() - since > timeout_) throw command_error("timed out waiting for " + awaited);
    if (now() - since > move_progress_interval) report("waiting for " + awaited);
    co_await renew();
    co_await wait_for(*operation_.core, move_retry_interval);
  }

  task<> await_evictions(bool dry_run) {
    for (const auto since = now();;) {
      const auto awaited = co_await evict_pods(dry_run);
      if (awaited.empty()) co_return;
      co_await pause(since, awaited);
    }
  }

  /// Returns what to wait for, or an empty string if the pods are gone or, in a dry run, may be evicted.
  task<std::string> evict_pods(bool dry_run) {
    const auto pods = co_await list_table(operation_.api_client(), pods_path, namespace_);
    std::string awaited;
    for (const auto& pod : pods) {
      if (corev1::pod(*pod).spec().node_name() != source() || !group_.is_used_by(*pod)) continue;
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

  volume_operation& operation_;
  policies::cluster::move_group group_;
  move_coordinator move_;
  std::chrono::seconds timeout_;
  bool evicts_, is_estimate_complete_ = true;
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
task<std::set<std::string>> select_for_move(const volume_operation& operation,
                                            policies::cluster::move_request request) {
  const auto &from = request.from, &ns = request.claim.ns, &name = request.claim.name;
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

policies::cluster::move_item move_result(const api::object& volume, const std::string& to, const error_or<>& moved) {
  const auto claim = corev1::persistent_volume(volume).spec().claim_ref();
  return {.claim = {std::string(claim.ns()), std::string(claim.name())},
          .volume = std::string(volume.name()),
          .from = std::string(policies::volumes::node_of(volume)),
          .to = to,
          .moved = moved};
}

} // namespace

task<std::vector<policies::cluster::move_item>> move_volumes(volume_operation& operation,
                                                             policies::cluster::move_request request) {
  const auto& to = request.to;
  co_await node_for_move(operation, to);
  auto pending = co_await select_for_move(operation, request);
  std::vector<policies::cluster::move_item> items;
  while (!pending.empty()) {
    policies::cluster::move_inputs inputs;
    inputs.force = request.force;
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
    if (moved) moved = co_await mover.run();
    for (const auto& volume : group.volumes) {
      pending.erase(std::string(volume->name()));
      items.push_back(move_result(*volume, to, moved));
    }
  }
  co_return items;
}

} // namespace troupe::actors::backup
