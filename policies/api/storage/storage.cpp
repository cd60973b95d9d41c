#include "policies/api/storage/storage.hpp"

namespace troupe::policies::volumes {

namespace {

api::quantity amount_at(const api::object& o, api::path where) noexcept {
  return api::quantity::parse(api::string_at(o.spec(), where, "0")).value_or(api::quantity());
}

} // namespace

std::string_view annotation(const api::object& o, std::string_view name) noexcept {
  return api::string_at(o.annotations(), {name});
}

std::string_view class_of(const api::object& o) noexcept {
  auto old = annotation(o, beta_class);
  return old.empty() ? api::string_at(o.spec(), {"storageClassName"}) : old;
}

bool leaves_class_open(const api::object& claim) noexcept {
  auto* name = api::find(claim.spec(), {"storageClassName"});
  return (!name || name->is_null()) && !claim.annotations().contains(beta_class);
}

api::object_ptr default_class(const api::object_table& classes) {
  api::object_ptr best;
  for (auto& each : classes) {
    if (annotation(*each, "storageclass.kubernetes.io/is-default-class") != "true") continue;
    // Times in UTC sort as text; of equal ones the first by name counts.
    auto made = [](const api::object& o) { return api::string_at(o.metadata(), {"creationTimestamp"}); };
    if (!best || made(*each) > made(*best)) best = each;
  }
  return best;
}

bool waits_for_consumer(const api::object& claim, const api::object_table& classes) {
  auto found = classes.find({"", std::string(class_of(claim))});
  return found && api::string_at(found->body(), {"volumeBindingMode"}) == "WaitForFirstConsumer";
}

api::quantity capacity_of(const api::object& volume) noexcept { return amount_at(volume, {"capacity", "storage"}); }

api::quantity request_of(const api::object& claim) noexcept {
  return amount_at(claim, {"resources", "requests", "storage"});
}

bool is_block(const api::object& o) noexcept { return api::string_at(o.spec(), {"volumeMode"}) == "Block"; }

bool is_bound(const api::object& claim) noexcept {
  return claim.annotations().contains(bind_completed) && !api::string_at(claim.spec(), {"volumeName"}).empty();
}

bool belongs_to(const api::object& volume, const api::object& claim) noexcept {
  auto* reference = api::object_at(volume.spec(), {"claimRef"});
  if (!reference || api::string_at(*reference, {"name"}) != claim.name() ||
      api::string_at(*reference, {"namespace"}) != claim.ns())
    return false;
  auto uid = api::string_at(*reference, {"uid"});
  return uid.empty() || uid == claim.uid();
}

api::json::object reference_to(const api::object& claim) {
  return {{"apiVersion", "v1"},      {"kind", "PersistentVolumeClaim"},
          {"namespace", claim.ns()}, {"name", claim.name()},
          {"uid", claim.uid()},      {"resourceVersion", api::string_at(claim.metadata(), {"resourceVersion"})}};
}

bool is_local(const api::object& volume) noexcept {
  return api::string_at(volume.spec(), {"csi", "driver"}) == local_provisioner;
}

std::string_view handle_of(const api::object& volume) noexcept {
  return api::string_at(volume.spec(), {"csi", "volumeHandle"});
}

std::string_view node_of(const api::object& volume) noexcept {
  return api::string_at(volume.spec(), {"csi", "volumeAttributes", node_attribute});
}

} // namespace troupe::policies::volumes
