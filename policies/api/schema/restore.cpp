#include "policies/api/schema/restore.hpp"
#include "policies/api/schema/go_text.hpp"
#include "policies/api/schema/scalar.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/error.hpp"
#include <cmath>
#include <cstdint>
#include <fmt/format.h>
#include <limits>

namespace troupe::policies::schema {

namespace {

/// Go's kind of a value in a document without a type.
std::string_view kind_of(const json::value& from) noexcept {
  if (from.is_number()) return from.is_double() ? "float64" : "int64";
  if (from.is_structured()) return from.is_array() ? "slice" : "map";
  return from.is_string() ? "string" : from.is_bool() ? "bool" : "invalid";
}

std::string_view kind_of(value_kind to) noexcept {
  switch (to) {
  case value_kind::boolean:
    return "bool";
  case value_kind::int32:
    return "int32";
  case value_kind::int64:
    return "int64";
  case value_kind::number:
    return "float64";
  default:
    return "string";
  }
}

bool is_whole(const json::value& from) noexcept { return from.is_int64() || from.is_uint64(); }

error_or<> check_restorable_plain(const json::value& from, const value_info& to) {
  const bool number = from.is_number();
  const bool fits = to.kind == value_kind::boolean  ? from.is_bool()
                    : to.kind == value_kind::string ? from.is_string()
                    : to.kind == value_kind::number
                        ? number
                        : is_whole(from) || (number && std::trunc(from.get_double()) == from.get_double());
  if (fits) return {};
  // Go could convert these, to something else than the text or number that is meant.
  const bool convertible = to.kind == value_kind::string ? is_whole(from) : number && to.kind != value_kind::boolean;
  return failure(convertible ? fmt::format("cannot convert {} to {}", kind_of(from), to.go_type)
                             : fmt::format("unrecognized type: {}", kind_of(to.kind)));
}

std::string json_word(const json::value& from) {
  auto kind = kind_of(from);
  return std::string(kind == "map" ? "object" : kind == "slice" ? "array" : from.is_number() ? "number" : kind);
}

/// Types that read themselves from JSON.
error_or<> check_restorable_text_form(const json::value& from, const value_info& to) {
  auto wrong = [](const std::string& word, std::string_view type) {
    return fmt::format("json: cannot unmarshal {} into Go value of type {}", word, type);
  };
  auto* text = from.if_string();
  if (to.kind == value_kind::int_or_string) {
    if (text) return {};
    if (!from.is_number()) return failure(wrong(json_word(from), "int32"));
    using limits = std::numeric_limits<std::int32_t>;
    const bool fits = from.is_int64() && from.get_int64() >= limits::min() && from.get_int64() <= limits::max();
    return fits ? error_or<>() : failure(wrong("number " + json::serialize(from), "int32"));
  }
  if (to.kind == value_kind::quantity) {
    auto written = text ? std::string(*text) : from.is_number() ? json::serialize(from) : "{}";
    return normal_quantity(written) ? error_or<>() : failure(std::string(go_quantity_error(written)));
  }
  if (!text) return failure(wrong(json_word(from), "string"));
  if (to.kind == value_kind::duration)
    return text::parse_duration(*text) ? error_or<>() : failure("time: invalid duration " + go_quote(*text));
  return check_go_time(*text, to.kind == value_kind::micro_time);
}

error_or<> check_restorable_bytes(const json::value& from) {
  auto* text = from.if_string();
  if (!text)
    return from.is_array() ? error_or<>() : failure(fmt::format("cannot restore slice from {}", kind_of(from)));
  std::size_t at = 0;
  if (text::decode_base64(*text, &at)) return {};
  return failure(fmt::format("error decoding from json: illegal base64 data at input byte {}", at));
}

error_or<> check_restorable_value(const json::value& from, const value_info& to) {
  if (from.is_null()) return {};
  switch (to.kind) {
  case value_kind::boolean:
  case value_kind::string:
  case value_kind::int32:
  case value_kind::int64:
  case value_kind::number:
    return check_restorable_plain(from, to);
  case value_kind::bytes:
    return check_restorable_bytes(from);
  case value_kind::time:
  case value_kind::micro_time:
  case value_kind::duration:
  case value_kind::quantity:
  case value_kind::int_or_string:
    return check_restorable_text_form(from, to);
  case value_kind::object:
    return check_restorable(from, *to.type);
  case value_kind::array:
    if (!from.is_array()) return failure(fmt::format("cannot restore slice from {}", kind_of(from)));
    for (auto& item : from.get_array())
      if (auto checked = check_restorable_value(item, *to.element); !checked) return checked;
    return {};
  case value_kind::map:
    if (!from.is_object()) return failure(fmt::format("cannot restore map from {}", kind_of(from)));
    for (auto& member : from.get_object())
      if (auto checked = check_restorable_value(member.value(), *to.element); !checked) return checked;
    return {};
  case value_kind::any:
    return {};
  }
  return {};
}

} // namespace

error_or<> check_restorable(const json::value& from, const type_info& type) {
  auto* members = from.if_object();
  if (!members) return failure(fmt::format("cannot restore struct from: {}", kind_of(from)));
  for (auto& field : type.fields)
    if (auto* value = members->if_contains(field.name))
      if (auto checked = check_restorable_value(*value, field.value); !checked) return checked;
  return {};
}

} // namespace troupe::policies::schema
