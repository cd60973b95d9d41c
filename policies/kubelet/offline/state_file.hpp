#pragma once
#include "policies/api/object_table.hpp"
#include "policies/text/error.hpp"
#include <boost/crc.hpp>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

/// The format of the offline state file, which state_file.cpp specifies.
namespace troupe::policies::offline {

/// An empty table means that the type has no objects. A missing table means that the type was never listed.
using tables = std::map<api::group_resource, api::object_table>;

inline const api::group_resource pods_type{"", "pods"}, secrets_type{"", "secrets"}, nodes_type{"", "nodes"};

/// Returns an empty table for a missing type.
[[nodiscard]] api::object_table table_of(const tables& state, const api::group_resource& type);

/// Whether `before` has a Secret that was since changed or dropped. Its data stays in the file until a rewrite.
[[nodiscard]] bool has_obsolete_secret(const tables& before, const tables& after);

using record_sink = std::function<void(std::string_view)>;

/// Produces a whole file, one record at a time. `owner` identifies the node and contains no line break.
void encode_file(std::string_view owner, const tables& state, const record_sink& sink);

/// Produces the records to append to a file that contains `before`, or nothing if the objects are equal.
/// `after` must have all types of `before`.
void encode_changes(const tables& before, const tables& after, const record_sink& sink);
[[nodiscard]] std::size_t size_of_changes(const tables& before, const tables& after);

struct decoded_file {
  tables state;
  std::size_t first_batch_bytes = 0;
  bool obsolete_secret = false;
  bool torn = false; ///< An interrupted append was skipped. Nothing may be appended after it.
  bool has_skipped_types = false;
};

/// Reads a file in pieces of any size, and buffers only one record. It accepts any input.
class file_decoder {
public:
  using type_filter = std::function<bool(const api::group_resource&)>;
  /// Without `is_wanted`, it decodes all types.
  explicit file_decoder(std::string owner, type_filter is_wanted = nullptr)
      : owner_(std::move(owner)), is_wanted_(std::move(is_wanted)) {}

  void add(std::string_view bytes);
  /// The error says why the file must be ignored.
  [[nodiscard]] error_or<decoded_file> finish();

private:
  void end_line();
  void check_header(std::string_view header);
  [[nodiscard]] bool apply(std::string_view record);
  void commit();
  void reject_batch();

  std::string owner_;
  type_filter is_wanted_;
  decoded_file file_;
  tables pending_; ///< With the records of the current batch
  std::string line_, error_;
  api::group_resource type_;
  std::size_t offset_ = 0, batch_offset_ = 0;
  bool has_header_ = false, is_batch_valid_ = true;
  boost::crc_32_type checksum_;
  /// One from each `type` record of the batch on. A damaged commit line would otherwise join two batches unnoticed.
  std::vector<boost::crc_32_type> later_checksums_;
};

/// Returns the Node without the fields that change while nothing happens, and without its list of images.
[[nodiscard]] api::object_ptr without_heartbeats(const api::object& node);

/// Returns what may be written to disk. Of the Secrets, ConfigMaps, PVCs, PVs and checkpoints, only those that the pods
/// in `known` use are kept, whatever else the host can see.
[[nodiscard]] tables objects_to_save(tables known);

/// Whether `saved` is still safe to start from if `current` cannot be written. That is so while only checkpoints have
/// changed, as they do on a node that is offline, and no pod has finished.
[[nodiscard]] bool may_keep_saved(tables saved, tables current);

} // namespace troupe::policies::offline
