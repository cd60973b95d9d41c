#include "policies/text/json_size.hpp"
#include <boost/json/value.hpp>

namespace troupe::text {

namespace {

std::size_t weight_of_value(const boost::json::value& value) noexcept {
  constexpr std::size_t list_item_weight = 8;
  if (const auto* members = value.if_object()) return json_weight(*members);
  std::size_t out = 1;
  if (const auto* items = value.if_array())
    for (const auto& item : *items)
      out += weight_of_value(item) + (item.is_object() ? list_item_weight : 0);
  return out;
}

} // namespace

std::size_t count_json_values(std::string_view json) noexcept {
  std::size_t out = 1;
  bool in_string = false;
  for (std::size_t i = 0; i < json.size(); ++i) {
    const char c = json[i];
    if (c == '"') in_string = !in_string;
    if (in_string && c == '\\') ++i;
    if (!in_string && (c == ',' || c == '[' || c == '{')) ++out;
  }
  return out;
}

std::size_t json_weight(const boost::json::object& document) noexcept {
  std::size_t out = 1;
  for (const auto& member : document)
    out += weight_of_value(member.value());
  return out;
}

} // namespace troupe::text
