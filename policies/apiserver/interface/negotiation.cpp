#include "policies/apiserver/interface/negotiation.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <charconv>
#include <optional>

namespace troupe::policies::routing {

namespace {

/// Takes the part before `separator` off the front of `rest`.
std::string_view take(std::string_view& rest, char separator) {
  return text::trim_blanks(text::take_until(rest, separator));
}

struct clause {
  std::string_view type, as, group, version;
  int quality = 1000; ///< thousandths
};

int parse_quality(std::string_view text) {
  double q = 1;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), q);
  return error == std::errc{} && q >= 0 && q <= 1 ? static_cast<int>(q * 1000) : 0;
}

clause parse_clause(std::string_view text) {
  clause c;
  c.type = take(text, ';');
  while (!text.empty()) {
    auto parameter = take(text, ';');
    auto name = take(parameter, '=');
    auto value = text::trim_blanks(parameter);
    if (value.size() > 1 && value.front() == '"' && value.back() == '"') value = value.substr(1, value.size() - 2);
    if (name == "as") c.as = value;
    if (name == "g") c.group = value;
    if (name == "v") c.version = value;
    if (name == "q") c.quality = parse_quality(value);
  }
  return c;
}

std::optional<representation> accepted(const clause& c) {
  representation r;
  if (c.type == "*/*" || c.type == "application/*" || c.type == "application/json" || c.type.empty())
    r.bytes = representation::encoding::json;
  else if (c.type == "application/yaml" || c.type == "text/yaml" || c.type == "application/x-yaml")
    r.bytes = representation::encoding::yaml;
  else if (c.type == "application/vnd.kubernetes.protobuf")
    r.bytes = representation::encoding::protobuf;
  else
    return std::nullopt;
  if (c.as.empty()) return r;
  if (c.group != "meta.k8s.io" || (c.version != "v1" && c.version != "v1beta1")) return std::nullopt;
  r.beta = c.version == "v1beta1";
  if (c.as == "Table")
    r.what = representation::shape::table;
  else if (c.as == "PartialObjectMetadata" || c.as == "PartialObjectMetadataList")
    r.what = representation::shape::partial_metadata;
  else
    return std::nullopt;
  // Only the metadata of meta.k8s.io/v1 has a protobuf encoding.
  if (r.bytes == representation::encoding::protobuf && (r.beta || c.as == "Table")) return std::nullopt;
  return r;
}

} // namespace

std::string_view representation::content_type() const noexcept {
  switch (bytes) {
  case encoding::yaml:
    return "application/yaml";
  case encoding::protobuf:
    return "application/vnd.kubernetes.protobuf";
  case encoding::json:
    break;
  }
  return "application/json";
}

api::result<representation> negotiate(std::string_view accept, bool has_table) {
  if (text::trim_blanks(accept).empty()) return representation{};
  representation best;
  int best_quality = 0;
  for (auto rest = accept; !rest.empty() && best_quality < clause{}.quality;) {
    const auto c = parse_clause(take(rest, ','));
    const auto form = c.quality > best_quality ? accepted(c) : std::nullopt;
    if (!form || (!has_table && form->what == representation::shape::table)) continue;
    best = *form;
    best_quality = c.quality;
  }
  if (best_quality > 0) return best;
  return api::failure(
      api::not_acceptable("only the following media types are accepted: application/json, application/yaml, "
                          "application/vnd.kubernetes.protobuf"));
}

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
