#pragma once
#include "policies/apiserver/defaulting/fill.hpp"
#include "policies/apiserver/printing/table.hpp"
#include "policies/apiserver/registry/kind.hpp"
#include "policies/apiserver/warnings/warnings.hpp"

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

/// Turns a lambda that takes a typed view into the function of a column.
template <class Read> constexpr auto cell(Read) {
  return [](const row& r) { return json::value(Read{}(r.body)); };
}

inline std::string_view non_empty_or(std::optional<std::string_view> value, std::string_view fallback) {
  return value && !value->empty() ? *value : fallback;
}

inline constexpr column name_and_age[] = {name_column, age_column};

} // namespace troupe::policies::kinds
