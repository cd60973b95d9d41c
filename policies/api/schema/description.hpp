#pragma once
#include "policies/api/schema/discovery.hpp"
#include "policies/api/schema/openapi.hpp"
#include "policies/api/schema/registry.hpp"
#include <atomic>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::policies::schema {

/// The documents by which a server tells clients what it has: discovery and OpenAPI. They are made anew for each
/// registry. Safe to call from all threads.
class description {
public:
  /// `server_address` is "host:port" as `/api` shows it to clients.
  explicit description(std::string server_address) : address_(std::move(server_address)) {}
  /// The answer for a path without query and trailing slash; null pointer where the path leads to none of them.
  [[nodiscard]] static_document_ptr answer(const registry_ptr& types, std::string_view path,
                                           std::string_view accept) const;

private:
  struct edition {
    edition(registry_ptr of, std::string_view address)
        : types(std::move(of)), discovery_documents(*types, address), openapi_documents(*types) {}
    registry_ptr types;
    discovery discovery_documents;
    openapi openapi_documents;
  };
  std::string address_;
  mutable std::atomic<std::shared_ptr<const edition>> newest_;
};

} // namespace troupe::policies::schema
