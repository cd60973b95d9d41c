#pragma once
#include "policies/apiserver/webhooks/request_match.hpp"
#include "policies/text/error.hpp"

/// The AdmissionRequest, which webhooks are sent and expressions read.
namespace troupe::policies::webhooks {

/// The objects are in `version`, and either may be null.
[[nodiscard]] api::json::value admission_request(const subject& of, const schema::descriptor& version,
                                                 const api::object* object, const api::object* old,
                                                 const std::string& uid);
/// An object as clients get it; null for none.
[[nodiscard]] api::json::value as_sent(const api::object* object);

/// That of the subresource, if the request is for one.
[[nodiscard]] const schema::type_info& type_of_object(const subject& of, const schema::descriptor& version);
/// The object of a request after a change, in the server's form; null if it is as before.
[[nodiscard]] error_or<api::object_ptr> read_back(const api::json::value& before, const api::json::value& after,
                                                  const schema::type_info& type);

} // namespace troupe::policies::webhooks
