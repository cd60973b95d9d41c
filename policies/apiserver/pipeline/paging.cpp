#include "policies/apiserver/pipeline/paging.hpp"
#include "policies/apiserver/custom_resources/version_conversion.hpp"
#include "policies/framework/mutations.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <charconv>
#include <fmt/format.h>
#include <optional>

namespace troupe::policies::pipeline {

namespace {

constexpr std::int64_t newest = -1; ///< revision of a token that is for no certain one

std::string_view value_of(const query_map& query, const std::string& name) {
  auto found = query.find(name);
  return found == query.end() ? std::string_view{} : std::string_view(found->second);
}

api::failure refused_token() {
  return api::failure(api::bad_request("invalid continue token: continue key is not valid"));
}

/// Tokens can be made up: whoever may list one namespace must not begin in another.
bool within(const list_scope& scope, const api::object_key& key) {
  using mutations::bug;
  if (mutations::active(bug::unbound_token)) return true;
  if (key.name.empty() || key.ns.empty() == scope.namespaced) return false;
  return scope.ns.empty() || key.ns == scope.ns;
}

} // namespace

api::result<std::int64_t> parse_resource_version(std::string_view text) {
  if (text.empty()) return -1;
  std::uint64_t number = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size() || number > INT64_MAX)
    return api::failure(
        api::bad_request(fmt::format("invalid resource version: resourceVersion: Invalid value: \"{0}\": "
                                     "strconv.ParseUint: parsing \"{0}\": invalid syntax",
                                     text)));
  return static_cast<std::int64_t>(number);
}

std::string encode_continue_now(std::string_view start) {
  return text::encode_base64url(
      api::json::serialize(api::json::object{{"v", "meta.k8s.io/v1"}, {"rv", newest}, {"start", start}}));
}

std::string encode_continue(const continue_position& position) {
  api::json::object document{
    {"v", "meta.k8s.io/v1"}, {"rv", position.revision}, {"start", position.last.text()}};
  if (position.remaining >= 0) document["remaining"] = position.remaining;
  return text::encode_base64url(api::json::serialize(document));
}

api::result<continue_position> decode_continue(std::string_view token) {
  auto text = text::decode_base64url(token.substr(0, token.find('=')));
  if (!text) return refused_token();
  auto document = api::parse_or_null(*text);
  if (api::string_at(document, {"v"}) != "meta.k8s.io/v1") return refused_token();
  auto start = api::string_at(document, {"start"});
  auto revision = api::int_at(document, {"rv"});
  // The key of one object has at most one slash; a longer path would leave the type.
  auto slash = start.find('/');
  if (start.empty() || (revision <= 0 && revision != newest) ||
      (slash != std::string_view::npos && start.find('/', slash + 1) != std::string_view::npos))
    return refused_token();
  continue_position out{revision, {}, api::int_at(document, {"remaining"}, -1)};
  if (slash == std::string_view::npos)
    out.last.name = start;
  else
    out.last = {std::string(start.substr(0, slash)), std::string(start.substr(slash + 1))};
  return out;
}

std::int64_t limit_of(const query_map& query) noexcept {
  auto text = value_of(query, "limit");
  auto number = text::leading_number<std::int64_t>(text);
  return number < 0 ? 0 : number;
}

api::result<list_plan> plan_list(const query_map& query, const list_scope& scope) {
  auto revision = parse_resource_version(value_of(query, "resourceVersion"));
  if (!revision) return api::failure(revision.error());
  auto match = value_of(query, "resourceVersionMatch");
  auto token = value_of(query, "continue");
  if (!token.empty()) {
    auto position = decode_continue(token);
    if (!position) return api::failure(position.error());
    if (*revision > 0)
      return api::failure(api::bad_request("specifying resource version is not allowed when using continue"));
    if (!within(scope, position->last)) return refused_token();
    auto at = position->revision == newest ? 0 : position->revision;
    return list_plan{true, at, position->last.text(), position->remaining};
  }
  auto forbidden = [](std::string_view field, std::string_view why) {
    return api::failure(api::invalid("meta.k8s.io", "ListOptions", "",
                                     {{api::field_error_type::forbidden, std::string(field), "", std::string(why)}}));
  };
  if (!match.empty() && *revision < 0)
    return forbidden("resourceVersionMatch", "resourceVersionMatch is forbidden unless resourceVersion is provided");
  if (match == "Exact") {
    if (*revision == 0)
      return forbidden("resourceVersionMatch", "resourceVersionMatch \"exact\" is forbidden for resourceVersion \"0\"");
    return list_plan{true, *revision, {}};
  }
  if (!match.empty() && match != "NotOlderThan")
    return api::failure(
        api::invalid("meta.k8s.io", "ListOptions", "",
                     {{api::field_error_type::not_supported, "resourceVersionMatch", fmt::format("\"{}\"", match),
                       "supported values: \"Exact\", \"NotOlderThan\", \"\""}}));
  // The older rule: a page at a given revision without a match means exactly that revision.
  if (match.empty() && *revision > 0 && limit_of(query) > 0) return list_plan{true, *revision, {}};
  return list_plan{false, *revision, {}};
}

api::result<list_filter> list_filter::parse(const schema::descriptor& type, const query_map& query) {
  list_filter out;
  if (auto text = value_of(query, "labelSelector"); !text.empty()) {
    auto labels = api::label_selector::parse(text);
    if (!labels) return api::failure(labels.error());
    out.labels_ = std::move(*labels);
  }
  if (auto text = value_of(query, "fieldSelector"); !text.empty()) {
    auto fields = api::field_selector::parse(text);
    if (!fields) return api::failure(fields.error());
    if (auto known = type.check(*fields); !known) return api::failure(known.error());
    out.fields_ = std::move(*fields);
  }
  if (auto text = value_of(query, "shardSelector"); !text.empty()) {
    auto shards = shard_selector::parse(text);
    if (!shards) return api::failure(shards.error());
    out.shards_ = std::move(*shards);
  }
  return out;
}

std::string_view list_filter::name() const noexcept {
  for (auto& term : fields_.terms())
    if (term.field == "metadata.name" && !term.negated) return term.value;
  return {};
}

bool list_filter::matches(const schema::descriptor& type, const api::object& object) const {
  return shards_.matches(object) && (labels_.selects_everything() || labels_.matches(object.labels())) &&
         (fields_.selects_everything() || type.matches(object.resident_fields(), fields_));
}

bool list_filter::can_match_stored(const schema::descriptor& type, const api::object& stored) const {
  // A conversion webhook may change labels.
  if (!labels_.selects_everything() && custom_resources::needs_webhook(type, stored.resident_fields())) return false;
  if (!type.custom && !type.convert && (!stored.is_partial() || type.gvk.kind == "Secret")) return true;
  return std::ranges::all_of(fields_.terms(), [](const auto& term) {
    return term.field == "metadata.name" || term.field == "metadata.namespace";
  });
}

} // namespace troupe::policies::pipeline
