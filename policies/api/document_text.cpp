#include "policies/api/document_text.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::api {

namespace {

constexpr std::size_t usual_text_size = 1000;

/// Writes a JSON string. As in Go, each byte that is not valid UTF-8 becomes U+FFFD.
void append_string(std::string& out, std::string_view text) {
  static constexpr char non_ascii = '+';
  static constexpr auto escapes = [] {
    std::array<char, 256> letters{};
    std::fill_n(letters.begin(), ' ', 'u');
    std::fill(letters.begin() + 0x80, letters.end(), non_ascii);
    constexpr std::string_view special = "\"\\\b\f\n\r\t", written = "\"\\bfnrt";
    for (std::size_t i = 0; i < special.size(); ++i)
      letters[static_cast<unsigned char>(special[i])] = written[i];
    return letters;
  }();
  const auto start = out.size();
  out += '"';
  bool ascii = true;
  std::size_t done = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    if (escapes[byte] == 0) continue;
    if (escapes[byte] == non_ascii) {
      ascii = false;
      continue;
    }
    out.append(text.substr(done, i - done)).push_back('\\');
    out += escapes[byte];
    if (escapes[byte] == 'u') out += fmt::format("{:04x}", byte);
    done = i + 1;
  }
  out.append(text.substr(done)).push_back('"');
  if (ascii || text::is_utf8(text)) return;
  out.replace(start, out.npos, text::valid_utf8(std::string_view(out).substr(start)));
}

void append_key(std::string& out, std::string_view key) {
  if (out.back() != '{') out += ',';
  append_string(out, key);
  out += ':';
}

/// Writes the same text as `json::serialize`, which is slower because it can suspend after each byte.
void append(std::string& out, const json::value& value) {
  if (value.is_string()) {
    append_string(out, value.get_string());
  } else if (value.is_object()) {
    out += '{';
    for (const auto& each : value.get_object()) {
      append_key(out, each.key());
      append(out, each.value());
    }
    out += '}';
  } else if (value.is_array()) {
    out += '[';
    for (const auto& item : value.get_array()) {
      if (&item != value.get_array().data()) out += ',';
      append(out, item);
    }
    out += ']';
  } else if (value.is_bool()) {
    out += value.get_bool() ? "true" : "false";
  } else if (value.is_int64()) {
    out += fmt::format_int(value.get_int64()).c_str();
  } else {
    out += value.is_null() ? "null" : json::serialize(value);
  }
}

/// Writes an object whose member `special` has a writer of its own.
template <class Writer>
void append_object(std::string& out, const json::object& object, std::string_view special, Writer write) {
  out += '{';
  for (auto& member : object) {
    append_key(out, member.key());
    member.key() == special ? write(member.value()) : append(out, member.value());
  }
  out += '}';
}

/// Writes a list of objects; what is none is written as it is.
template <class Writer> void append_objects(std::string& out, const json::value& list, Writer write) {
  if (!list.is_array()) return append(out, list);
  out += '[';
  for (auto& item : list.get_array()) {
    if (&item != list.get_array().data()) out += ',';
    item.is_object() ? write(item.get_object()) : append(out, item);
  }
  out += ']';
}

bool is_folded(const json::value& fields) {
  auto* text = fields.if_string();
  return text && text->starts_with('{') && text->ends_with('}');
}

void append_document(std::string& out, const json::object& document) {
  auto fields = [&](const json::value& value) {
    is_folded(value) ? void(out += std::string_view(value.get_string())) : append(out, value);
  };
  auto entry = [&](const json::object& each) { append_object(out, each, "fieldsV1", fields); };
  auto entries = [&](const json::value& all) { append_objects(out, all, entry); };
  auto metadata = [&](const json::value& all) {
    all.is_object() ? append_object(out, all.get_object(), "managedFields", entries) : append(out, all);
  };
  append_object(out, document, "metadata", metadata);
}

} // namespace

std::string document_text(const json::object& document) {
  std::string out;
  out.reserve(usual_text_size);
  append_document(out, document);
  return out;
}

std::string stored_text(const json::object& document) {
  std::string out;
  out.reserve(usual_text_size);
  append_object(out, document, "metadata", [&](const json::value& metadata) {
    if (!metadata.is_object()) return append(out, metadata);
    out += '{';
    for (const auto& each : metadata.get_object()) {
      if (each.key() == "resourceVersion") continue;
      append_key(out, each.key());
      append(out, each.value());
    }
    out += '}';
  });
  return out;
}

std::string table_text(const json::object& table) {
  std::string out;
  auto object = [&](const json::value& value) {
    value.is_object() ? append_document(out, value.get_object()) : append(out, value);
  };
  auto row = [&](const json::object& each) { append_object(out, each, "object", object); };
  auto rows = [&](const json::value& all) { append_objects(out, all, row); };
  append_object(out, table, "rows", rows);
  return out;
}

void unfold_managed_fields(json::object& document) {
  auto* metadata = document.if_contains("metadata");
  auto* members = metadata ? metadata->if_object() : nullptr;
  auto* list = members ? members->if_contains("managedFields") : nullptr;
  if (!list || !list->is_array()) return;
  for (auto& entry : list->get_array()) {
    auto* fields = entry.is_object() ? entry.get_object().if_contains("fieldsV1") : nullptr;
    if (!fields || !is_folded(*fields)) continue;
    if (auto value = parse_stored(fields->get_string()); value.is_object()) *fields = std::move(value);
  }
}

} // namespace troupe::api
