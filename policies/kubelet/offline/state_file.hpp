#pragma once
#include "policies/api/object_table.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <string>
#include <string_view>

/// The format of the offline state file (docs/reference/formats/offline-state.md).
namespace troupe::policies::offline {

/// An empty table means that the type has no objects. A missing table means that the type was never listed.
using tables = std::map<api::group_resource, api::object_table>;

inline const api::group_resource pods_type{"", "pods"}, secrets_type{"", "secrets"}, nodes_type{"", "nodes"};

/// Returns an empty table for a missing type.
[[nodiscard]] api::object_table table_of(const tables& state, const api::group_resource& type);

/// Whether `before` has a Secret that was since changed or dropped. Its data stays in the file until a rewrite.
[[nodiscard]] bool has_obsolete_secret(const tables& before, const tables& after);

/// Returns a whole file. `owner` identifies the node and contains no line break.
[[nodiscard]] std::string encode_file(std::string_view owner, const tables& state);

/// Returns the bytes to append to a file that contains `before`, or nothing if the objects are equal.
/// `after` must have all types of `before`.
[[nodiscard]] std::string encode_changes(const tables& before, const tables& after);

struct decoded_file {
  tables state;
  std::size_t first_batch_bytes = 0;
  bool obsolete_secret = false;
  bool torn = false; ///< An interrupted append was skipped. Nothing may be appended after it.
};

/// Accepts any input. The error says why the file must be ignored.
[[nodiscard]] error_or<decoded_file> decode_file(std::string_view owner, std::string_view bytes);

/// Returns the Node without the fields that change while nothing happens, and without its list of images.
[[nodiscard]] api::object_ptr without_heartbeats(const api::object& node);

/// Returns what may be written to disk. Of the Secrets, ConfigMaps, PVCs, PVs and checkpoints, only those that the pods
/// in `known` use are kept, whatever else the host can see.
[[nodiscard]] tables objects_to_save(tables known);

/// Whether `saved` is still safe to start from if `current` cannot be written. That is so while only checkpoints have
/// changed, as they do on a node that is offline, and no pod has finished.
[[nodiscard]] bool may_keep_saved(tables saved, tables current);

} // namespace troupe::policies::offline
