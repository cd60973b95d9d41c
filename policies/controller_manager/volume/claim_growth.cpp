#include "policies/controller_manager/volume/claim_growth.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/framework/controller/condition.hpp"
#include <fmt/format.h>

namespace troupe::policies::controllers {

void grow(plan& out, const storage_view& view, const api::object_ptr& claim, const api::object_ptr& volume,
          api::time_point now) {
  auto wanted = volumes::request_of(*claim);
  if (claim->deleting() || volume->deleting() || wanted <= volumes::capacity_of(*volume)) return;
  auto type = view.classes.find({"", std::string(volumes::class_of(*claim))});
  if (!type || !api::bool_at(type->body(), {"allowVolumeExpansion"})) return;
  if (!volumes::is_local(*volume)) {
    out.events.push_back({claim, false, "ExternalExpanding", "waiting for an external controller to expand this PVC"});
    return;
  }
  auto said = editable(*claim);
  auto& status = api::ensure_object(said, {"status"});
  set_condition(status, {"Resizing", "True", "", ""}, now);
  api::set_at(status, {"allocatedResources", "storage"}, json::value(wanted.text()));
  api::set_at(status, {"allocatedResourceStatuses", "storage"}, "ControllerResizeInProgress");
  if (!api::semantically_equal(status, claim->status()))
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
  api::set_at(body, {"spec", "capacity", "storage"}, json::value(wanted.text()));
  out.then(update(volumes::volumes_type, std::move(body)));
  out.reason = "expands it to " + wanted.text();
}

void settle_growth(json::object& status, const api::object& volume) {
  auto wanted = api::quantity::parse(api::string_at(status, {"allocatedResources", "storage"}));
  if (!wanted || *wanted > volumes::capacity_of(volume)) return;
  remove_condition(status, "Resizing");
  remove_condition(status, "FileSystemResizePending");
  status.erase("allocatedResourceStatuses");
}

} // namespace troupe::policies::controllers
