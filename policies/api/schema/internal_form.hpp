#pragma once
#include "policies/api/json.hpp"
#include "policies/api/schema/type.hpp"

namespace troupe::policies::schema {

namespace json = boost::json;

/// A document as complaints of kube-apiserver show it. They are about the types that it works with, which have Go's
/// names and write down what is not set: `{"Type":"RollingUpdate","RollingUpdate":null}`. Types of meta/v1 look as
/// ever.
[[nodiscard]] json::value internal_form(const json::value& document, const type_info& type);

} // namespace troupe::policies::schema
