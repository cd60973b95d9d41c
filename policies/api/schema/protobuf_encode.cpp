#include "policies/api/schema/protobuf.hpp"
#include "policies/api/schema/protobuf_wire.hpp"
#include "policies/api/schema/scalar.hpp"
#include "policies/text/appender.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/duration.hpp"
#include <algorithm>
#include <bit>
#include <cstring>
#include <vector>

namespace troupe::policies::schema {

namespace {

std::int64_t whole(const json::value* value) {
  if (!value) return 0;
  if (const auto* n = value->if_int64()) return *n;
  boost::system::error_code not_an_integer;
  const auto n = value->to_number<std::int64_t>(not_an_integer);
  return not_an_integer ? 0 : n;
}

std::string_view text_of(const json::value* v) {
  auto* text = v ? v->if_string() : nullptr;
  return text ? std::string_view(*text) : std::string_view();
}

constexpr std::size_t varint_bytes_max = 10;

char* put_varint(char* to, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) *to++ = static_cast<char>(value | 0x80);
  *to++ = static_cast<char>(value);
  return to;
}

/// Encodes documents in one pass, with the same bytes as Go. A null pointer stands for the zero value, which Go
/// writes for every field that is not a pointer.
class message_encoder {
public:
  explicit message_encoder(std::string& out) : out_(out) { values_.reserve(128); }

  /// The fields of an embedded message are members of the outer `body`.
  void write_message(const json::object* body, const type_info& type) {
    const auto base = values_.size();
    values_.resize(base + type.fields.size());
    if (body)
      for (const auto& each : *body)
        if (const auto* field = type.find(each.key())) values_[base + (field - type.fields.data())] = &each.value();
    for (const auto index : type.wire_order) {
      if (index < type.fields.size()) {
        const auto& field = type.fields[index];
        if (const auto* value = values_[base + index]; value || !field.pointer) write_field(field, value);
      } else {
        const auto& inner = type.embedded[index - type.fields.size()];
        const auto start = begin(inner.number);
        write_message(body, *inner.type);
        end(start);
      }
    }
    values_.resize(base);
  }

  /// Starts a nested message, with one byte for its length. Returns the position for `end`.
  std::size_t begin(std::uint32_t number) {
    write_tagged(number, wire_type::bytes, 0);
    return out_.size();
  }

  void end(std::size_t start) {
    const auto length = out_.size() - start;
    if (length >= 0x80) {
      const std::size_t extra = (std::bit_width(length) - 1) / 7;
      out_.commit(out_.reserve(extra) + extra);
      std::memmove(out_.data() + start + extra, out_.data() + start, length);
    }
    put_varint(out_.data() + start - 1, length);
  }

private:
  static std::uint64_t tag(std::uint32_t number, wire_type type) {
    return std::uint64_t{number} << 3 | static_cast<std::uint8_t>(type);
  }

  void write_tagged(std::uint32_t number, wire_type type, std::uint64_t value) {
    out_.commit(put_varint(put_varint(out_.reserve(2 * varint_bytes_max), tag(number, type)), value));
  }

  void write_number(std::uint32_t number, std::int64_t value) {
    write_tagged(number, wire_type::varint, static_cast<std::uint64_t>(value));
  }

  void write_bytes(std::uint32_t number, std::string_view value) {
    write_tagged(number, wire_type::bytes, value.size());
    out_ += value;
  }

  void write_field(const field_info& field, const json::value* value) {
    if (value && value->is_null()) value = nullptr;
    if (field.value.kind == value_kind::array) {
      write_items(field.number, *field.value.element, value);
    } else if (field.value.kind == value_kind::map) {
      if (value && value->is_object()) write_map(field, value->get_object());
    } else if (value || !(field.pointer || field.value.kind == value_kind::bytes)) {
      write_value(field.number, field.value, value);
    }
  }

  void write_items(std::uint32_t number, const value_info& kind, const json::value* list) {
    if (!list || !list->is_array()) return;
    for (const auto& item : list->get_array()) write_value(number, kind, item.is_null() ? nullptr : &item);
  }

  /// Go writes entries in the order of their keys.
  void write_map(const field_info& field, const json::object& members) {
    const auto write_entry = [&](const json::key_value_pair& entry) {
      const auto start = begin(field.number);
      write_bytes(1, entry.key());
      write_value(2, *field.value.element, &entry.value());
      end(start);
    };
    if (std::ranges::is_sorted(members, {}, [](const auto& entry) { return std::string_view(entry.key()); }))
      std::ranges::for_each(members, write_entry);
    else
      for (const auto* entry : api::members_by_key(members)) write_entry(*entry);
  }

