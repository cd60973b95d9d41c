#include "policies/apiserver/interface/storage_protection.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include <algorithm>

namespace troupe::policies::admission {

void protect_storage(request& req) {
  if (req.what != operation::create || !req.resource.group.empty() || !req.subresource.empty()) return;
  bool claim = req.resource.resource == "persistentvolumeclaims";
  if (!claim && req.resource.resource != "persistentvolumes") return;
  json::value name(claim ? claim_finalizer : volume_finalizer);
  auto& finalizers = api::ensure_object(*req.object, {"metadata"})["finalizers"];
  if (!finalizers.is_array()) finalizers = json::array();
  auto& names = finalizers.get_array();
  if (std::ranges::find(names, name) == names.end()) names.push_back(std::move(name));
}

} // namespace troupe::policies::admission
