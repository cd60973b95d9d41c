#pragma once
#include "policies/api/hardening.hpp"
#include "policies/api/json.hpp"
#include <set>

namespace troupe::policies::pod_security {

/// Finds the objects that the hardened profile would break. It keeps only names, so that lists can come in pages.
class hardening_preview {
public:
  explicit hardening_preview(hardening wanted) : wanted_(std::move(wanted)) {}

  /// Returns why the object would break, or an empty string. Pass Namespaces first, and Services before Ingresses.
  [[nodiscard]] std::string check(std::string_view kind, const api::json::object& object);

private:
  [[nodiscard]] std::string check_workload(std::string_view kind, const api::json::object& object) const;
  [[nodiscard]] std::string check_ingress(const api::json::object& object) const;

  hardening wanted_;
  std::set<std::string, std::less<>> labeled_namespaces_;
  std::set<std::pair<std::string, std::string>> external_names_; ///< The namespaces and names of such Services
};

} // namespace troupe::policies::pod_security
