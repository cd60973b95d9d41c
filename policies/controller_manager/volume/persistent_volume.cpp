#include "policies/controller_manager/volume/persistent_volume.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

using volumes::directory_finalizer, volumes::volumes_type;

std::string_view phase_of(corev1::persistent_volume volume) {
  const auto phase = volume.status().phase();
  return phase.empty() ? "Pending" : phase;
}

std::string_view reclaim_policy_of(corev1::persistent_volume volume) {
  return volume.spec().persistent_volume_reclaim_policy();
}

step phase_step(const api::object& volume, std::string_view phase, std::string_view why = {}) {
  auto body = editable(volume);
  const auto status = corev1::persistent_volume_editor(body).status();
  status.set_phase(phase).clear_message();
  if (!why.empty()) status.set_message(why);
  return update(volumes_type, std::move(body), "status");
}

void enter(plan& out, const api::object& volume, std::string_view phase) {
  if (phase_of(volume) != phase) out.then(phase_step(volume, phase));
}

/// A failure that waits for an administrator.
void give_up(plan& out, const api::object_ptr& volume, std::string reason, std::string why) {
  if (phase_of(*volume) == "Failed" && corev1::persistent_volume(*volume).status().message() == why) return;
  auto s = phase_step(*volume, "Failed", why);
  s.on_success = event{volume, true, std::move(reason), std::move(why)};
  out.then(std::move(s));
}

bool holds_directory(const api::object& volume) {
  return metadata_of(volume).finalizers().contains(directory_finalizer);
}

step directory_held(const api::object& volume, bool held) {
  auto body = editable(volume);
  if (held)
    edit_metadata(body).add_to_finalizers(directory_finalizer);
  else
    remove_finalizer(body, directory_finalizer);
  return update(volumes_type, std::move(body));
}

step on_node(action what, const api::object& volume) {
  step s;
  s.what = what;
  s.node = volumes::node_of(volume);
  s.key = {"", std::string(volumes::handle_of(volume))};
  s.bytes = volumes::capacity_of(volume).value();
  return s;
}

/// A node that lacks the directory of a StorageClass can neither create a volume nor confirm its deletion.
bool awaits_class_directory(const api::object& volume) {
  return volumes::is_local(volume) && phase_of(volume) == "Pending" && volumes::handle_of(volume).starts_with('/');
}

/// Removes the directory and then the volume, which the finalizer holds until the next round has seen to it once more.
/// What was on a node that is gone for good is gone, too.
void remove_directory(plan& out, const storage_view& view, const api::object_ptr& volume) {
  auto s = on_node(action::remove_volume, *volume);
  auto then = volume->deleting() ? directory_held(*volume, false) : remove(volumes_type, *volume);
  if (view.nodes.find({"", s.node}) && !awaits_class_directory(*volume)) {
    s.on_failure = event{volume, true, "VolumeFailedDelete", "{error}"};
    if (phase_of(*volume) != "Failed")
      out.after_failure = [volume](const error& cause) {
        return batch{phase_step(*volume, "Failed", cause.message())};
      };
  } else {
    out.after_failure = [then](const error&) { return batch{then}; };
  }
  out.then(std::move(s));
  out.then(std::move(then));
  out.reason = "its directory is not needed any more";
}

void reclaim(plan& out, const storage_view& view, const api::object_ptr& volume) {
  auto policy = reclaim_policy_of(*volume);
  if (policy == "Recycle")
    return give_up(out, volume, "VolumeFailedRecycle", "No recycler plugin found for the volume!");
  if (policy != "Delete") return;
  if (volumes::is_local(*volume) && !(volume->deleting() && !holds_directory(*volume)))
    return remove_directory(out, view, volume);
  // Who has made it removes it; the own ones are on their way.
  auto maker = volumes::annotation(*volume, volumes::provisioned_by);
  if (!maker.empty() && !maker.starts_with("kubernetes.io/")) return;
  give_up(out, volume, "VolumeFailedDelete",
          fmt::format("error getting deleter volume plugin for volume \"{}\": no deletable volume plugin matched",
                      volume->name()));
}

/// The claim that it was bound to is gone, or has another volume.
void release(plan& out, const storage_view& view, const api::object_ptr& volume, std::optional<step> proof) {
  auto phase = phase_of(*volume);
  if (phase == "Released" || phase == "Failed") return reclaim(out, view, volume);
  if (proof) out.then(std::move(*proof));
  if (awaits_class_directory(*volume) && holds_directory(*volume))
    return volume->deleting() ? reclaim(out, view, volume) : out.then(remove(volumes_type, *volume));
  out.then(phase_step(*volume, "Released"));
  out.reason = "its claim was deleted";
}

