#pragma once
#include "policies/api/schema/decode.hpp"
#include "policies/api/status.hpp"
#include <string>
#include <string_view>

namespace troupe::policies::pipeline {

/// An API request that a node has sent over its link, where no URL is parsed.
struct link_request {
  bool is_collection_verb = false; ///< The verb is list or deletecollection.
  bool is_create = false;
  std::string_view resource{}, subresource{}, ns{}, name{}, content_type{};
  std::size_t body_bytes = 0;
};

/// Authorization, admission and the handlers rely on the form that routing gives to an HTTP request.
[[nodiscard]] inline api::result<void> check_link_request(const link_request& request) {
  // The permission to read one named object must not apply to its whole collection.
  const bool targets_collection = request.is_collection_verb || (request.is_create && request.subresource.empty());
  if (targets_collection && !request.name.empty())
    return api::failure(api::bad_request("a request for a collection cannot have a name"));
  // The URL for an aggregated API server omits empty parts, so it would address something else.
  if (request.resource.empty()) return api::failure(api::bad_request("the request has no resource"));
  if (request.name.empty() && (!targets_collection || !request.subresource.empty()))
    return api::failure(api::bad_request("a request for an object or a subresource needs a name"));
  if (request.ns.find('/') != std::string_view::npos)
    return api::failure(api::bad_request("a namespace cannot contain '/'"));
  if (request.content_type.find_first_of("\r\n") != std::string_view::npos)
    return api::failure(api::bad_request("a content type cannot contain a line break"));
  constexpr auto bytes_max = schema::decode_limits{}.bytes_max;
  if (request.body_bytes > bytes_max)
    return api::failure(api::request_entity_too_large("limit is " + std::to_string(bytes_max)));
  return {};
}

} // namespace troupe::policies::pipeline
