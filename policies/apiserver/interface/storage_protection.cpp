#include "policies/apiserver/interface/storage_protection.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include <algorithm>

namespace troupe::policies::admission {

void protect_storage(request& req) {
  const bool claim = creates(req, types::claims);
  if (!claim && !creates(req, types::volumes)) return;
  json::value name(claim ? claim_finalizer : volume_finalizer);
  auto& names = ensure_array(api::ensure_object(*req.object, {"metadata"}), "finalizers");
  if (std::ranges::find(names, name) == names.end()) names.push_back(std::move(name));
}

} // namespace troupe::policies::admission
