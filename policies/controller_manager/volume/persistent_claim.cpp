#include "policies/controller_manager/volume/persistent_claim.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/volume/persistent_volume.hpp"
#include "policies/framework/controller/condition.hpp"
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

using volumes::claims_type, volumes::volumes_type;
using claim_view = corev1::persistent_volume_claim;

corev1::object_reference claim_ref_of(corev1::persistent_volume volume) { return volume.spec().claim_ref(); }

/// Takes the signs of growing from a claim's status when the volume has the size.
void settle_growth(json::object& status, const api::object& volume) {
  auto wanted = corev1::persistent_volume_claim_status(status).allocated_resources().find("storage");
  if (!wanted || *wanted > volumes::capacity_of(volume)) return;
  remove_condition(status, "Resizing");
  remove_condition(status, "FileSystemResizePending");
  corev1::persistent_volume_claim_status_editor(status).clear_allocated_resource_statuses();
}

/// Brings the status to the phase; a volume gives the claim its size and access modes.
void say_phase(plan& out, const api::object& claim, std::string_view phase, const api::object* volume,
               std::optional<event> told = {}) {
  auto body = editable(claim);
  const auto status = corev1::persistent_volume_claim_editor(body).status();
  const corev1::persistent_volume_spec spec = volume ? &volume->spec() : nullptr;
  bool entered = status.view().phase() != phase;
  status.set_phase(phase);
  // Whoever else grows a volume says when the claim has the new size: its file system may still wait for a node.
  if (volume && (entered || volumes::is_local(*volume))) {
    if (!spec.access_modes().empty()) status.set_access_modes(spec.access_modes());
    if (spec.capacity()) status.set_capacity(spec.capacity());
    settle_growth(status.document(), *volume);
  } else if (phase == "Pending") {
    status.clear_access_modes().clear_capacity();
  }
  // It was made like this. Later changes are told by whoever makes them.
  if (entered && phase != "Lost") {
    const auto made = spec.volume_attributes_class_name().value_or("");
    status.clear_current_volume_attributes_class_name();
    if (!made.empty()) status.set_current_volume_attributes_class_name(made);
  }
  if (api::semantically_equal(status.document(), claim.status())) return;
  auto s = update(claims_type, std::move(body), "status");
  s.on_success = std::move(told);
  out.then(std::move(s));
}

void lose(plan& out, const api::object_ptr& claim, std::string_view reason, std::string_view why) {
  if (claim_view(*claim).status().phase() == "Lost") return;
  say_phase(out, *claim, "Lost", nullptr, event{claim, true, std::string(reason), std::string(why)});
  out.reason = why;
}

/// Reserves the volume, then names it in the claim. What is done already is left out; the phases follow when both are
/// seen like this.
void bind_both(plan& out, const api::object& claim, const api::object& volume) {
  if (claim_ref_of(volume).uid() != claim.uid()) {
    auto body = editable(volume);
    bool chosen = !claim_ref_of(volume);
    corev1::persistent_volume_editor(body).spec().set_claim_ref(volumes::reference_to(claim));
    if (chosen) edit_metadata(body).set_in_annotations(volumes::bound_by_controller, "yes");
    out.then(update(volumes_type, std::move(body)));
  }
  bool named = claim_view(claim).spec().volume_name() == volume.name();
  if (!named || !claim.annotations().contains(volumes::bind_completed)) {
    auto body = editable(claim);
    if (!named) edit_metadata(body).set_in_annotations(volumes::bound_by_controller, "yes");
    edit_metadata(body).set_in_annotations(volumes::bind_completed, "yes");
    corev1::persistent_volume_claim_editor(body).spec().set_volume_name(volume.name());
    out.then(update(claims_type, std::move(body)));
  }
  if (!out.batches.empty()) out.reason = fmt::format("binds it to {}", volume.name());
}

/// Its node makes the directory before anybody gets it.
bool not_made_yet(const api::object& volume) {
  const auto phase = corev1::persistent_volume(volume).status().phase();
  return volumes::is_local(volume) && (phase.empty() || phase == "Pending");
}

/// A claim that names its volume itself.
void take_named(plan& out, const storage_view& view, const api::object_ptr& claim) {
  std::string name(claim_view(*claim).spec().volume_name());
  auto volume = view.volumes.find({"", name});
  auto refuse = [&](std::string_view reason, std::string why) {
    out.events.push_back({claim, true, std::string(reason), std::move(why)});
    say_phase(out, *claim, "Pending", nullptr);
  };
  if (!volume) return say_phase(out, *claim, "Pending", nullptr);
  if (not_made_yet(*volume)) return say_phase(out, *claim, "Pending", nullptr);
  if (volumes::belongs_to(*volume, *claim)) return bind_both(out, *claim, *volume);
  if (claim_ref_of(*volume))
    return refuse("FailedBinding", fmt::format("volume \"{}\" already bound to a different claim.", name));
  if (auto why = volumes::mismatch(*claim, *volume); !why.empty())
    return refuse("VolumeMismatch", fmt::format("Cannot bind to requested volume \"{}\": {}", name, why));
  bind_both(out, *claim, *volume);
}

