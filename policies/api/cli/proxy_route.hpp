#pragma once
#include "policies/api/cel/pattern.hpp"
#include "policies/api/cli/flags.hpp"

namespace troupe::policies::kubectl {

struct proxy_route {
  enum class target { api, file, forbidden, not_found };
  target to;
  std::string path{}; ///< Without its prefix, and still percent-encoded.
};

/// Decides what `kubectl proxy` does with a request.
class proxy_router {
public:
  /// Throws a `failure` for an invalid regular expression.
  explicit proxy_router(const arguments& flags);
  /// `decoded` is `path` without percent-encoding, and `host` is the Host header.
  [[nodiscard]] proxy_route route(std::string_view method, std::string_view host, const std::string& path,
                                  const std::string& decoded) const;

private:
  std::string api_prefix_, file_prefix_;
  bool filters_;
  std::vector<cel::pattern> accept_hosts_, accept_paths_, reject_paths_, reject_methods_;
};

} // namespace troupe::policies::kubectl