/// The claim of a volume; null if there is none of that uid.
api::object_ptr claim_behind(const storage_view& view, corev1::object_reference reference) {
  auto claim = view.claims.find({std::string(reference.ns()), std::string(reference.name())});
  return claim && claim->uid() == reference.uid() ? claim : nullptr;
}

/// A new volume of the own provisioner: until its node has made it nobody may use it. Where the node is lost before it
/// has done so, another volume is made on another one.
void make_directory(plan& out, const storage_view& view, const api::object_ptr& volume, const api::object_ptr& claim) {
  if (claim && !is_node_ready(view.nodes.find({"", std::string(volumes::node_of(*volume))}))) {
    out.then(remove(volumes_type, *volume));
    out.reason = "its node was lost before the volume was created";
    return;
  }
  auto s = on_node(action::make_volume, *volume);
  auto type = volumes::class_of(*volume);
  s.on_failure = event{claim ? claim : volume, true, "ProvisioningFailed",
                       fmt::format("failed to provision volume with StorageClass \"{}\": {{error}}", type)};
  out.then(std::move(s));
  auto made = phase_step(*volume, "Available");
  if (claim)
    made.on_success =
        event{claim, false, "ProvisioningSucceeded", fmt::format("Successfully provisioned volume {}", volume->name())};
  out.then(std::move(made));
}

/// The claim chose another volume before this one was its own.
void unbind(plan& out, const api::object& volume) {
  auto body = editable(volume);
  if (volume.annotations().contains(volumes::bound_by_controller)) {
    corev1::persistent_volume_editor(body).spec().clear_claim_ref();
    edit_metadata(body).erase_from_annotations(volumes::bound_by_controller);
  } else {
    corev1::persistent_volume_editor(body).spec().claim_ref().clear_uid();
  }
  out.then(update(volumes_type, std::move(body)));
  out.reason = "its claim is bound to another volume";
}

/// What the claim asks for and a directory on one node cannot be; empty if it can.
std::string_view unfit_for_directory(corev1::persistent_volume_claim claim) {
  const auto spec = claim.spec();
  if (spec.volume_mode() == "Block") return "block volumes are not supported";
  if (spec.selector()) return "claim Selector is not supported";
  if (spec.data_source() || spec.data_source_ref()) return "data sources are not supported";
  for (const auto mode : spec.access_modes())
    if (mode != "ReadWriteOnce" && mode != "ReadWriteOncePod")
      return "a directory on a node supports only the access modes ReadWriteOnce and ReadWriteOncePod";
  return {};
}

/// An earlier volume of the claim may still be on its way out, on a node that was given up.
std::string free_name(const api::object& claim, const api::object_table& all) {
  auto name = fmt::format("pvc-{}", claim.uid());
  for (int n = 2; all.find({"", name}); ++n)
    name = fmt::format("pvc-{}-{}", claim.uid(), n);
  return name;
}

/// The node was chosen and is lost: the scheduler shall choose again.
void forget_node(plan& out, const api::object& claim) {
  auto body = editable(claim);
  edit_metadata(body).erase_from_annotations(volumes::selected_node);
  out.then(update(volumes::claims_type, std::move(body)));
  out.reason = "its node is lost";
}

} // namespace

bool is_node_ready(const api::object_ptr& node) noexcept { return node && api::is_node_ready(*node); }

