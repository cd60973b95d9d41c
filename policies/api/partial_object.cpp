#include "policies/api/partial_object.hpp"
#include "policies/api/document_memory.hpp"
#include "policies/api/object_pool.hpp"

namespace troupe::api {

object_ptr partial_copy(const object& whole, object_pool* pool) {
  json::object metadata;
  // The annotation of `kubectl apply` repeats the whole object, and managed fields repeat its keys.
  for (const auto& field : whole.metadata())
    if (field.key() != "annotations" && field.key() != "managedFields") metadata.emplace(field.key(), field.value());
  json::object fields{{"kind", whole.kind()}, {"apiVersion", whole.api_version()}};
  fields["metadata"] = std::move(metadata);
  if (whole.kind() == "Secret" && whole.api_version() == "v1") fields["type"] = secret_type(whole);
  const object::source_text source{static_cast<std::uint32_t>(whole.text_bytes()), true};
  return pool ? pool->copy(fields, source) : std::make_shared<object>(std::move(fields), 0, nullptr, source);
}

object_ptr at_revision(const object& original, std::int64_t revision) {
  const object::source_text source{static_cast<std::uint32_t>(original.text_bytes()), original.is_partial()};
  return std::make_shared<object>(json::object(original.resident_fields(), json::storage_ptr()), revision, nullptr,
                                  source);
}

} // namespace troupe::api
