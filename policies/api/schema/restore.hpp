#pragma once
#include "policies/api/json.hpp"
#include "policies/api/schema/type.hpp"
#include "policies/text/error.hpp"
#include <string>

namespace troupe::policies::schema {

namespace json = boost::json;

/// Why a document does not fit a type, in the words for what was merged as a map: kube-apiserver turns the result of a
/// strategic merge patch into an object without going through JSON.
[[nodiscard]] error_or<> check_restorable(const json::value& from, const type_info& type);

} // namespace troupe::policies::schema
