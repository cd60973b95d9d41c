#pragma once
#include "policies/api/json.hpp"
#include <cstdint>
#include <string>

namespace troupe::api {

/// An API object as clients get it: compact JSON. Documents hold `fieldsV1` of their `metadata.managedFields` as the
/// text of the object that it is, because most objects have large ones and nobody looks into them; here it is an object
/// again.
[[nodiscard]] std::string document_text(const json::object& document);
/// Returns the text for the store. Managed fields stay folded, and the store's revision replaces `resourceVersion`.
[[nodiscard]] std::string stored_text(const json::object& document);

/// Appends the text of `document_text`. The items of built-in lists have no `kind` and `apiVersion`.
void append_document(std::string& to, const json::object& document, bool with_kind = true);
/// Appends a PartialObjectMetadata of that version of meta.k8s.io.
void append_partial_metadata(std::string& to, const json::object& metadata, std::string_view version);
/// Appends the text of `json::serialize`, but faster, and replaces invalid UTF-8.
void append_json(std::string& to, const json::value& value);

/// Turns the texts in `metadata.managedFields` into objects, for who has to look into them.
void unfold_managed_fields(json::object& document);

/// Returns about the length of the document as JSON without escapes, which Kubernetes does not store either.
[[nodiscard]] std::int64_t document_size(const json::object& document) noexcept;
[[nodiscard]] std::int64_t value_size(const json::value& value) noexcept;

} // namespace troupe::api
