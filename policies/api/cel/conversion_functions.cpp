#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/api/cel/time_text.hpp"
#include <fmt/format.h>

namespace troupe::policies::cel {

namespace {

value unchanged(const call& c) { return c[0]; }

value not_converted(const call& c) {
  return c.run.error(fmt::format("type conversion error from '{}' to '{}'", type_name(c[0]),
                                 type_name({.kind = c.chosen.types.back()->kind})));
}

/// The argument, whose reading is paid for.
std::string_view text_to_parse(const call& c) {
  c.run.work(c[0].size / 4);
  return c[0].text();
}

value to_int(const call& c) {
  switch (c[0].kind) {
  case kind::uint64:
    return c[0].natural > INT64_MAX ? error_value("integer overflow") : int_value(std::int64_t(c[0].natural));
  case kind::float64:
    return c[0].real > -0x1p63 && c[0].real < 0x1p63 ? int_value(std::int64_t(c[0].real))
                                                     : error_value("integer overflow");
  case kind::string: {
    const auto text = text_to_parse(c);
    const auto number = parse_integer<std::int64_t>(text.substr(text.starts_with('+') && !text.starts_with("+-")));
    return number ? int_value(*number) : not_converted(c);
  }
  default:
    return int_value(c[0].integer);
  }
}

value to_uint(const call& c) {
  const auto overflow = error_value("unsigned integer overflow");
  switch (c[0].kind) {
  case kind::int64:
    return c[0].integer < 0 ? overflow : uint_value(std::uint64_t(c[0].integer));
  case kind::float64:
    return c[0].real >= 0 && c[0].real < 0x1p64 ? uint_value(std::uint64_t(c[0].real)) : overflow;
  default:
    const auto number = parse_integer<std::uint64_t>(text_to_parse(c));
    return number ? uint_value(*number) : not_converted(c);
  }
}

value to_double(const call& c) {
  if (c[0].kind != kind::string)
    return double_value(c[0].kind == kind::int64 ? double(c[0].integer) : double(c[0].natural));
  const auto number = parse_double(text_to_parse(c));
  return number ? double_value(*number) : not_converted(c);
}

value to_bool(const call& c) {
  for (std::string_view word : {"1", "t", "T", "true", "True", "TRUE"})
    if (c[0].text() == word) return bool_value(true);
  for (std::string_view word : {"0", "f", "F", "false", "False", "FALSE"})
    if (c[0].text() == word) return bool_value(false);
  return not_converted(c);
}

value bytes_to_string(const call& c) {
  return is_utf8(c[0].text()) ? text_value(c[0].text())
                              : error_value("invalid UTF-8 in bytes, cannot convert to string");
}

value to_timestamp(const call& c) {
  const auto time = parse_timestamp(text_to_parse(c));
  return time ? timestamp_value(time->seconds, time->nanos) : not_converted(c);
}

value to_duration(const call& c) {
  const auto nanos = parse_duration(text_to_parse(c));
  return nanos ? duration_value(*nanos) : not_converted(c);
}

constexpr declaration conversion_table[] = {
    {"dyn(A) -> dyn", unchanged, pricing::same},
    {"type(A) -> type<A>", [](const call& c) { return text_value(type_name(c[0]), kind::type); }},
    {"bool(bool) -> bool", unchanged},
    {"bool(string) -> bool", to_bool},
    {"int(T) -> int for int uint double string timestamp duration", to_int},
    {"uint(uint) -> uint", unchanged},
    {"uint(T) -> uint for int double string", to_uint},
    {"double(double) -> double", unchanged},
    {"double(T) -> double for int uint string", to_double},
    {"string(string) -> string", unchanged, pricing::same},
    {"string(bytes) -> string", bytes_to_string, pricing::scan},
    {"string(T) -> string for bool int uint double timestamp duration",
     [](const call& c) { return c.run.text(scalar_text(c[0])); }, pricing::short_text},
    {"bytes(bytes) -> bytes", unchanged, pricing::same},
    {"bytes(string) -> bytes", [](const call& c) { return text_value(c[0].text(), kind::bytes); }, pricing::encode},
    {"timestamp(timestamp) -> timestamp", unchanged},
    {"timestamp(int) -> timestamp", [](const call& c) { return timestamp_value(c[0].integer, 0); }},
    {"timestamp(string) -> timestamp", to_timestamp},
    {"duration(duration) -> duration", unchanged},
    {"duration(string) -> duration", to_duration},
};

} // namespace

std::span<const declaration> conversion_functions() { return conversion_table; }

} // namespace troupe::policies::cel
