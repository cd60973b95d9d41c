#pragma once
#include "policies/api/json.hpp"
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// What the API accepts and nothing acts on. One table (`missing_table.cpp`) is behind the warnings of writes,
/// `troupe inspect why`, and the list in docs/reference/differences.md.
namespace troupe::policies::coverage {

/// Which value counts as a wish that is not met; the member just has to be there where this is null.
using condition = bool (*)(const api::json::value& value);

struct missing {
  /// Of objects: "Service". "Pod" stands for the templates of pods in other kinds as well.
  std::string_view kind;
  /// Member names from the object down, with "[]" for the elements of a list: "spec.containers[].volumeDevices".
  std::string_view path;
  condition when;
  std::string_view here;     ///< what happens: the end of a sentence that begins with the field
  std::string_view there;    ///< what Kubernetes does
  std::string_view only;     ///< the condition in words, for the documentation: "`Strict`"
  bool warning_only = false; ///< `missing_for` omits the field, because Kubernetes ignores it on many hosts too.
};

/// In the order of the documentation: by kind.
[[nodiscard]] std::span<const missing> all_missing() noexcept;

/// Something missing that an object asks for.
struct finding {
  const missing* what;
  std::string at; ///< "spec.template.spec.affinity.podAntiAffinity"
  const api::json::value* value;
  /// "spec.hostUsers: is ignored: …"
  [[nodiscard]] std::string text() const;
};

/// Returns the pod template of a workload, and sets `at` to its path. Returns null for other kinds.
[[nodiscard]] const api::json::object* template_of(std::string_view kind, const api::json::object& body,
                                                   std::string_view& at);

/// What the object asks for and does not get; each thing once, at its first place.
[[nodiscard]] std::vector<finding> missing_for(std::string_view kind, const api::json::object& body);

/// The same for a new version of `old` (null for a new object), without what was there before with the same value.
[[nodiscard]] std::vector<std::string> told_on_write(std::string_view kind, const api::json::object& body,
                                                     const api::json::object* old);

} // namespace troupe::policies::coverage
