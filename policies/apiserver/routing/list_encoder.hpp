#pragma once
#include "policies/api/object.hpp"
#include "policies/api/schema/descriptor.hpp"
#include "policies/apiserver/interface/negotiation.hpp"
#include "policies/apiserver/printing/table.hpp"
#include "policies/text/gzip.hpp"
#include <span>
#include <string>

namespace troupe::policies::routing {

/// Encodes a list of objects, of their metadata or of table rows, one item at a time. Items must be complete, and in
/// the version of the type.
class list_encoder {
public:
  /// `type` must outlive the encoder.
  list_encoder(const schema::descriptor& type, representation form, api::json::object metadata,
               printing::table_request table = {});

  /// A protobuf list begins with its length, so `head` needs the total size of the items.
  [[nodiscard]] bool is_protobuf() const noexcept { return list_type_ != nullptr; }
  /// Returns the size of a protobuf item, and remembers it in the object that the item was loaded from.
  [[nodiscard]] std::size_t measure(const api::object& item, const api::object& stored) const;
  /// Returns the remembered size, or 0.
  [[nodiscard]] std::size_t known_size(const api::object& stored) const;

  [[nodiscard]] std::string head(std::size_t item_bytes) const;
  void append(std::string& out, const api::object& item);
  [[nodiscard]] std::string tail() const;

  /// Returns a run of consecutive stored objects in compressed form. Later lists reuse it while all its objects are
  /// unchanged. A run that is too short to compress by itself is appended to `out` instead, and the result is null.
  /// Do not use this for tables, whose cells depend on the time.
  [[nodiscard]] std::shared_ptr<const text::gzip_segment> compress_run(std::string& out,
                                                                       std::span<const api::object_ptr> items);
  [[nodiscard]] representation::shape shape() const noexcept { return form_.what; }

private:
  void append_item(std::string& out, const api::object& item, bool use_cache);
  [[nodiscard]] bool encodes_stored_objects() const;
  [[nodiscard]] std::string_view meta_version() const { return form_.beta ? "v1beta1" : "v1"; }

  const schema::descriptor* type_;
  representation form_;
  api::json::object metadata_;
  printing::table_request table_;
  api::group_version_kind list_kind_;
  const schema::type_info *list_type_ = nullptr, *item_type_ = nullptr; ///< Null for JSON.
  bool has_items_ = false;
};

} // namespace troupe::policies::routing
