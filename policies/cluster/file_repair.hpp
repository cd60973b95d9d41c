#pragma once
#include "policies/api/json.hpp"
#include <cstdint>
#include <string>
#include <string_view>

/// Detects damage to a node's identity and keys, and chooses the repair.
namespace troupe::policies::cluster {

/// Adds the field "checksum" to an object, or to the first object of an array. Older releases ignore it.
/// Its value is the CRC-32 of the compact document without that field.
[[nodiscard]] api::json::value with_checksum(api::json::value document);
/// Whether the text is JSON that matches its checksum. Files of older releases have none, and pass.
[[nodiscard]] bool passes_checksum(std::string_view content);

enum class saved_file : std::uint8_t {
  identity,        ///< cluster.json, roster.json, the trusted CAs and their version
  node_credential, ///< node.crt and node.key
  shared_key,      ///< ca.key and sa.key, which have no local copy
  generated,       ///< The node can create another one by itself.
};

struct repair_sources {
  bool has_copy = false; ///< The node's recovery copy of this file is intact.
  bool signs_certificates = false;
  bool has_other_control_plane = false;
  bool has_other_api_server = false;
};

enum class file_remedy : std::uint8_t { use_copy, regenerate, fetch, stop };

/// A copy can lag behind its original, so a node uses it only if another node can bring it up to date.
[[nodiscard]] file_remedy remedy_for(saved_file kind, const repair_sources& sources);

} // namespace troupe::policies::cluster
