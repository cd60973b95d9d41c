#include "policies/api/schema/description.hpp"

namespace troupe::policies::schema {

static_document_ptr description::answer(const registry_ptr& types, std::string_view path,
                                        std::string_view accept) const {
  auto now = newest_.load(std::memory_order_acquire);
  if (!now || now->types != types) {
    // Two threads may both make it; either serves.
    now = std::make_shared<const edition>(types, address_);
    newest_.store(now, std::memory_order_release);
  }
  if (auto document = now->discovery_documents.answer(path, accept)) return document;
  return now->openapi_documents.answer(path, accept);
}

} // namespace troupe::policies::schema
