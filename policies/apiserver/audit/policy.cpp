#include "policies/apiserver/audit/policy.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/text/error.hpp"
#include "policies/text/formats.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <fmt/ranges.h>

// The semantics are those of kube-apiserver's policy evaluator.
namespace troupe::policies::audit {

namespace {

bool has(const std::vector<std::string>& all, std::string_view one) {
  return std::find(all.begin(), all.end(), one) != all.end();
}

bool matches_path(std::string_view path, std::string_view wanted) {
  if (!wanted.ends_with('*')) return path == wanted;
  wanted.remove_suffix(1);
  return path.starts_with(wanted);
}

/// "*", "pods", "pods/log", "*/log" and "pods/*"; the last one means the pods themselves, too.
bool matches_resource(const authorization::attributes& r, std::string_view wanted) {
  if (wanted == "*" || wanted == r.resource_path()) return true;
  if (!r.subresource.empty() && wanted.starts_with("*/") && wanted.substr(2) == r.subresource) return true;
  return wanted.ends_with("/*") && wanted.substr(0, wanted.size() - 2) == r.resource;
}

bool matches(const group_resources& g, const authorization::attributes& r) {
  if (g.group != r.api_group) return false;
  if (g.resources.empty()) return true;
  if (!g.names.empty() && !has(g.names, r.name)) return false;
  return std::any_of(g.resources.begin(), g.resources.end(), [&](auto& wanted) { return matches_resource(r, wanted); });
}

bool matches(const rule& rule, const authorization::attributes& r) {
  if (!rule.users.empty() && !has(rule.users, r.who.name)) return false;
  auto ours = [&](auto& group) { return has(rule.groups, group); };
  if (!rule.groups.empty() && std::none_of(r.who.groups.begin(), r.who.groups.end(), ours)) return false;
  if (!rule.verbs.empty() && !has(rule.verbs, r.verb)) return false;
  if (!rule.namespaces.empty() || !rule.resources.empty()) {
    if (!r.is_resource()) return false;
    if (!rule.namespaces.empty() && !has(rule.namespaces, r.ns)) return false;
    return rule.resources.empty() ||
           std::any_of(rule.resources.begin(), rule.resources.end(), [&](auto& g) { return matches(g, r); });
  }
  if (rule.paths.empty()) return true;
  return !r.is_resource() &&
         std::any_of(rule.paths.begin(), rule.paths.end(), [&](auto& p) { return matches_path(r.path, p); });
}

} // namespace

std::string_view text(level l) noexcept {
  constexpr std::string_view names[] = {"None", "Metadata", "Request", "RequestResponse"};
  return names[static_cast<std::size_t>(l)];
}

std::string_view text(stage s) noexcept {
  constexpr std::string_view names[] = {"RequestReceived", "ResponseStarted", "ResponseComplete", "Panic"};
  return names[static_cast<std::size_t>(s)];
}

verdict judge(const policy& p, const authorization::attributes& request) {
  auto found = std::find_if(p.rules.begin(), p.rules.end(), [&](auto& rule) { return matches(rule, request); });
  if (found == p.rules.end()) return {level::none, p.omitted, p.omit_managed_fields};
  verdict out{found->at, found->omitted, found->omit_managed_fields.value_or(p.omit_managed_fields)};
  out.omitted.add(p.omitted);
  return out;
}

// Reads a policy strictly: a field with a slip in its name would leave out of the log what somebody counts on.

namespace {

namespace json = api::json;
using api::field_error_type;

constexpr std::array levels{level::none, level::metadata, level::request, level::request_response};
constexpr std::array all_stages{stage::request_received, stage::response_started, stage::response_complete,
                                stage::panic};

/// The members of one object; remembers which were asked for.
class reader {
public:
  reader(const json::value& from, std::string path, api::field_errors& errors)
      : object_(from.if_object()), path_(std::move(path)), errors_(errors) {
    if (!object_) fail("", field_error_type::type_invalid, json::serialize(from), "must be an object");
  }
  reader(const reader&) = delete;
  ~reader() {
    if (!object_) return;
    for (auto& member : *object_)
      if (std::find(known_.begin(), known_.end(), member.key()) == known_.end())
        fail(member.key(), field_error_type::forbidden, {}, "unknown field");
  }