plan plan_persistent_volume(const storage_view& view, const api::object_key& key) {
  plan out;
  auto volume = view.volumes.find(key);
  if (!volume) return out;
  bool local = volumes::is_local(*volume), fresh = local && phase_of(*volume) == "Pending";
  const auto reference = corev1::persistent_volume(*volume).spec().claim_ref();
  bool claimed = !reference.uid().empty();
  auto claim = claimed ? claim_behind(view, reference) : nullptr;
  auto chosen = claim ? corev1::persistent_volume_claim(*claim).spec().volume_name() : std::string_view();
  if (bool held = reclaim_policy_of(*volume) == "Delete";
      local && held != holds_directory(*volume) && !(held && volume->deleting())) {
    out.then(directory_held(*volume, held)); // The policy may change at any time.
    return out;
  }
  if (claimed && !claim) {
    step proof;
    proof.what = action::confirm_gone;
    proof.type = volumes::claims_type;
    proof.key = {std::string(reference.ns()), std::string(reference.name())};
    proof.uid = reference.uid();
    release(out, view, volume, std::move(proof));
  } else if (!chosen.empty() && chosen == volume->name()) {
    enter(out, *volume, "Bound");
  } else if (!chosen.empty()) {
    bool made = !volumes::annotation(*volume, volumes::provisioned_by).empty();
    if (made && reclaim_policy_of(*volume) == "Delete")
      release(out, view, volume, {});
    else
      unbind(out, *volume);
  } else if (volume->deleting()) {
    if (local && holds_directory(*volume)) remove_directory(out, view, volume);
  } else if (fresh && !volume->annotations().contains(volumes::source_version_annotation)) {
    // After an interrupted import, an empty directory would be mistaken for the finished copy.
    make_directory(out, view, volume, claim);
  } else if (claim) {
    if (!volumes::same_mode(*claim, *volume))
      out.events.push_back({volume, true, "VolumeMismatch",
                            fmt::format("Cannot bind PersistentVolume to requested PersistentVolumeClaim \"{}\" due to "
                                        "incompatible volumeMode.",
                                        claim->name())});
  } else {
    enter(out, *volume, "Available");
  }
  return out;
}

void provision(plan& out, const storage_view& view, const api::object_ptr& claim) {
  std::string class_name(volumes::class_of(*claim));
  auto fail = [&](std::string why) { out.events.push_back({claim, true, "ProvisioningFailed", std::move(why)}); };
  auto type = view.classes.find({"", class_name});
  if (!type) return fail(fmt::format("storageclass.storage.k8s.io \"{}\" not found", class_name));
  auto provisioner = storagev1::storage_class(*type).provisioner();
  if (provisioner.starts_with("kubernetes.io/"))
    return fail(fmt::format("no volume plugin matched name: {}", provisioner));
  if (volumes::annotation(*claim, volumes::storage_provisioner) != provisioner) {
    auto body = editable(*claim);
    for (auto name : {volumes::storage_provisioner, volumes::beta_storage_provisioner})
      edit_metadata(body).set_in_annotations(name, provisioner);
    return out.then(update(volumes::claims_type, std::move(body)));
  }
  const bool replaces_local_path =
      provisioner == volumes::local_path_provisioner && view.local_storage && !view.has_local_path_provisioner();
  if (provisioner != volumes::local_provisioner && !replaces_local_path) {
    out.events.push_back(
        {claim, false, "ExternalProvisioning",
         fmt::format("Waiting for a volume to be created either by the external provisioner '{}' or manually by the "
                     "system administrator. If volume creation is delayed, please verify that the provisioner is "
                     "running and correctly registered.",
                     provisioner)});
    return;
  }
  auto refuse = [&](std::string_view why) {
    fail(fmt::format("failed to provision volume with StorageClass \"{}\": {}", class_name, why));
  };
  if (!view.local_storage) return refuse("the cluster runs with --disable local-storage; use another StorageClass");
  if (auto why = unfit_for_directory(*claim); !why.empty()) return refuse(why);
  if (const auto valid = volumes::check_class_parameters(*type); !valid) return refuse(valid.error().message());
  std::string chosen(volumes::annotation(*claim, volumes::selected_node));
  if (chosen.empty()) return refuse("no node was specified; the class needs volumeBindingMode WaitForFirstConsumer");
  auto node = view.nodes.find({"", chosen});
  if (!is_node_ready(node)) return forget_node(out, *claim);
  const auto directory = volumes::directory_parameter(*type);
  // Earlier releases accept any parameter, so this is no error.
  if (const auto parameters = storagev1::storage_class(*type).parameters();
      parameters.size() > (parameters.contains(directory) ? 1U : 0U))
    out.events.push_back(
        {claim, true, "UnknownParameter",
         fmt::format(R"(StorageClass "{}" has parameters other than "{}"; they are ignored)", class_name, directory)});
  out.then(create(volumes_type, volumes::directory_volume(*claim, *type, *node, free_name(*claim, view.volumes))));
  out.reason = fmt::format("provisions a volume on {}", chosen);
}

namespace {

/// Exceeds the renewal interval plus the timeout of one request to a node.
constexpr std::int64_t move_lease_seconds = 75;

struct move_planner {
  using stage = volumes::volume_move::stage;

  const storage_view& view;
  const api::object_ptr& volume;
  volumes::volume_move record;
  plan out{};

  [[nodiscard]] api::object_ptr claim() const {
    const auto reference = corev1::persistent_volume(*volume).spec().claim_ref();
    const auto found = view.claims.find({std::string(reference.ns()), std::string(reference.name())});
    return found && found->uid() == reference.uid() ? found : nullptr;
  }

