#include "policies/controller_manager/volume/claim_growth.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/framework/controller/condition.hpp"
#include <fmt/format.h>

namespace troupe::policies::controllers {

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
  auto said = editable(*claim);
  const auto status = corev1::persistent_volume_claim_editor(said).status();
  set_condition(status.document(), {"Resizing", "True", "", ""}, now);
  status.set_in_allocated_resources("storage", wanted)
      .set_in_allocated_resource_statuses("storage", "ControllerResizeInProgress");
  if (!api::semantically_equal(status.document(), claim->status()))
    out.then(update(volumes::claims_type, std::move(said), "status"));
  step larger;
  larger.what = action::make_volume;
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

void settle_growth(json::object& status, const api::object& volume) {
  auto wanted = corev1::persistent_volume_claim_status(status).allocated_resources().find("storage");
  if (!wanted || *wanted > volumes::capacity_of(volume)) return;
  remove_condition(status, "Resizing");
  remove_condition(status, "FileSystemResizePending");
  corev1::persistent_volume_claim_status_editor(status).clear_allocated_resource_statuses();
}

} // namespace troupe::policies::controllers
