#pragma once
#include "policies/api/json.hpp"
#include "policies/api/schema/type.hpp"
#include <string>

namespace troupe::policies::schema {

namespace json = boost::json;

/// Why a document does not fit a type, in the words for what was merged as a map: kube-apiserver turns the result of a
/// strategic merge patch into an object without going through JSON. Empty where it fits.
[[nodiscard]] std::string restore_error(const json::value& document, const type_info& type);

} // namespace troupe::policies::schema
