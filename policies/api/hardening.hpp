#pragma once
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies {

/// The cluster settings `profile` and `pod-security-exempt-namespaces`.
struct hardening {
  std::string profile = "default";
  std::vector<std::string> exempt_namespaces{};

  [[nodiscard]] bool is_enabled() const noexcept { return profile == "hardened"; }
  /// Whether the namespace has the Pod Security level "restricted" unless a label sets another.
  [[nodiscard]] bool restricts(std::string_view ns) const {
    return is_enabled() && ns != "kube-system" && std::ranges::find(exempt_namespaces, ns) == exempt_namespaces.end();
  }
};

} // namespace troupe::policies