  [[nodiscard]] event report(bool warning, const char* reason, std::string message) const {
    return {claim() ? claim() : volume, warning, reason, std::move(message)};
  }

  /// The state of another volume, if it is part of the same move.
  [[nodiscard]] std::optional<volumes::volume_move> state_of(const std::string& name) const {
    const auto other = view.volumes.find({"", name});
    const auto state = other ? volumes::move_of(*other) : std::nullopt;
    return state && state->id == record.id ? state : std::nullopt;
  }

  void store(stage phase) {
    record.phase = phase;
    auto body = editable(*volume);
    volumes::set_move(body, record);
    out.then(update(volumes::volumes_type, std::move(body)));
  }

  void request(action operation, const std::string& node) {
    step s;
    s.what = operation;
    s.node = node;
    s.key = {"", volumes::hidden_handle(volumes::handle_of(*volume), record.id)};
    s.bytes = volumes::capacity_of(*volume).value();
    s.on_failure = report(true, "VolumeMoveStuck", fmt::format("The move waits for node {}: {{error}}", node));
    out.then(std::move(s));
  }

  void watch_deadline(api::time_point now) {
    const std::int64_t seconds = std::chrono::duration_cast<std::chrono::seconds>(now.time_since_epoch()).count();
    if (record.deadline == 0 || record.deadline > seconds + move_lease_seconds) {
      record.deadline = seconds + move_lease_seconds;
      return store(record.phase);
    }
    if (record.deadline <= seconds) return store(stage::activating);
    out.look_again_after(std::chrono::seconds(record.deadline - seconds));
  }

  void follow_first_volume() {
    const auto first = state_of(record.volumes.front());
    if (first && !first->decided()) return;
    if (!first || volumes::node_of(*view.volumes.find({"", record.volumes.front()})) != record.to)
      return store(stage::activating);
    const auto target = view.nodes.find({"", record.to});
    const json::object deleted_target{{"metadata", json::object{{"name", record.to}}}};
    auto body = editable(*volume);
    volumes::commit_move(body, record, target ? target->body() : deleted_target);
    out.then(update(volumes::volumes_type, std::move(body)));
  }

  /// If the node is lost, the other copy may be the only one. It is kept for as long as the data is wanted.
  void activate() {
    const std::string node(volumes::node_of(*volume));
    const auto spec = corev1::persistent_volume(*volume).spec();
    if (view.nodes.find({"", node}) || claim() || spec.persistent_volume_reclaim_policy() != "Delete")
      request(action::make_volume, node);
    store(stage::deleting);
  }

  void delete_other_copy() {
    // The other volumes still need this annotation to learn the outcome.
    for (const auto& name : record.volumes)
      if (const auto other = state_of(name); other && other->phase != stage::deleting) return;
    const bool moved = volumes::node_of(*volume) == record.to;
    const auto& node = moved ? record.from : record.to;
    if (view.nodes.find({"", node}))
      request(action::remove_volume, node);
    else
      out.events.push_back(report(true, "VolumeCopyLeft",
                                  fmt::format("Node {} was removed with the unused copy {}", node,
                                              volumes::hidden_handle(volumes::handle_of(*volume), record.id))));
    auto body = editable(*volume);
    edit_metadata(body).erase_from_annotations(volumes::move_annotation);
    auto last = update(volumes::volumes_type, std::move(body));
    last.on_success =
        moved ? report(false, "VolumeMoved", fmt::format("Moved from node {} to {}", record.from, record.to))
              : report(true, "VolumeMoveRolledBack",
                       fmt::format("The move to node {} did not finish; the data stays on {}", record.to, record.from));
    out.then(std::move(last));
  }
};

} // namespace

plan plan_volume_move(const storage_view& view, const api::object_ptr& volume, api::time_point now) {
  const auto record = volumes::move_of(*volume);
  if (!record) {
    plan out;
    out.events.push_back(
        {volume, true, "VolumeMoveStuck", fmt::format("The annotation {} is invalid", volumes::move_annotation)});
    return out;
  }
  move_planner planner{view, volume, *record};
  if (record->phase == move_planner::stage::deleting)
    planner.delete_other_copy();
  else if (record->decided())
    planner.activate();
  else if (volume->name() == record->volumes.front())
    planner.watch_deadline(now);
  else
    planner.follow_first_volume();
  return std::move(planner.out);
}

} // namespace troupe::policies::controllers
