#pragma once
#include "policies/api/json_fields.hpp"
#include <optional>

/// Converts the inspector's documents to and from JSON. A document is a struct that lists its keys once, in the order
/// of writing:
///
///     struct peer {
///       std::string name;
///       std::vector<link> links;
///       static void fields(auto& self, auto field) {
///         field("name", self.name);
///         field("links", self.links);
///       }
///     };
///
/// The dashboard and other releases read these keys, so a key never changes. Decoding never fails: as in
/// `api::decode_fields`, a key that an older release does not send reads as zero or empty.
namespace troupe::policies::inspection {

template <class T>
concept typed_document = requires(T& value, api::field_reader field) { T::fields(value, field); };

template <class T>
concept typed_document_list = typed_document<typename T::value_type> && requires(T& list) { list.emplace_back(); };

template <typed_document T> [[nodiscard]] api::json::object encode(const T& value);
template <typed_document T> [[nodiscard]] T decode(const api::json::object& encoded);

template <typed_document T> [[nodiscard]] std::vector<api::json::object> encode_each(const std::vector<T>& values) {
  std::vector<api::json::object> out;
  for (const auto& each : values)
    out.push_back(inspection::encode(each));
  return out;
}

/// Skips the items that are not objects.
template <typed_document T> [[nodiscard]] std::vector<T> decode_list(const api::json::array& items) {
  std::vector<T> out;
  for (const auto& item : items)
    if (item.is_object()) out.push_back(inspection::decode<T>(item.get_object()));
  return out;
}

/// Extends `api::field_writer` with documents, lists of documents, optional values, doubles and free-form JSON.
struct document_writer : api::field_writer {
  template <class T> void operator()(std::string_view key, const T& value) const {
    if constexpr (typed_document<T>) {
      document[key] = inspection::encode(value);
    } else if constexpr (typed_document_list<T>) {
      auto& items = document[key].emplace_array();
      items.reserve(value.size());
      for (const auto& each : value)
        items.push_back(inspection::encode(each));
    } else if constexpr (std::is_same_v<T, double> || std::is_same_v<T, api::json::value> ||
                         std::is_same_v<T, api::json::object>) {
      document[key] = value;
    } else {
      field_writer::operator()(key, value);
    }
  }
  /// An unset value has no key.
  template <class T> void operator()(std::string_view key, const std::optional<T>& value) const {
    if (value) (*this)(key, *value);
  }
  /// Declares a number that is zero if it was not measured, and is then written as null.
  template <class T> void null_if_zero(std::string_view key, T value) const {
    document[key] = value == 0 ? api::json::value() : api::json::value(value);
  }
  /// Declares all keys of a message that the inspector relays to another component.
  void relayed(const api::json::object& message) const {
    for (const auto& member : message)
      document[member.key()] = member.value();
  }
};

struct document_reader : api::field_reader {
  template <class T> void operator()(std::string_view key, T& value) const {
    if constexpr (typed_document<T>) {
      value = inspection::decode<T>(api::object_or_empty(document, {key}));
    } else if constexpr (typed_document_list<T>) {
      value = decode_list<typename T::value_type>(api::list_at(document, {key}));
    } else if constexpr (std::is_same_v<T, double>) {
      const auto* found = api::member(document, key);
      value = found && found->is_number() ? found->to_number<double>() : 0;
    } else if constexpr (std::is_same_v<T, api::json::value>) {
      if (const auto* found = api::member(document, key)) value = *found;
    } else if constexpr (std::is_same_v<T, api::json::object>) {
      value = api::object_or_empty(document, {key});
    } else if constexpr (std::is_same_v<T, std::uint64_t>) {
      // IDs can use all 64 bits, so only a number that was written with a sign reads as zero.
      const auto* found = api::member(document, key);
      if (found && found->is_uint64())
        value = found->get_uint64();
      else
        count(key, value);
    } else {
      field_reader::operator()(key, value);
    }
  }
  template <class T> void operator()(std::string_view key, std::optional<T>& value) const {
    if (document.contains(key)) (*this)(key, value.emplace());
  }
  template <class T> void omit_empty(std::string_view key, T& value) const { (*this)(key, value); }
  template <class T> void null_if_zero(std::string_view key, T& value) const { (*this)(key, value); }
  void relayed(api::json::object& message) const { message = document; }
};

template <typed_document T> api::json::object encode(const T& value) {
  api::json::object out;
  T::fields(value, document_writer{{out}});
  return out;
}

template <typed_document T> T decode(const api::json::object& encoded) {
  T out;
  T::fields(out, document_reader{{encoded}});
  return out;
}

} // namespace troupe::policies::inspection