void find_volume(plan& out, const storage_view& view, const api::object_ptr& claim) {
  bool delayed = volumes::waits_for_consumer(*claim, view.classes);
  if (auto volume = volumes::best_match(*claim, view.volumes, delayed)) {
    if (not_made_yet(*volume)) return say_phase(out, *claim, "Pending", nullptr);
    return bind_both(out, *claim, *volume);
  }
  if (volumes::leaves_class_open(*claim))
    if (auto chosen = volumes::default_class(view.classes)) {
      auto body = editable(*claim);
      corev1::persistent_volume_claim_editor(body).spec().set_storage_class_name(chosen->name());
      out.then(update(claims_type, std::move(body)));
      out.reason = "assigns the default StorageClass";
      return;
    }
  auto say = [&](std::string reason, std::string text) {
    out.events.push_back({claim, false, std::move(reason), std::move(text)});
  };
  if (delayed && volumes::annotation(*claim, volumes::selected_node).empty())
    say("WaitForFirstConsumer", "waiting for first consumer to be created before binding");
  else if (!volumes::class_of(*claim).empty())
    provision(out, view, claim);
  else
    say("FailedBinding", "no persistent volumes available for this claim and no storage class is set");
  if (out.batches.empty()) say_phase(out, *claim, "Pending", nullptr);
}

/// A claim that was bound once never gets another volume.
void keep_bound(plan& out, const storage_view& view, const api::object_ptr& claim, api::time_point now) {
  std::string name(claim_view(*claim).spec().volume_name());
  if (name.empty())
    return lose(out, claim, "ClaimLost",
                "Bound claim has lost reference to PersistentVolume. Data on the volume is lost!");
  auto volume = view.volumes.find({"", name});
  if (!volume) {
    step proof;
    proof.what = action::confirm_gone;
    proof.type = volumes_type;
    proof.key.name = name;
    if (claim_view(*claim).status().phase() != "Lost") out.then(std::move(proof));
    return lose(out, claim, "ClaimLost", "Bound claim has lost its PersistentVolume. Data on the volume is lost!");
  }
  const auto reference = claim_ref_of(*volume);
  if (reference && reference.uid() != claim->uid() && !volumes::belongs_to(*volume, *claim))
    return lose(out, claim, "ClaimMisbound", "Two claims are bound to the same volume, this one is bound incorrectly");
  bind_both(out, *claim, *volume);
  if (!out.batches.empty()) return;
  say_phase(out, *claim, "Bound", volume.get());
  if (out.batches.empty()) grow(out, view, claim, volume, now);
}

} // namespace

plan plan_persistent_claim(const storage_view& view, const api::object_key& key, api::time_point now) {
  plan out;
  auto claim = view.claims.find(key);
  if (!claim) return out;
  if (claim->annotations().contains(volumes::bind_completed))
    keep_bound(out, view, claim, now);
  else if (!claim_view(*claim).spec().volume_name().empty())
    take_named(out, view, claim);
  else if (!claim->deleting()) // Nobody will use what it got now.
    find_volume(out, view, claim);
  return out;
}

void grow(plan& out, const storage_view& view, const api::object_ptr& claim, const api::object_ptr& volume,
          api::time_point now) {
  auto wanted = volumes::request_of(*claim);
  if (claim->deleting() || volume->deleting() || wanted <= volumes::capacity_of(*volume)) return;
  auto type = view.classes.find({"", std::string(volumes::class_of(*claim))});
  if (!type || !storagev1::storage_class(*type).allow_volume_expansion().value_or(false)) return;
  if (!volumes::is_local(*volume)) {
    out.events.push_back({claim, false, "ExternalExpanding", "waiting for an external controller to expand this PVC"});
    return;
  }
  if (volumes::is_moving(*volume)) return; // The end of the move plans the claim again.
  auto said = editable(*claim);
  const auto status = corev1::persistent_volume_claim_editor(said).status();
  set_condition(status.document(), {"Resizing", "True", "", ""}, now);
  status.set_in_allocated_resources("storage", wanted)
      .set_in_allocated_resource_statuses("storage", "ControllerResizeInProgress");
  if (!api::semantically_equal(status.document(), claim->status()))
    out.then(update(volumes::claims_type, std::move(said), "status"));
  step larger;
  larger.what = action::make_volume;
  larger.subresource = "resize";
  larger.node = volumes::node_of(*volume);
  larger.key = {"", std::string(volumes::handle_of(*volume))};
  larger.bytes = wanted.value();
  larger.on_failure =
      event{claim, true, "VolumeResizeFailed", fmt::format("resize volume \"{}\" failed: {{error}}", volume->name())};
  out.then(std::move(larger));
  auto body = editable(*volume);
  corev1::persistent_volume_editor(body).spec().set_in_capacity("storage", wanted);
  out.then(update(volumes::volumes_type, std::move(body)));
  out.reason = "expands it to " + wanted.text();
}

} // namespace troupe::policies::controllers
