#include "policies/api/schema/yaml_events.hpp"
#include <new>

namespace troupe::policies::schema {

namespace {

/// One character of private use, so that columns stay as they are.
constexpr std::string_view masked_colon = "\U0010FFFD";

/// go-yaml takes `[fd00::]` and `[a:, b]` as texts that end with a colon; libyaml refuses them.
std::string with_colons_masked(std::string_view text) {
  constexpr std::string_view after_word = ",?[]{}", no_word_end = " \t\r\n\"',[]{}";
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i)
    if (text[i] == ':' && i > 0 && i + 1 < text.size() && after_word.find(text[i + 1]) != text.npos &&
        no_word_end.find(text[i - 1]) == text.npos)
      out += masked_colon;
    else
      out += text[i];
  return out;
}

void unmask_colons(yaml_event_t& scalar) {
  auto* value = scalar.data.scalar.value;
  auto& length = scalar.data.scalar.length;
  const std::string_view text(reinterpret_cast<const char*>(value), length);
  length = 0;
  for (std::size_t i = 0; i < text.size();) {
    const bool masked = text.substr(i).starts_with(masked_colon);
    value[length++] = masked ? ':' : value[i];
    i += masked ? masked_colon.size() : 1;
  }
  value[length] = 0;
}

} // namespace

text_place place_of(const yaml_mark_t& mark) {
  return {static_cast<std::uint32_t>(mark.line + 1), static_cast<std::uint32_t>(mark.column + 1)};
}

void yaml_events::begin() {
  if (!yaml_parser_initialize(&parser_)) throw std::bad_alloc();
  yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(bytes_.data()), bytes_.size());
}

/// Once for a text, so that it is read twice at most.
bool yaml_events::resume_with_colons_masked() {
  if (!masked_.empty() || !parser_.problem || std::string_view(parser_.problem) != "found unexpected ':'" ||
      parser_.encoding != YAML_UTF8_ENCODING || bytes_.find(masked_colon) != bytes_.npos)
    return false;
  bytes_ = masked_ = with_colons_masked(bytes_);
  yaml_parser_delete(&parser_);
  begin();
  for (std::size_t i = 0; i < events_; ++i)
    if (event known; !yaml_parser_parse(&parser_, &known)) return false;
  return true;
}

bool yaml_events::next(event& out) {
  while (!yaml_parser_parse(&parser_, &out))
    if (!resume_with_colons_masked()) return false;
  ++events_;
  if (!masked_.empty() && out.type == YAML_SCALAR_EVENT) unmask_colons(out);
  return true;
}

yaml_fault yaml_events::fault() const {
  if (parser_.error == YAML_MEMORY_ERROR) throw std::bad_alloc();
  yaml_fault out{parser_.problem ? parser_.problem : "unknown problem parsing YAML content"};
  // Errors of the reader have no place.
  out.at = parser_.error == YAML_READER_ERROR ? text_place{} : place_of(parser_.problem_mark);
  if (parser_.error == YAML_READER_ERROR) return out;
  if (parser_.context) out.begin = place_of(parser_.context_mark);
  if (parser_.problem_mark.line != 0)
    out.go_line = static_cast<std::uint32_t>(parser_.problem_mark.line + (parser_.error == YAML_SCANNER_ERROR));
  else
    out.go_line = static_cast<std::uint32_t>(parser_.context_mark.line);
  return out;
}

} // namespace troupe::policies::schema
