#include "policies/api/patch/go_text.hpp"
#include "policies/api/json.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <vector>

namespace troupe::policies::patch {

namespace {

constexpr std::size_t text_bytes_max = 4096;

void append(std::string& out, const json::value& value) {
  if (out.size() > text_bytes_max) return;
  switch (value.kind()) {
    case json::kind::null: out += "<nil>"; return;
    case json::kind::bool_: out += value.get_bool() ? "true" : "false"; return;
    case json::kind::int64: out += fmt::format("{}", value.get_int64()); return;
    case json::kind::uint64: out += fmt::format("{}", value.get_uint64()); return;
    case json::kind::double_: out += fmt::format("{}", value.get_double()); return;
    case json::kind::string: out += value.get_string(); return;
    case json::kind::array: {
      out += '[';
      for (auto& item : value.get_array()) {
        if (out.back() != '[') out += ' ';
        append(out, item);
      }
      out += ']';
      return;
    }
    case json::kind::object: {
      auto members = api::members_by_key(value.get_object());
      out += "map[";
      for (auto* member : members) {
        if (member != members.front()) out += ' ';
        out += member->key();
        out += ':';
        append(out, member->value());
      }
      out += ']';
    }
  }
}

void append_syntax(std::string& out, const json::value& value) {
  if (out.size() > text_bytes_max) return;
  if (value.is_null()) {
    out += "interface {}(nil)";
  } else if (auto* text = value.if_string()) {
    out += api::quote_string(*text);
  } else if (auto* list = value.if_array()) {
    out += "[]interface {}{";
    for (auto& item : *list) {
      if (&item != list->begin()) out += ", ";
      append_syntax(out, item);
    }
    out += '}';
  } else if (auto* object = value.if_object()) {
    auto members = api::members_by_key(*object);
    out += "map[string]interface {}{";
    for (auto* member : members) {
      if (member != members.front()) out += ", ";
      out += api::quote_string(member->key()) + ":";
      append_syntax(out, member->value());
    }
    out += '}';
  } else {
    append(out, value);
  }
}

std::string bounded(std::string text) {
  if (text.size() <= text_bytes_max) return text;
  text.resize(text::first_bytes(text, text_bytes_max).size());
  return text += "…";
}

} // namespace

std::string go_text(const json::value& value) {
  std::string out;
  append(out, value);
  return bounded(std::move(out));
}

std::string go_syntax(const json::value& value) {
  std::string out;
  append_syntax(out, value);
  return bounded(std::move(out));
}

std::string_view go_kind(const json::value& value) noexcept {
  switch (value.kind()) {
    case json::kind::null: return "null";
    case json::kind::bool_: return "bool";
    case json::kind::string: return "string";
    case json::kind::array: return "array";
    case json::kind::object: return "object";
    default: return "number";
  }
}

} // namespace troupe::policies::patch