  [[nodiscard]] std::string at(std::string_view name) const {
    return path_.empty() || name.empty() ? path_ + std::string(name) : fmt::format("{}.{}", path_, name);
  }
  void fail(std::string_view name, field_error_type type, std::string value, std::string detail) {
    errors_.push_back({type, at(name), std::move(value), std::move(detail)});
  }
  const json::value* member(std::string_view name) {
    known_.push_back(name);
    auto* found = object_ ? object_->if_contains(name) : nullptr;
    return found && !found->is_null() ? found : nullptr;
  }
  std::string string(std::string_view name) {
    auto* found = member(name);
    if (found && !found->is_string())
      fail(name, field_error_type::type_invalid, json::serialize(*found), "must be a string");
    return found && found->is_string() ? std::string(found->get_string()) : std::string();
  }
  std::optional<bool> flag(std::string_view name) {
    auto* found = member(name);
    if (!found) return {};
    if (!found->is_bool()) fail(name, field_error_type::type_invalid, json::serialize(*found), "must be true or false");
    return found->is_bool() && found->get_bool();
  }
  template <class Each> void list(std::string_view name, Each each) {
    auto* found = member(name);
    if (!found) return;
    auto* items = found->if_array();
    if (!items) return fail(name, field_error_type::type_invalid, json::serialize(*found), "must be a list");
    for (std::size_t i = 0; i < items->size(); ++i)
      each((*items)[i], fmt::format("{}[{}]", name, i));
  }
  std::vector<std::string> strings(std::string_view name) {
    std::vector<std::string> out;
    list(name, [&](const json::value& v, const std::string& place) {
      if (!v.is_string()) return fail(place, field_error_type::type_invalid, json::serialize(v), "must be a string");
      out.emplace_back(v.get_string());
    });
    return out;
  }

private:
  const json::object* object_;
  std::string path_;
  api::field_errors& errors_;
  std::vector<std::string_view> known_;
};

template <class Choices> std::string supported(const Choices& choices) {
  std::vector<std::string> words;
  for (auto c : choices)
    words.push_back(api::quote_string(text(c)));
  return fmt::format("supported values: {}", fmt::join(words, ", "));
}

stages read_stages(reader& in) {
  stages out;
  auto names = in.strings("omitStages");
  for (std::size_t i = 0; i < names.size(); ++i) {
    auto found = std::find_if(all_stages.begin(), all_stages.end(), [&](auto s) { return text(s) == names[i]; });
    if (found != all_stages.end())
      out.add(*found);
    else
      in.fail(fmt::format("omitStages[{}]", i), field_error_type::not_supported, api::quote_string(names[i]),
              supported(all_stages));
  }
  return out;
}

level read_level(reader& in) {
  auto word = in.string("level");
  auto found = std::find_if(levels.begin(), levels.end(), [&](auto l) { return text(l) == word; });
  if (found != levels.end()) return *found;
  if (word.empty())
    in.fail("level", field_error_type::required, {}, "");
  else
    in.fail("level", field_error_type::not_supported, api::quote_string(word), supported(levels));
  return level::none;
}

group_resources read_group(const json::value& from, std::string path, api::field_errors& errors) {
  reader in(from, std::move(path), errors);
  group_resources out{in.string("group"), in.strings("resources"), in.strings("resourceNames")};
  if (!out.group.empty())
    for (auto& why : validation::is_dns_subdomain(out.group))
      in.fail("group", field_error_type::invalid, api::quote_string(out.group), why);
  if (!out.names.empty() && out.resources.empty())
    in.fail("resourceNames", field_error_type::invalid, fmt::format("[{}]", fmt::join(out.names, ", ")),
            "using resourceNames requires at least one resource");
  return out;
}

void check_paths(reader& in, const rule& r) {
  for (std::size_t i = 0; i < r.paths.size(); ++i) {
    auto& path = r.paths[i];
    if (path == "*") continue;
    auto fail = [&](std::string why) {
      in.fail(fmt::format("nonResourceURLs[{}]", i), field_error_type::invalid, api::quote_string(path),
              std::move(why));
    };
    if (!path.starts_with('/')) fail("non-resource URL rules must begin with a '/' character");
    if (path.find('*') < path.size() - 1)
      fail("non-resource URL wildcards '*' must be the final character of the rule");
  }
  if (!r.paths.empty() && (!r.resources.empty() || !r.namespaces.empty()))
    in.fail("nonResourceURLs", field_error_type::invalid, fmt::format("[{}]", fmt::join(r.paths, ", ")),
            "rules cannot apply to both regular resources and non-resource URLs");
}

rule read_rule(const json::value& from, std::string path, api::field_errors& errors) {
  reader in(from, std::move(path), errors);
  rule out;
  out.at = read_level(in);
  out.users = in.strings("users");
  out.groups = in.strings("userGroups");
  out.verbs = in.strings("verbs");
  out.namespaces = in.strings("namespaces");
  in.list("resources", [&](const json::value& v, const std::string& place) {
    out.resources.push_back(read_group(v, in.at(place), errors));
  });
  out.paths = in.strings("nonResourceURLs");
  out.omitted = read_stages(in);
  out.omit_managed_fields = in.flag("omitManagedFields");
  check_paths(in, out);
  return out;
}

void read_document(const json::value& from, policy& to, api::field_errors& errors) {
  reader in(from, {}, errors);
  if (auto version = in.string("apiVersion"); version != "audit.k8s.io/v1")
    in.fail("apiVersion", field_error_type::not_supported, api::quote_string(version),
            "supported values: \"audit.k8s.io/v1\"");
  if (auto kind = in.string("kind"); kind != "Policy")
    in.fail("kind", field_error_type::not_supported, api::quote_string(kind), "supported values: \"Policy\"");
  in.member("metadata");
  to.omitted = read_stages(in);
  to.omit_managed_fields = in.flag("omitManagedFields").value_or(false);
  in.list("rules",
          [&](const json::value& v, const std::string& place) { to.rules.push_back(read_rule(v, place, errors)); });
  if (to.rules.empty() && errors.empty())
    in.fail("rules", field_error_type::required, {}, "a policy must have at least one rule");
}

} // namespace

error_or<policy> read_policy(std::string_view from) {
  auto document = documents::document::read(from);
  if (!document) return tl::make_unexpected(document.error().text());
  policy out;
  api::field_errors errors;
  read_document(document->value(), out, errors);
  if (errors.empty()) return out;
  std::string lines;
  for (auto& e : errors) {
    const auto what = fmt::format("{}: {}", e.field.empty() ? "document" : e.field, e.message());
    lines += (lines.empty() ? "" : "\n") + document->wrong(e.field, what).text();
  }
  return tl::make_unexpected(std::move(lines));
}

} // namespace troupe::policies::audit
