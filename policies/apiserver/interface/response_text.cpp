#include "policies/apiserver/interface/response_text.hpp"
#include <algorithm>

namespace troupe::policies::routing {

namespace {

/// Returns the length of the JSON string at the start of `text`, with its quotes.
std::size_t string_length(std::string_view text) {
  std::size_t at = 1;
  while (at < text.size() && text[at] != '"')
    at += text[at] == '\\' ? 2U : 1U;
  return std::min(at + 1, text.size());
}

} // namespace

bool wants_indented(std::string_view pretty, std::string_view user_agent) {
  if (!pretty.empty())
    return pretty == "1" || pretty == "t" || pretty == "T" || pretty == "true" || pretty == "True" || pretty == "TRUE";
  return user_agent.starts_with("curl") || user_agent.starts_with("Wget") || user_agent.starts_with("Mozilla/5.0");
}

std::string indent_json(std::string_view compact, std::size_t depth) {
  const auto size_max = 8 * compact.size() + (64U << 10);
  std::string out;
  out.reserve(2 * compact.size());
  const auto break_line = [&] { out.append(1, '\n').append(2 * depth, ' '); };
  for (auto rest = compact; !rest.empty();) {
    if (out.size() > size_max) return std::string(compact);
    const char c = rest.front();
    const std::size_t length = c == '"'                                           ? string_length(rest)
                               : rest.starts_with("{}") || rest.starts_with("[]") ? 2
                                                                                  : 1;
    if ((c == '}' || c == ']') && depth > 0) {
      --depth;
      break_line();
    }
    if (c != ' ' && c != '\n') out += rest.substr(0, length);
    if (c == ':') out += ' ';
    const bool opens = (c == '{' || c == '[') && length == 1;
    if (opens) ++depth;
    if (opens || c == ',') break_line();
    rest.remove_prefix(length);
  }
  if (depth == 0) out += '\n';
  return out;
}

} // namespace troupe::policies::routing
