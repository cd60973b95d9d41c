#pragma once
#include "policies/api/json.hpp"
#include "policies/api/status.hpp"
#include <limits>
#include <string>
#include <string_view>

/// The pod security standards: what a namespace's labels ask of its pods.
namespace troupe::policies::pod_security {

namespace json = api::json;

/// From the loosest to the strictest.
enum class level { privileged, baseline, restricted };

/// The policy of Kubernetes 1.N by its minor number, or the newest one.
inline constexpr int latest = std::numeric_limits<int>::max();

inline constexpr std::string_view enforce_label = "pod-security.kubernetes.io/enforce";

struct standard {
  level what = level::privileged;
  int version = latest;
  bool operator==(const standard&) const = default;
};

/// "restricted:v1.30", as texts and annotations show it.
[[nodiscard]] std::string text_of(const standard& s);

/// What a namespace asks: `enforce` refuses pods, `audit` annotates, `warn` warns.
struct policy {
  standard enforce, audit, warn;
  [[nodiscard]] bool silent() const noexcept {
    return enforce.what == level::privileged && audit.what == level::privileged && warn.what == level::privileged;
  }
};

struct reading {
  policy asked;
  api::field_errors errors; ///< labels that could not be read
};

/// Reads the `pod-security.kubernetes.io/` labels of a namespace. An unreadable `enforce` counts as "restricted", an
/// unreadable `audit` or `warn` as "privileged"; without a `warn` label, pods are warned about as `enforce` says.
[[nodiscard]] reading read_labels(const json::object& labels);

} // namespace troupe::policies::pod_security
