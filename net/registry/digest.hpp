#pragma once
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"

namespace troupe::net::registry {

/// Computes an OCI digest, "sha256:…", of input that arrives in pieces.
class digester : public troupe::text::sha256_hasher {
public:
  /// Call this once, after the last piece.
  [[nodiscard]] std::string text() { return "sha256:" + troupe::text::to_hex(finish()); }
};

[[nodiscard]] inline std::string digest_of(std::string_view bytes) { return "sha256:" + text::sha256_hex(bytes); }

} // namespace troupe::net::registry
