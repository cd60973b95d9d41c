#include "policies/api/cli/yaml_output.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/api/schema/yaml_scalar.hpp"
#include <algorithm>
#include <cctype>
#include <cmath>
#include <yaml.h>

namespace troupe::policies::kubectl {

namespace {

using text::is_digit;
bool is_letter(char c) { return text::is_letter(c) || (c & 0x80) != 0; }

/// Runs of digits count as numbers, and letters come after everything else.
bool key_before(std::string_view a, std::string_view b) {
  const auto at = static_cast<std::size_t>(std::mismatch(a.begin(), a.end(), b.begin(), b.end()).first - a.begin());
  if (at == a.size() || at == b.size()) return a.size() < b.size();
  if (is_letter(a[at]) != is_letter(b[at])) return is_letter(b[at]);
  const auto rank = [at](std::string_view key) {
    auto begin = at, end = at;
    while (begin > 0 && is_digit(key[begin - 1]))
      --begin;
    while (end < key.size() && is_digit(key[end]))
      ++end;
    double number = 0;
    for (const char digit : key.substr(begin, end - begin))
      number = number * 10 + (digit - '0');
    return std::tuple(number, end, static_cast<unsigned char>(key[at]));
  };
  return rank(a) < rank(b);
}

/// "2024-01-31", perhaps with a time, or the "1:30" that is 90 in YAML 1.1.
bool is_date_or_sexagesimal(const std::string& text) {
  if (!is_digit(text[0])) return false;
  const auto date = split(text.substr(0, text.find_first_of("Tt ")), '-');
  if (date.size() == 3 && date[0].size() == 4 && date[1].size() <= 2 && date[2].size() <= 2)
    return parse_integer(date[0]) && parse_integer(date[1]) && parse_integer(date[2]) &&
           text.find_first_not_of("0123456789-+:.TtZ ") == text.npos;
  const auto parts = split(cut(text, ".").first, ':');
  if (parts.size() < 2 || text.find_first_not_of("0123456789_:.") != text.npos) return false;
  return std::all_of(parts.begin() + 1, parts.end(),
                     [](const auto& part) { return part.size() <= 2 && parse_integer(part).value_or(60) < 60; });
}

class yaml_emitter {
public:
  yaml_emitter() {
    yaml_emitter_initialize(&emitter_);
    yaml_emitter_set_unicode(&emitter_, 1);
    yaml_emitter_set_output(&emitter_, &append, &out_);
  }
  ~yaml_emitter() { yaml_emitter_delete(&emitter_); }
  yaml_emitter(const yaml_emitter&) = delete;

  std::string document(const json::value& value) {
    emit(yaml_stream_start_event_initialize(&event_, YAML_UTF8_ENCODING));
    emit(yaml_document_start_event_initialize(&event_, nullptr, nullptr, nullptr, 1));
    node(value);
    emit(yaml_document_end_event_initialize(&event_, 1));
    return std::move(out_);
  }

private:
  static int append(void* to, unsigned char* bytes, std::size_t size) {
    static_cast<std::string*>(to)->append(reinterpret_cast<const char*>(bytes), size);
    return 1;
  }

  void emit(int initialized) {
    if (initialized == 0 || yaml_emitter_emit(&emitter_, &event_) == 0)
      fail("cannot write YAML: a string is not valid UTF-8");
  }

  void scalar(std::string text, yaml_scalar_style_t style) {
    emit(yaml_scalar_event_initialize(&event_, nullptr, nullptr, reinterpret_cast<yaml_char_t*>(text.data()),
                                      static_cast<int>(text.size()), 1, 1, style));
  }

  void string(const std::string& text) {
    if (has(text, "\n")) return scalar(text, YAML_LITERAL_SCALAR_STYLE);
    schema::node meaning;
    const bool plain = !text.empty() && schema::resolve_yaml_scalar(text, "?", scratch_, meaning) &&
                       meaning.is == schema::node::shape::string && !is_date_or_sexagesimal(text);
    scalar(text, plain ? YAML_PLAIN_SCALAR_STYLE : YAML_DOUBLE_QUOTED_SCALAR_STYLE);
  }

  void node(const json::value& value) {
    if (const auto* items = value.if_array()) {
      emit(yaml_sequence_start_event_initialize(&event_, nullptr, nullptr, 1, YAML_BLOCK_SEQUENCE_STYLE));
      for (const auto& each : *items)
        node(each);
      emit(yaml_sequence_end_event_initialize(&event_));
    } else if (value.is_object()) {
      auto members = view(value).members();
      std::stable_sort(members.begin(), members.end(), [](auto& a, auto& b) { return key_before(a.first, b.first); });
      emit(yaml_mapping_start_event_initialize(&event_, nullptr, nullptr, 1, YAML_BLOCK_MAPPING_STYLE));
      for (const auto& [key, member] : members) {
        string(key);
        node(member.value());
      }
      emit(yaml_mapping_end_event_initialize(&event_));
    } else if (value.is_string()) {
      string(std::string(value.get_string()));
    } else {
      const bool fraction = value.is_double() && value.get_double() != std::floor(value.get_double());
      scalar(fraction ? fmt::format("{}", value.get_double()) : go_json(value), YAML_PLAIN_SCALAR_STYLE);
    }
  }

  yaml_emitter_t emitter_{};
  yaml_event_t event_{};
  schema::document_tree scratch_;
  std::string out_;
};

} // namespace

std::string go_yaml(const json::value& value) { return yaml_emitter().document(value); }

} // namespace troupe::policies::kubectl
