#include "policies/api/document_text.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/text/appender.hpp"
#include "policies/text/byte_scan.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <fmt/format.h>

namespace troupe::api {

namespace {

constexpr char non_ascii = '+';
/// For each byte, the letter after its backslash, or 0 if it is written as it is.
constexpr auto escape_letters = [] {
  std::array<char, 256> letters{};
  std::fill_n(letters.begin(), ' ', 'u');
  std::fill(letters.begin() + 0x80, letters.end(), non_ascii);
  constexpr std::string_view special = "\"\\\b\f\n\r\t", written = "\"\\bfnrt";
  for (std::size_t i = 0; i < special.size(); ++i)
    letters[static_cast<unsigned char>(special[i])] = written[i];
  return letters;
}();

using byte_block [[gnu::vector_size(16)]] = signed char;

/// Returns the position of the first byte that needs an escape or is not ASCII, or 16.
[[gnu::always_inline]] inline std::size_t first_special(byte_block bytes) {
  static_assert(std::endian::native == std::endian::little);
  const auto [low, high] =
      std::bit_cast<std::array<std::uint64_t, 2>>((bytes < ' ') | (bytes == '"') | (bytes == '\\'));
  if ((low | high) == 0) return sizeof bytes;
  return static_cast<std::size_t>(low != 0 ? std::countr_zero(low) : 64 + std::countr_zero(high)) / 8;
}

/// Copies a text of one to two words as two overlapping words. Returns whether it has no special byte.
template <class Word> [[gnu::always_inline]] inline bool copy_plain_words(char* to, std::string_view from) {
  const auto last = from.size() - sizeof(Word);
  Word head = 0, tail = 0;
  std::memcpy(&head, &from.front(), sizeof head);
  std::memcpy(&tail, from.data() + last, sizeof tail);
  std::memcpy(to, &head, sizeof head);
  std::memcpy(to + last, &tail, sizeof tail);
  const std::array<Word, sizeof(byte_block) / sizeof(Word)> words{head, tail}; // Unused bytes are 0, which is special.
  return first_special(std::bit_cast<byte_block>(words)) == 2 * sizeof(Word);
}

/// Copies bytes up to the first special one, and returns their number. `to` must have room for all of `from`.
[[gnu::always_inline]] inline std::size_t copy_plain_prefix(char* to, std::string_view from) {
  std::size_t at = 0;
  if (from.size() < sizeof(byte_block)) {
    if (from.size() >= 8 ? copy_plain_words<std::uint64_t>(to, from)
                         : from.size() >= 4 && copy_plain_words<std::uint32_t>(to, from))
      return from.size();
    for (; at < from.size() && escape_letters[static_cast<unsigned char>(from[at])] == 0; ++at)
      to[at] = from[at];
    return at;
  }
  // The last block overlaps the one before it.
  for (const auto last = from.size() - sizeof(byte_block);; at = std::min(at + sizeof(byte_block), last)) {
    byte_block bytes;
    std::memcpy(&bytes, from.data() + at, sizeof bytes);
    std::memcpy(to + at, &bytes, sizeof bytes);
    if (const auto plain = first_special(bytes); plain < sizeof bytes || at == last) return at + plain;
  }
}

/// Writes the rest of a JSON string. As in Go, each byte that is not valid UTF-8 becomes U+FFFD.
[[gnu::noinline]] void append_escaped_rest(text::appender& out, std::string_view rest) {
  for (;;) {
    char* const to = out.reserve(rest.size());
    const auto plain = copy_plain_prefix(to, rest);
    out.commit(to + plain);
    rest.remove_prefix(plain);
    if (rest.empty()) break;
    const auto byte = static_cast<unsigned char>(rest.front());
    if (escape_letters[byte] == non_ascii) {
      const std::string_view run(rest.begin(), std::ranges::find_if(rest, [](unsigned char c) { return c < 0x80; }));
      text::is_utf8(run) ? out += run : out += text::valid_utf8(run);
      rest.remove_prefix(run.size());
      continue;
    }
    out += '\\';
    out += escape_letters[byte];
    if (escape_letters[byte] == 'u') out += fmt::format("{:04x}", byte);
    rest.remove_prefix(1);
  }
  out += '"';
}

/// Tests 64 bytes at a time. Most long strings are base64, which needs no escapes.
[[gnu::noinline]] void append_long_string(text::appender& out, std::string_view string) {
  const auto plain = text::groups_before(string, [](auto block) {
    const auto bytes = std::bit_cast<byte_block>(block);
    return (bytes < ' ') | (bytes == '"') | (bytes == '\\');
  });
  char* const to = out.reserve(string.size() + 2);
  *to = '"';
  out.commit(std::copy_n(string.begin(), plain, to + 1));
  append_escaped_rest(out, string.substr(plain));
}

void append_string(text::appender& out, std::string_view string) {
  if (string.size() >= 1024) return append_long_string(out, string);
  char* const to = out.reserve(string.size() + 2);
  const auto plain = copy_plain_prefix(to + 1, string);
  to[0] = to[plain + 1] = '"';
  if (plain == string.size()) return out.commit(to + plain + 2);
  out.commit(to + plain + 1);
  append_escaped_rest(out, string.substr(plain));
}

void append_key(text::appender& out, std::string_view key) {
  if (out.back() != '{') out += ',';
  append_string(out, key);
  out += ':';
}

/// Writes the same text as `json::serialize`, which is slower because it can suspend after each byte.
void append(text::appender& out, const json::value& value) {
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
void append_object(text::appender& out, const json::object& object, std::string_view special, Writer write) {
  out += '{';
  for (auto& member : object) {
    append_key(out, member.key());
    member.key() == special ? write(member.value()) : append(out, member.value());
  }
  out += '}';
}

/// Writes a list of objects; what is none is written as it is.
template <class Writer> void append_objects(text::appender& out, const json::value& list, Writer write) {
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

void append_metadata(text::appender& out, const json::object& metadata) {
  auto fields = [&](const json::value& value) {
    is_folded(value) ? out += std::string_view(value.get_string()) : append(out, value);
  };
  auto entry = [&](const json::object& each) { append_object(out, each, "fieldsV1", fields); };
  append_object(out, metadata, "managedFields", [&](const json::value& all) { append_objects(out, all, entry); });
}

void append_stored_document(std::string& to, const json::object& document) {
  text::appender out(to);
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
}

} // namespace

void append_json(std::string& to, const json::value& value) {
  text::appender out(to);
  append(out, value);
}

void append_document(std::string& to, const json::object& document, bool with_kind) {
  text::appender out(to);
  out += '{';
  for (const auto& each : document) {
    if (!with_kind && (each.key() == "kind" || each.key() == "apiVersion")) continue;
    append_key(out, each.key());
    const auto* const metadata = each.key() == "metadata" ? each.value().if_object() : nullptr;
    metadata ? append_metadata(out, *metadata) : append(out, each.value());
  }
  out += '}';
}

void append_partial_metadata(std::string& to, const json::object& metadata, std::string_view version) {
  text::appender out(to);
  out += R"({"kind":"PartialObjectMetadata","apiVersion":"meta.k8s.io/)";
  out += version;
  out += R"(","metadata":)";
  append_metadata(out, metadata);
  out += '}';
}

std::string document_text(const json::object& document) {
  std::string out;
  append_document(out, document);
  return out;
}

std::string stored_text(const json::object& document) {
  std::string out;
  append_stored_document(out, document);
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

std::int64_t value_size(const json::value& value) noexcept {
  if (const auto* string = value.if_string()) return std::ssize(*string) + 2;
  if (const auto* object = value.if_object()) return document_size(*object);
  if (const auto* number = value.if_int64()) return static_cast<std::int64_t>(fmt::format_int(*number).size());
  if (!value.is_array()) return value.is_number() ? 8 : 4;
  std::int64_t size = 1;
  for (const auto& item : value.get_array())
    size += value_size(item) + 1;
  return std::max<std::int64_t>(size, 2);
}

std::int64_t document_size(const json::object& document) noexcept {
  std::int64_t size = 1;
  for (const auto& field : document)
    size += std::ssize(field.key()) + 4 + value_size(field.value());
  return std::max<std::int64_t>(size, 2);
}

} // namespace troupe::api
