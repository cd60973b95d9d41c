#pragma once
#include "policies/apiserver/defaulting/fill.hpp"
#include "policies/apiserver/printing/cells.hpp"
#include "policies/apiserver/registry/kind.hpp"
#include "policies/apiserver/warnings/parts.hpp"

// A kind's file includes this header, and then uses the helpers of all five aspects without qualification.
namespace troupe::policies::kinds {

namespace json = api::json;
using api::array_at, api::bool_at, api::find, api::int_at, api::object_at, api::string_at;
using namespace defaulting;
using namespace printing;
using namespace strategy;
using namespace validation;
using namespace warnings;

inline constexpr field_path annotations_at("metadata.annotations");

template <const auto& Columns> inline constexpr columns column_span = Columns;
/// The value of `kind::columns` for an array of columns.
template <const auto& Columns> inline constexpr const columns* table_columns = &column_span<Columns>;

inline constexpr column name_and_age[] = {name_column, age_column};

} // namespace troupe::policies::kinds
