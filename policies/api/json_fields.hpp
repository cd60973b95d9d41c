#pragma once
#include "policies/api/json.hpp"
#include <type_traits>

/// Declares the JSON keys of a struct once, for both directions. A field list names them in the order of writing:
///
///     constexpr auto peer_fields = [](auto& peer, auto field) {
///       field("name", peer.name);
///       field.omit_empty("port", peer.port);
///     };
///
/// Reading never fails, so the caller validates the result. A key that is missing or has another type reads as zero or
/// empty, even if the member has another default. Unknown keys are ignored, and integers are narrowed without a check.
namespace troupe::api {

struct field_writer {
  json::object& document;

  /// Declares a boolean, an integer, a string, or a vector or set of strings.
  template <class T> void operator()(std::string_view key, const T& value) const {
    if constexpr (std::is_integral_v<T> || std::is_same_v<T, std::string>)
      document[key] = value;
    else
      document[key] = json::array(value.begin(), value.end());
  }
  template <class T> void omit_empty(std::string_view key, const T& value) const {
    if (value != T()) (*this)(key, value);
  }
  /// Declares an integer that reads as zero if it is negative.
  template <class T> void count(std::string_view key, T value) const { document[key] = value; }
  template <class T, class Fields> void nested(std::string_view key, const T& value, Fields fields) const {
    fields(value, field_writer{document[key].emplace_object()});
  }
  /// `Codec` has the static functions `write(value)` and `read(document, key)`.
  template <class T, class Codec> void custom(std::string_view key, const T& value, Codec) const {
    document[key] = Codec::write(value);
  }
  /// Declares a key that the reader skips. The value is evaluated in both directions.
  template <class T> void write_only(std::string_view key, const T& value) const { document[key] = value; }
};

struct field_reader {
  const json::object& document;

  template <class T> void operator()(std::string_view key, T& value) const {
    if constexpr (std::is_same_v<T, bool>) {
      value = bool_at(document, {key});
    } else if constexpr (std::is_integral_v<T>) {
      value = static_cast<T>(int_at(document, {key}));
    } else if constexpr (std::is_same_v<T, std::string>) {
      value = string_at(document, {key});
    } else {
      for (const auto& item : list_at(document, {key}))
        if (item.is_string()) value.insert(value.end(), std::string(item.get_string()));
    }
  }
  template <class T> void omit_empty(std::string_view key, T& value) const { (*this)(key, value); }
  template <class T> void count(std::string_view key, T& value) const {
    value = static_cast<T>(std::max<std::int64_t>(0, int_at(document, {key})));
  }
  template <class T, class Fields> void nested(std::string_view key, T& value, Fields fields) const {
    fields(value, field_reader{object_or_empty(document, {key})});
  }
  template <class T, class Codec> void custom(std::string_view key, T& value, Codec) const {
    value = Codec::read(document, key);
  }
  template <class T> void write_only(std::string_view, const T&) const {}
};

template <class T, class Fields> [[nodiscard]] json::object encode_fields(const T& value, Fields fields) {
  json::object document;
  fields(value, field_writer{document});
  return document;
}

template <class T, class Fields> [[nodiscard]] T decode_fields(const json::object& document, Fields fields) {
  T value;
  fields(value, field_reader{document});
  return value;
}

/// A value that is not an object has no keys.
template <class T, class Fields> [[nodiscard]] T decode_fields(const json::value& document, Fields fields) {
  return decode_fields<T>(object_or_empty(document, {}), fields);
}

} // namespace troupe::api
