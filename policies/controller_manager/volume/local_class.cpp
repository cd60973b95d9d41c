#include "policies/controller_manager/volume/local_class.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"

namespace troupe::policies::controllers {

plan plan_local_class(const api::object_table& classes, const api::object_key& key, bool enabled) {
  constexpr std::string_view is_default = "storageclass.kubernetes.io/is-default-class";
  constexpr std::string_view was_default = "troupe.dev/was-default-class";
  plan out;
  const auto type = classes.find(key);
  if (!type || storagev1::storage_class(*type).provisioner() != volumes::local_provisioner) return out;
  if (annotation_of(*type, enabled ? was_default : is_default) != "true") return out;
  auto body = editable(*type);
  const auto metadata = edit_metadata(body);
  if (!enabled) {
    metadata.set_in_annotations(is_default, "false").set_in_annotations(was_default, "true");
  } else {
    metadata.erase_from_annotations(was_default);
    if (!volumes::default_class(classes)) metadata.set_in_annotations(is_default, "true");
  }
  out.then(update(volumes::classes_type, std::move(body)));
  return out;
}

} // namespace troupe::policies::controllers
