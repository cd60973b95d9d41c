#include "policies/api/schema/restore.hpp"
#include "policies/api/schema/go_text.hpp"
#include "policies/api/schema/scalar.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/duration.hpp"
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

std::string plain_error(const json::value& from, const value_info& to) {
  const bool number = from.is_number();
  const bool fits = to.kind == value_kind::boolean  ? from.is_bool()
                    : to.kind == value_kind::string ? from.is_string()
                    : to.kind == value_kind::number
                        ? number
                        : is_whole(from) || (number && std::trunc(from.get_double()) == from.get_double());
  if (fits) return {};
  // Go could convert these, to something else than the text or number that is meant.
  const bool convertible = to.kind == value_kind::string ? is_whole(from) : number && to.kind != value_kind::boolean;
  return convertible ? fmt::format("cannot convert {} to {}", kind_of(from), to.go_type)
                     : fmt::format("unrecognized type: {}", kind_of(to.kind));
}

std::string json_word(const json::value& from) {
  auto kind = kind_of(from);
  return std::string(kind == "map" ? "object" : kind == "slice" ? "array" : from.is_number() ? "number" : kind);
}

/// Types that read themselves from JSON.
std::string text_form_error(const json::value& from, const value_info& to) {
  auto wrong = [](const std::string& word, std::string_view type) {
    return fmt::format("json: cannot unmarshal {} into Go value of type {}", word, type);
  };
  auto* text = from.if_string();
  if (to.kind == value_kind::int_or_string) {
    if (text) return {};
    if (!from.is_number()) return wrong(json_word(from), "int32");
    using limits = std::numeric_limits<std::int32_t>;
    const bool fits = from.is_int64() && from.get_int64() >= limits::min() && from.get_int64() <= limits::max();
    return fits ? std::string() : wrong("number " + json::serialize(from), "int32");
  }
  if (to.kind == value_kind::quantity) {
    auto written = text ? std::string(*text) : from.is_number() ? json::serialize(from) : "{}";
    return normal_quantity(written) ? std::string() : std::string(go_quantity_error(written));
  }
  if (!text) return wrong(json_word(from), "string");
  if (to.kind == value_kind::duration)
    return text::parse_duration(*text) ? std::string() : "time: invalid duration " + go_quote(*text);
  return go_time_error(*text, to.kind == value_kind::micro_time);
}

std::string bytes_error(const json::value& from) {
  auto* text = from.if_string();
  if (!text) return from.is_array() ? std::string() : fmt::format("cannot restore slice from {}", kind_of(from));
  std::size_t at = 0;
  if (text::decode_base64(*text, &at)) return {};
  return fmt::format("error decoding from json: illegal base64 data at input byte {}", at);
}

std::string struct_error(const json::value& from, const type_info& type);

std::string value_error(const json::value& from, const value_info& to) {
  if (from.is_null()) return {};
  switch (to.kind) {
  case value_kind::boolean:
  case value_kind::string:
  case value_kind::int32:
  case value_kind::int64:
  case value_kind::number:
    return plain_error(from, to);
  case value_kind::bytes:
    return bytes_error(from);
  case value_kind::time:
  case value_kind::micro_time:
  case value_kind::duration:
  case value_kind::quantity:
  case value_kind::int_or_string:
    return text_form_error(from, to);
  case value_kind::object:
    return struct_error(from, *to.type);
  case value_kind::array:
    if (!from.is_array()) return fmt::format("cannot restore slice from {}", kind_of(from));
    for (auto& item : from.get_array())
      if (auto error = value_error(item, *to.element); !error.empty()) return error;
    return {};
  case value_kind::map:
    if (!from.is_object()) return fmt::format("cannot restore map from {}", kind_of(from));
    for (auto& member : from.get_object())
      if (auto error = value_error(member.value(), *to.element); !error.empty()) return error;
    return {};
  case value_kind::any:
    return {};
  }
  return {};
}

std::string struct_error(const json::value& from, const type_info& type) {
  auto* members = from.if_object();
  if (!members) return fmt::format("cannot restore struct from: {}", kind_of(from));
  for (auto& field : type.fields)
    if (auto* value = members->if_contains(field.name))
      if (auto error = value_error(*value, field.value); !error.empty()) return error;
  return {};
}

} // namespace

std::string restore_error(const json::value& document, const type_info& type) { return struct_error(document, type); }

} // namespace troupe::policies::schema
