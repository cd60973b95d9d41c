#include "policies/apiserver/admission/plugins.hpp"

namespace troupe::policies::admission {

namespace {

constexpr std::string_view not_ready = "node.kubernetes.io/not-ready", unreachable = "node.kubernetes.io/unreachable";

bool tolerates(const json::array& tolerations, std::string_view taint) {
  for (auto& toleration : tolerations) {
    auto key = api::string_at(toleration, {"key"}), effect = api::string_at(toleration, {"effect"});
    if ((key == taint || key.empty()) && (effect == "NoExecute" || effect.empty())) return true;
  }
  return false;
}

} // namespace

void taint_new_node(request& req) {
  if (!creates(req, types::nodes)) return;
  auto& taints = ensure_array(api::ensure_object(*req.object, {"spec"}), "taints");
  for (auto& taint : taints)
    if (api::string_at(taint, {"key"}) == not_ready && api::string_at(taint, {"effect"}) == "NoSchedule") return;
  taints.push_back(json::object{{"key", not_ready}, {"effect", "NoSchedule"}});
}

void add_default_tolerations(request& req) {
  if (!is_about(req, types::pods) || (req.what != operation::create && req.what != operation::update)) return;
  auto& tolerations = ensure_array(api::ensure_object(*req.object, {"spec"}), "tolerations");
  for (const auto& [taint, seconds] :
       {std::pair(not_ready, req.tolerations.not_ready), std::pair(unreachable, req.tolerations.unreachable)})
    if (!tolerates(tolerations, taint))
      tolerations.push_back(json::object{{"key", taint},
                                         {"operator", "Exists"},
                                         {"effect", "NoExecute"},
                                         {"tolerationSeconds", static_cast<std::int64_t>(seconds)}});
}

} // namespace troupe::policies::admission