  void write_value(std::uint32_t number, const value_info& kind, const json::value* value) {
    switch (kind.kind) {
    case value_kind::boolean:
      return write_number(number, value && value->is_bool() && value->get_bool());
    case value_kind::int32:
    case value_kind::int64:
      return write_number(number, whole(value));
    case value_kind::number: {
      std::string field;
      wire_writer(field).fixed64(
          number, std::bit_cast<std::uint64_t>(value && value->is_number() ? value->to_number<double>() : 0.0));
      return out_ += field;
    }
    case value_kind::string:
      return write_bytes(number, text_of(value));
    case value_kind::bytes:
      return write_bytes(number, text::decode_base64(text_of(value)).value_or(std::string()));
    default:
      const auto start = begin(number);
      write_nested(kind, value);
      end(start);
    }
  }

  /// Writes the fields of a value that is a message on the wire.
  void write_nested(const value_info& kind, const json::value* value) {
    switch (kind.kind) {
    case value_kind::object:
      if (value && kind.type->choice) return write_choice(*kind.type, *value);
      return write_message(value ? value->if_object() : nullptr, *kind.type);
    case value_kind::array:
      return write_items(1, *kind.element, value);
    case value_kind::any:
      if (!value || value->is_null()) return;
      // Documents hold managed fields as text.
      if (value->is_string() && kind.raw == "FieldsV1") return write_bytes(1, text_of(value));
      return write_bytes(1, json::serialize(*value));
    case value_kind::time:
    case value_kind::micro_time:
      if (const auto time = time_to_unix(text_of(value))) {
        write_number(1, time->seconds);
        write_number(2, kind.kind == value_kind::micro_time ? time->nanos : 0);
      }
      return;
    case value_kind::duration:
      return write_number(1, text::parse_duration(text_of(value)).value_or(std::chrono::nanoseconds(0)).count());
    case value_kind::quantity:
      if (value && value->is_number()) return write_bytes(1, json::serialize(*value));
      return write_bytes(1, text_of(value).empty() ? "0" : text_of(value));
    case value_kind::int_or_string:
      write_number(1, value && value->is_string());
      write_number(2, whole(value));
      return write_bytes(3, text_of(value));
    default:
      return;
    }
  }

  /// In JSON, such a type is the one field that has the value's shape. Its flag is also set beside a schema.
  void write_choice(const type_info& type, const json::value& value) {
    const auto* chosen = type.alternative(value.is_array() ? value_kind::array : value_kind::object);
    for (const auto index : type.wire_order) {
      const auto& field = type.fields[index];
      if (field.value.kind == value_kind::boolean)
        write_number(field.number, !value.is_bool() || value.get_bool());
      else
        write_field(field, &field == chosen && value.is_structured() ? &value : nullptr);
    }
  }

  text::appender out_;
  /// For each message in progress, its members in the order of the type's fields.
  std::vector<const json::value*> values_;
};

} // namespace

std::string encode_message(const json::object& body, const type_info& type) {
  std::string out;
  message_encoder(out).write_message(&body, type);
  return out;
}

void append_message_field(std::string& out, std::uint32_t number, const json::object& body, const type_info& type) {
  message_encoder encoder(out);
  const auto start = encoder.begin(number);
  encoder.write_message(&body, type);
  encoder.end(start);
}

std::string envelope_head(std::string_view api_version, std::string_view kind, std::size_t size) {
  std::string out(protobuf_prefix), meta;
  wire_writer(meta).bytes(1, api_version);
  wire_writer(meta).bytes(2, kind);
  wire_writer to(out);
  to.bytes(1, meta);
  to.key(2, wire_type::bytes);
  to.varint(size);
  return out;
}

std::string envelope_tail() {
  // contentEncoding and contentType; Go writes them even when empty.
  std::string out;
  wire_writer(out).bytes(3, {});
  wire_writer(out).bytes(4, {});
  return out;
}

std::string in_envelope(std::string_view api_version, std::string_view kind, std::string_view message) {
  auto out = envelope_head(api_version, kind, message.size());
  const auto tail = envelope_tail();
  out.reserve(out.size() + message.size() + tail.size());
  out.append(message).append(tail);
  return out;
}

std::string encode_protobuf(const json::object& body, const type_info& type) {
  return in_envelope(api::string_at(body, {"apiVersion"}), api::string_at(body, {"kind"}), encode_message(body, type));
}

} // namespace troupe::policies::schema
