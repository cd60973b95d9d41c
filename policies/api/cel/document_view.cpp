#include "policies/api/cel/document_view.hpp"
#include "policies/api/cel/device_selector.hpp"
#include "policies/api/cel/network_address.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/api/cel/time_text.hpp"
#include "policies/text/base64.hpp"
#include <cmath>
#include <fmt/format.h>

namespace troupe::policies::cel {

namespace {

value view_untyped(const boost::json::value& document) {
  using json_kind = boost::json::kind;
  switch (document.kind()) {
  case json_kind::null:
    return {};
  case json_kind::bool_:
    return bool_value(document.get_bool());
  case json_kind::int64:
    return int_value(document.get_int64());
  case json_kind::uint64:
    if (document.get_uint64() <= INT64_MAX) return int_value(std::int64_t(document.get_uint64()));
    return double_value(double(document.get_uint64()));
  case json_kind::double_:
    return double_value(document.get_double());
  case json_kind::string:
    return text_value(document.get_string());
  case json_kind::array:
    return {.kind = kind::list, .viewed = true, .document = &document, .size = document.get_array().size()};
  default:
    return {.kind = kind::map, .viewed = true, .document = &document, .size = document.get_object().size()};
  }
}

value view_formatted(context& run, std::string_view text, const type& declared) {
  run.work(text.size() / 2);
  if (declared.kind == kind::bytes) {
    const auto bytes = from_base64(text);
    return bytes ? run.text(*bytes, kind::bytes) : run.error(fmt::format("Invalid byte formatted string {}", text));
  }
  if (declared.kind == kind::duration) {
    const auto nanos = parse_schema_duration(text);
    return nanos ? duration_value(*nanos) : run.error(fmt::format("Invalid duration {}", text));
  }
  const auto time = declared.date_only ? parse_date(text) : parse_schema_timestamp(text);
  if (time) return {.kind = kind::timestamp, .integer = time->seconds, .size = std::size_t(time->nanos)};
  return run.error(fmt::format("Invalid {} formatted string {}", declared.date_only ? "date" : "date-time", text));
}

/// A result may name one large part many times, so what is written out is counted.
boost::json::value written(context& run, const value& v, int depth, std::uint64_t& bytes) {
  run.descend(depth);
  run.expect_room(bytes += sizeof(boost::json::key_value_pair) + (v.is_text() || v.kind == kind::opaque ? v.size : 0));
  switch (v.kind) {
  case kind::null:
  case kind::error:
    return nullptr;
  case kind::boolean:
    return v.boolean;
  case kind::int64:
    return v.integer;
  case kind::uint64:
    return v.natural;
  case kind::float64:
    return v.real;
  case kind::bytes:
    return boost::json::string(text::encode_base64(v.text()));
  case kind::optional:
    return v.size == 0 ? boost::json::value() : written(run, *v.items, depth + 1, bytes);
  case kind::opaque:
    if (type_name(v) == "net.IP") return boost::json::string(address_text(v.text()));
    return boost::json::string(type_name(v) == "net.CIDR" ? prefix_text(v.text()) : std::string(v.text()));
  case kind::list:
  case kind::map:
  case kind::object:
    break;
  default:
    return boost::json::string(scalar_text(v));
  }
  // Parts of a document stay as they are written there.
  auto plain = v;
  plain.declared = nullptr;
  if (v.kind == kind::list) {
    boost::json::array elements;
    for (std::size_t i = 0; i < v.size; ++i)
      elements.push_back(written(run, element_at(run, plain, i), depth + 1, bytes));
    return elements;
  }
  boost::json::object members;
  for (std::size_t i = 0; i < v.size; ++i) {
    const auto key = scalar_text(key_at(v, i));
    bytes += key.size();
    members[key] = written(run, content_at(run, plain, i), depth + 1, bytes);
  }
  return members;
}

} // namespace

value view(context& run, const boost::json::value& document, const type* declared) {
  if (declared && declared->kind == kind::optional)
    return document.is_null() ? none_value() : run.optional(view(run, document, declared->parameters[0].get()));
  if (declared && (declared->kind == kind::dyn || declared->kind == kind::opaque))
    if (const auto of_device = view_device_value(run, document, *declared)) return *of_device;
  auto found = view_untyped(document);
  if (!declared || declared->kind == kind::dyn || found.kind == kind::null) return found;
  const auto wanted = declared->kind;
  if (wanted == found.kind || (wanted == kind::object && found.kind == kind::map)) {
    found.kind = wanted;
    if (found.viewed) found.declared = declared;
    return found;
  }
  if (wanted == kind::opaque && found.kind == kind::string)
    return {.kind = wanted, .chars = found.chars, .size = found.size, .declared = declared};
  if (wanted == kind::float64 && found.kind == kind::int64) return double_value(double(found.integer));
  if (wanted == kind::uint64 && document.is_uint64()) return uint_value(document.get_uint64());
  if (wanted == kind::uint64 && found.kind == kind::int64 && found.integer >= 0) return uint_value(found.integer);
  if (wanted == kind::int64 && found.kind == kind::float64 && std::abs(found.real) < 0x1p63 &&
      std::trunc(found.real) == found.real)
    return int_value(std::int64_t(found.real));
  if (found.kind == kind::string && (wanted == kind::bytes || wanted == kind::timestamp || wanted == kind::duration))
    return view_formatted(run, found.text(), *declared);
  return run.error(fmt::format("invalid data, expected {}, got {}", to_text(*declared), type_name(found)));
}

std::optional<value> view_member(context& run, const value& map, std::string_view name) {
  run.scan(name);
  const auto& members = map.document->get_object();
  if (map.kind == kind::map) {
    const auto* found = members.if_contains(name);
    return found ? std::optional(view(run, *found, member_type(map.declared, name))) : std::nullopt;
  }
  const auto* declared = find_field(*map.declared, name);
  const auto* found = declared ? members.if_contains(declared->name) : nullptr;
  if (!found || found->is_null()) return std::nullopt;
  return view(run, *found, declared->type.get());
}

const type* member_type(const type* declared, std::string_view property) {
  if (!declared) return nullptr;
  if (declared->kind == kind::map) return declared->parameters[1].get();
  const auto* found = find_field(*declared, property);
  if (!found || found->name != property) found = find_field(*declared, escape_name(property).value_or(""));
  return found ? found->type.get() : nullptr;
}

boost::json::value to_json(context& run, const value& v) {
  std::uint64_t bytes = 0;
  return written(run, v, 0, bytes);
}

} // namespace troupe::policies::cel
