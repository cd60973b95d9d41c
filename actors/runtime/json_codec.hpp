#pragma once
#include "policies/api/json.hpp"
#include "policies/api/stored_json.hpp"
#include <map>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

/// Values that `describe` their fields, as JSON and back. A reader skips members that it does not know and leaves
/// fields alone that the document lacks, so that state files outlive the version that wrote them.
namespace troupe::actors::runtime {

namespace codec {

namespace json = api::json;

/// The next name in "x.first, x.second".
inline std::string_view next_name(std::string_view& names) {
  auto dot = names.find('.');
  auto comma = names.find(',');
  auto name = names.substr(dot + 1, comma == std::string_view::npos ? comma : comma - dot - 1);
  names.remove_prefix(comma == std::string_view::npos ? names.size() : comma + 1);
  while (!names.empty() && names[0] == ' ') names.remove_prefix(1);
  return name;
}

template <class T, template <class...> class Template> inline constexpr bool is_a = false;
template <template <class...> class Template, class... Ts> inline constexpr bool is_a<Template<Ts...>, Template> = true;

template <class T> json::value encode(const T& x) {
  if constexpr (std::is_same_v<T, std::string>) {
    return json::string(x);
  } else if constexpr (std::is_same_v<T, bool>) {
    return x;
  } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
    return static_cast<std::int64_t>(x);
  } else if constexpr (is_a<T, std::pair>) {
    return json::array{json::value(x.first), json::value(x.second)};
  } else if constexpr (is_a<T, std::vector>) {
    json::array out;
    for (auto& e : x) out.push_back(encode(e));
    return out;
  } else if constexpr (is_a<T, std::map>) {
    json::object out;
    for (auto& [k, e] : x) out[k] = encode(e);
    return out;
  } else {
    json::object out;
    describe([&](std::string_view names, auto&... fields) { ((out[next_name(names)] = encode(fields)), ...); },
             const_cast<T&>(x));
    return out;
  }
}

template <class T> void decode(const json::value& v, T& x) {
  if constexpr (std::is_same_v<T, std::string>) {
    if (v.is_string()) x = v.as_string();
  } else if constexpr (std::is_same_v<T, bool>) {
    if (v.is_bool()) x = v.as_bool();
  } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
    if (v.is_int64()) x = static_cast<T>(v.as_int64());
  } else if constexpr (is_a<T, std::pair>) {
    if (!v.is_array() || v.as_array().size() != 2) return;
    decode(v.as_array()[0], x.first);
    decode(v.as_array()[1], x.second);
  } else if constexpr (is_a<T, std::vector>) {
    if (!v.is_array()) return;
    x.clear();
    for (auto& e : v.as_array()) decode(e, x.emplace_back());
  } else if constexpr (is_a<T, std::map>) {
    if (!v.is_object()) return;
    x.clear();
    for (auto& [k, e] : v.as_object()) decode(e, x[std::string(k)]);
  } else if (v.is_object()) {
    auto one = [&](std::string_view name, auto& field) {
      if (auto* found = v.as_object().if_contains(name)) decode(*found, field);
    };
    describe([&](std::string_view names, auto&... fields) { (one(next_name(names), fields), ...); }, x);
  }
}

} // namespace codec

/// The document of a described value.
template <class T> std::string to_json(const T& x) { return api::json::serialize(codec::encode(x)); }

/// Reads a document; false if it is not the JSON array or object that `T` needs.
template <class T> bool from_json(std::string_view text, T& x) {
  const auto v = api::parse_stored(text);
  if (codec::is_a<T, std::vector> ? !v.is_array() : !v.is_object()) return false;
  codec::decode(v, x);
  return true;
}

} // namespace troupe::actors::runtime
