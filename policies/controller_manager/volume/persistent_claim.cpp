#include "policies/controller_manager/volume/persistent_claim.hpp"
#include "policies/api/storage/match.hpp"
#include "policies/controller_manager/volume/claim_growth.hpp"
#include "policies/controller_manager/volume/provisioning.hpp"
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

using volumes::claims_type, volumes::volumes_type;

/// Brings the status to the phase; a volume gives the claim its size and access modes.
void say_phase(plan& out, const api::object& claim, std::string_view phase, const api::object* volume,
               std::optional<event> told = {}) {
  auto body = editable(claim);
  auto& status = api::ensure_object(body, {"status"});
  bool entered = api::string_at(status, {"phase"}) != phase;
  status["phase"] = phase;
  // Whoever else grows a volume says when the claim has the new size: its file system may still wait for a node.
  if (volume && (entered || volumes::is_local(*volume))) {
    for (auto member : {"accessModes", "capacity"})
      if (auto* value = volume->spec().if_contains(member)) status[member] = *value;
    settle_growth(status, *volume);
  } else if (phase == "Pending") {
    status.erase("accessModes");
    status.erase("capacity");
  }
  // It was made like this. Later changes are told by whoever makes them.
  if (entered && phase != "Lost") {
    auto made = volume ? api::string_at(volume->spec(), {"volumeAttributesClassName"}) : std::string_view();
    status.erase("currentVolumeAttributesClassName");
    if (!made.empty()) status["currentVolumeAttributesClassName"] = made;
  }
  if (api::semantically_equal(status, claim.status())) return;
  auto s = update(claims_type, std::move(body), "status");
  s.on_success = std::move(told);
  out.then(std::move(s));
}

void lose(plan& out, const api::object_ptr& claim, std::string_view reason, std::string_view why) {
  if (api::string_at(claim->status(), {"phase"}) == "Lost") return;
  say_phase(out, *claim, "Lost", nullptr, event{claim, true, std::string(reason), std::string(why)});
  out.reason = why;
}

/// Reserves the volume, then names it in the claim. What is done already is left out; the phases follow when both are
/// seen like this.
void bind_both(plan& out, const api::object& claim, const api::object& volume) {
  if (api::string_at(volume.spec(), {"claimRef", "uid"}) != claim.uid()) {
    auto body = editable(volume);
    bool chosen = !api::find(volume.spec(), {"claimRef"});
    api::set_at(body, {"spec", "claimRef"}, volumes::reference_to(claim));
    if (chosen) api::set_at(body, {"metadata", "annotations", volumes::bound_by_controller}, "yes");
    out.then(update(volumes_type, std::move(body)));
  }
  bool named = api::string_at(claim.spec(), {"volumeName"}) == volume.name();
  if (!named || !claim.annotations().contains(volumes::bind_completed)) {
    auto body = editable(claim);
    if (!named) api::set_at(body, {"metadata", "annotations", volumes::bound_by_controller}, "yes");
    api::set_at(body, {"metadata", "annotations", volumes::bind_completed}, "yes");
    api::set_at(body, {"spec", "volumeName"}, json::value(volume.name()));
    out.then(update(claims_type, std::move(body)));
  }
  if (!out.batches.empty()) out.reason = fmt::format("binds it to {}", volume.name());
}

/// Its node makes the directory before anybody gets it.
bool not_made_yet(const api::object& volume) {
  return volumes::is_local(volume) && api::string_at(volume.status(), {"phase"}, "Pending") == "Pending";
}

/// A claim that names its volume itself.
void take_named(plan& out, const storage_view& view, const api::object_ptr& claim) {
  std::string name(api::string_at(claim->spec(), {"volumeName"}));
  auto volume = view.volumes.find({"", name});
  auto refuse = [&](std::string_view reason, std::string why) {
    out.events.push_back({claim, true, std::string(reason), std::move(why)});
    say_phase(out, *claim, "Pending", nullptr);
  };
  if (!volume) return say_phase(out, *claim, "Pending", nullptr);
  if (not_made_yet(*volume)) return say_phase(out, *claim, "Pending", nullptr);
  if (volumes::belongs_to(*volume, *claim)) return bind_both(out, *claim, *volume);
  if (api::find(volume->spec(), {"claimRef"}))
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
      api::set_at(body, {"spec", "storageClassName"}, json::value(chosen->name()));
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
  std::string name(api::string_at(claim->spec(), {"volumeName"}));
  if (name.empty())
    return lose(out, claim, "ClaimLost",
                "Bound claim has lost reference to PersistentVolume. Data on the volume is lost!");
  auto volume = view.volumes.find({"", name});
  if (!volume) {
    step proof;
    proof.what = action::confirm_gone;
    proof.type = volumes_type;
    proof.key.name = name;
    if (api::string_at(claim->status(), {"phase"}) != "Lost") out.then(std::move(proof));
    return lose(out, claim, "ClaimLost", "Bound claim has lost its PersistentVolume. Data on the volume is lost!");
  }
  auto* reference = api::object_at(volume->spec(), {"claimRef"});
  if (reference && api::string_at(*reference, {"uid"}) != claim->uid() && !volumes::belongs_to(*volume, *claim))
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
  else if (!api::string_at(claim->spec(), {"volumeName"}).empty())
    take_named(out, view, claim);
  else if (!claim->deleting()) // Nobody will use what it got now.
    find_volume(out, view, claim);
  return out;
}

} // namespace troupe::policies::controllers
