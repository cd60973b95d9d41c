#include "policies/apiserver/interface/negotiation.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <charconv>
#include <optional>
#include <vector>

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
    case encoding::yaml: return "application/yaml";
    case encoding::protobuf: return "application/vnd.kubernetes.protobuf";
    case encoding::json: break;
  }
  return "application/json";
}

api::result<representation> negotiate(std::string_view accept, bool has_table) {
  if (text::trim_blanks(accept).empty()) return representation{};
  std::vector<clause> clauses;
  for (auto rest = accept; !rest.empty();) clauses.push_back(parse_clause(take(rest, ',')));
  std::stable_sort(clauses.begin(), clauses.end(), [](auto& a, auto& b) { return a.quality > b.quality; });
  for (auto& c : clauses)
    if (auto r = c.quality > 0 ? accepted(c) : std::nullopt)
      if (has_table || r->what != representation::shape::table) return *r;
  return api::failure(api::not_acceptable(
    "only the following media types are accepted: application/json, application/yaml, "
    "application/vnd.kubernetes.protobuf"));
}

} // namespace troupe::policies::routing
