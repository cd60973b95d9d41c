#pragma once
#include "policies/api/json_fields.hpp"
#include <optional>

/// Converts nested documents to and from JSON. A document is a struct that lists its keys once, in the order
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
/// Clients and other releases read these keys, so a key never changes. Decoding never fails: as in
/// `decode_fields`, a key that an older release does not send reads as zero or empty.
namespace troupe::api {

template <class T>
concept typed_document = requires(T& value, field_reader field) { T::fields(value, field); };

template <class T>
concept typed_document_list = typed_document<typename T::value_type> && requires(T& list) { list.emplace_back(); };

/// Documents that are encoded as one object, in this order.
template <class T> using keyed_documents = std::vector<std::pair<std::string, T>>;

template <typed_document T> [[nodiscard]] json::object encode_document(const T& value);
template <typed_document T> [[nodiscard]] T decode_document(const json::object& encoded);

template <typed_document T> [[nodiscard]] std::vector<json::object> encode_documents(const std::vector<T>& values) {
  std::vector<json::object> out;
  for (const auto& each : values)
    out.push_back(api::encode_document(each));
  return out;
}

/// Skips the items that are not objects.
template <typed_document T> [[nodiscard]] std::vector<T> decode_documents(const json::array& items) {
  std::vector<T> out;
  for (const auto& item : items)
    if (item.is_object()) out.push_back(api::decode_document<T>(item.get_object()));
  return out;
}

/// Extends `field_writer` with documents, lists of documents, optional values, doubles and free-form JSON.
struct document_writer : field_writer {
  template <class T> void operator()(std::string_view key, const T& value) const {
    if constexpr (typed_document<T>) {
      document[key] = api::encode_document(value);
    } else if constexpr (typed_document_list<T>) {
      auto& items = document[key].emplace_array();
      items.reserve(value.size());
      for (const auto& each : value)
        items.push_back(api::encode_document(each));
    } else if constexpr (std::is_same_v<T, double> || std::is_same_v<T, json::value> ||
                         std::is_same_v<T, json::object>) {
      document[key] = value;
    } else {
      field_writer::operator()(key, value);
    }
  }
  /// An unset value has no key.
  template <class T> void operator()(std::string_view key, const std::optional<T>& value) const {
    if (value) (*this)(key, *value);
  }
  template <typed_document T> void operator()(std::string_view key, const keyed_documents<T>& values) const {
    auto& members = document[key].emplace_object();
    for (const auto& [name, value] : values)
      members[name] = api::encode_document(value);
  }
  template <class T> void omit_empty(std::string_view key, const T& value) const {
    if constexpr (typed_document_list<T>) {
      if (!value.empty()) (*this)(key, value);
    } else {
      field_writer::omit_empty(key, value);
    }
  }
  /// Declares a number that is zero if it was not measured, and is then written as null.
  template <class T> void null_if_zero(std::string_view key, T value) const {
    document[key] = value == 0 ? json::value() : json::value(value);
  }
  /// Declares all keys of a message that is relayed to another component.
  void relayed(const json::object& message) const {
    for (const auto& member : message)
      document[member.key()] = member.value();
  }
};

struct document_reader : field_reader {
  template <class T> void operator()(std::string_view key, T& value) const {
    if constexpr (typed_document<T>) {
      value = api::decode_document<T>(object_or_empty(document, {key}));
    } else if constexpr (typed_document_list<T>) {
      value = decode_documents<typename T::value_type>(list_at(document, {key}));
    } else if constexpr (std::is_same_v<T, double>) {
      const auto* found = member(document, key);
      value = found && found->is_number() ? found->to_number<double>() : 0;
    } else if constexpr (std::is_same_v<T, json::value>) {
      if (const auto* found = member(document, key)) value = *found;
    } else if constexpr (std::is_same_v<T, json::object>) {
      value = object_or_empty(document, {key});
    } else if constexpr (std::is_same_v<T, std::uint64_t>) {
      // IDs can use all 64 bits, so only a number that was written with a sign reads as zero.
      const auto* found = member(document, key);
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
  template <typed_document T> void operator()(std::string_view key, keyed_documents<T>& values) const {
    for (const auto& each : object_or_empty(document, {key}))
      if (const auto* value = each.value().if_object())
        values.emplace_back(each.key(), api::decode_document<T>(*value));
  }
  template <class T> void omit_empty(std::string_view key, T& value) const { (*this)(key, value); }
  template <class T> void null_if_zero(std::string_view key, T& value) const { (*this)(key, value); }
  void relayed(json::object& message) const { message = document; }
};

template <typed_document T> json::object encode_document(const T& value) {
  json::object out;
  T::fields(value, document_writer{{out}});
  return out;
}

template <typed_document T> T decode_document(const json::object& encoded) {
  T out;
  T::fields(out, document_reader{{encoded}});
  return out;
}

} // namespace troupe::api
