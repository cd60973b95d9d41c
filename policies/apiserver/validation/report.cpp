#include "policies/apiserver/validation/report.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/api/schema/internal_form.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/apiserver/validation/difference.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <vector>

namespace troupe::policies::validation {

using api::field_error_type;

std::string shown(std::string_view text) { return api::quote_string(text); }

namespace {

/// As Go writes JSON into a text: what HTML could take for markup is escaped.
std::string escaped(std::string text) {
  std::string out;
  for (char c : text)
    if (c == '<' || c == '>' || c == '&')
      out += fmt::format("\\u{:04x}", static_cast<unsigned char>(c));
    else
      out += c;
  return out;
}

} // namespace

std::string shown(const json::value* value) {
  if (!value || value->is_null()) return "null";
  if (auto* text = value->if_string()) return shown(std::string_view(*text));
  return escaped(json::serialize(*value));
}

std::string shown_map(const json::object* map) {
  if (!map) return "null";
  json::object sorted;
  for (const auto* member : api::members_by_key(*map))
    sorted[member->key()] = member->value();
  return escaped(json::serialize(sorted));
}

std::string shown_selector(const json::value* selector) {
  if (!selector || !selector->is_object()) return "null";
  std::string out;
  if (auto* labels = api::object_at(*selector, {"matchLabels"}); labels && !labels->empty())
    out = "\"matchLabels\":" + shown_map(labels);
  if (auto* list = api::array_at(*selector, {"matchExpressions"}); list && !list->empty())
    out += (out.empty() ? "" : ",") + ("\"matchExpressions\":" + escaped(json::serialize(*list)));
  return "{" + out + "}";
}

namespace {

json::value internal(std::string_view type, const json::value& value) {
  auto* known = schema::registry::builtin().type("io.k8s.api." + std::string(type));
  return known ? schema::internal_form(value, *known) : value;
}

} // namespace

std::string shown_as(std::string_view type, const json::value* value) {
  return value && !value->is_null() ? escaped(json::serialize(internal(type, *value))) : "null";
}

std::string difference_of(std::string_view type, const json::value& before, const json::value& after) {
  return escaped(unified_diff(pretty(internal(type, before)), pretty(internal(type, after))));
}

bool report::was_there(std::string_view text) const {
  // Only these fields may keep an invalid value. The same text in another field, such as a name, does not excuse one.
  static const std::unordered_set<std::string_view> ratcheted{"addresses",
                                                              "cidr",
                                                              "clusterIP",
                                                              "clusterIPs",
                                                              "devicePath",
                                                              "except",
                                                              "expression",
                                                              "externalIPs",
                                                              "hostIP",
                                                              "ip",
                                                              "loadBalancerSourceRanges",
                                                              "nameservers",
                                                              "podCIDR",
                                                              "podCIDRs",
                                                              "podIP",
                                                              "values"};
  auto collect = [&](auto& self, std::string_view field, const json::value& in) -> void {
    if (in.is_string() && (ratcheted.contains(field) || field.ends_with("/load-balancer-source-ranges")))
      old_strings_.emplace(in.get_string());
    if (auto* list = in.if_array())
      for (auto& item : *list)
        self(self, field, item);
    if (auto* object = in.if_object())
      for (auto& member : *object)
        self(self, member.key(), member.value());
  };
  // No document contains this byte. It marks the set as filled.
  if (old_ && old_strings_.emplace("\xff").second)
    for (auto& member : *old_)
      collect(collect, member.key(), member.value());
  return old_strings_.contains(text);
}

bool report::full() const noexcept {
  constexpr std::size_t errors_max = 1000, bytes_max = 1 << 20;
  return !out_.empty() && (out_.size() >= errors_max || bytes_ >= bytes_max);
}

void report::invalid_if_new(const field_path& at, std::string_view value, const messages& details) {
  if (!details.empty() && !was_there(value)) invalid(at, value, details);
}

void report::add_shown(field_error_type type, const field_path& at, std::string value, std::string_view detail) {
  if (full()) {
    ++omitted_;
    return;
  }
  out_.push_back({type, at.text(), std::move(value), std::string(detail)});
  bytes_ += out_.back().field.size() + out_.back().value.size() + detail.size();
}

void report::required(const field_path& at, std::string_view detail) {
  add_shown(field_error_type::required, at, {}, detail);
}
void report::invalid(const field_path& at, std::string_view value, std::string_view detail) {
  add_shown(field_error_type::invalid, at, full() ? std::string() : shown(value), detail);
}
void report::invalid(const field_path& at, std::int64_t value, std::string_view detail) {
  add_shown(field_error_type::invalid, at, std::to_string(value), detail);
}
void report::invalid(const field_path& at, const json::value* value, std::string_view detail) {
  add_shown(field_error_type::invalid, at, full() ? std::string() : shown(value), detail);
}
void report::invalid(const field_path& at, std::string_view value, const messages& details) {
  for (auto& detail : details)
    invalid(at, value, std::string_view(detail));
}
void report::invalid(const field_path& at, std::int64_t value, const messages& details) {
  for (auto& detail : details)
    invalid(at, value, std::string_view(detail));
}
void report::invalid_shown(const field_path& at, std::string value, std::string_view detail) {
  add_shown(field_error_type::invalid, at, std::move(value), detail);
}
void report::forbidden(const field_path& at, std::string_view detail) {
  add_shown(field_error_type::forbidden, at, {}, detail);
}
void report::duplicate(const field_path& at, std::string_view value) {
  add_shown(field_error_type::duplicate, at, shown(value), {});
}
void report::duplicate_shown(const field_path& at, std::string value) {
  add_shown(field_error_type::duplicate, at, std::move(value), {});
}
void report::not_found(const field_path& at, std::string_view value) {
  add_shown(field_error_type::not_found, at, shown(value), {});
}

void report::not_supported(const field_path& at, std::string_view value, std::span<const std::string_view> supported) {
  std::string detail = "supported values: ";
  for (std::size_t i = 0; i < supported.size(); ++i)
    detail += (i ? ", " : "") + shown(supported[i]);
  add_shown(field_error_type::not_supported, at, shown(value), detail);
}
void report::not_supported(const field_path& at, std::string_view value,
                           std::initializer_list<std::string_view> supported) {
  not_supported(at, value, std::span(supported.begin(), supported.size()));
}
void report::too_long(const field_path& at, std::size_t bytes_max) {
  add_shown(field_error_type::too_long, at, {}, fmt::format("may not be more than {} bytes", bytes_max));
}
void report::too_many(const field_path& at, std::size_t actual, std::size_t count_max) {
  add_shown(field_error_type::too_many, at, std::to_string(actual),
            fmt::format("must have at most {} items", count_max));
}

const json::object& spec_of(const json::object& body) noexcept { return object_or_empty(body, {"spec"}); }

bool has_items(const json::object& in, api::path where) noexcept { return !api::list_at(in, where).empty(); }

bool same_value(const json::value* a, const json::value* b) noexcept {
  static const json::value null;
  return api::semantically_equal(a ? *a : null, b ? *b : null);
}

bool same_at(const json::object& a, const json::object& b, api::path where) noexcept {
  return same_value(api::find(a, where), api::find(b, where));
}

void check_immutable(report& out, const field_path& at, const json::value* now, const json::value* before,
                     std::string_view type) {
  const auto *a = now ? now->if_object() : nullptr, *b = before ? before->if_object() : nullptr;
  const bool is_struct = !type.empty() && (a || b);
  const bool same = is_struct ? a && b && schema::equal(schema::builtin_type(type), *a, *b) : same_value(now, before);
  if (!same) out.invalid_shown(at, type.empty() ? shown(now) : shown_as(type, now), immutable);
}

void check_one_of(report& out, const field_path& at, std::string_view value,
                  std::initializer_list<std::string_view> supported) {
  if (value.empty()) return out.required(at);
  check_supported(out, at, value, supported);
}

void check_optional_one_of(report& out, const field_path& at, const json::object& in, std::string_view name,
                           std::initializer_list<std::string_view> supported) {
  if (!absent(in, name)) check_supported(out, at / name, api::string_at(in, {name}), supported);
}

void check_supported(report& out, const field_path& at, std::string_view value,
                     std::initializer_list<std::string_view> supported) {
  if (std::find(supported.begin(), supported.end(), value) == supported.end()) out.not_supported(at, value, supported);
}

void check_required_name(report& out, const field_path& at, std::string_view name, name_rule rule,
                         std::string_view detail) {
  if (name.empty()) return out.required(at, detail);
  out.invalid(at, name, rule(name));
}

bool fits(report& out, const field_path& at, const json::array* list, std::size_t count_max) {
  if (!list || list->size() <= count_max) return true;
  out.too_many(at, list->size(), count_max);
  return false;
}

void check_token_lifetime(report& out, const field_path& at, std::int64_t seconds) {
  if (seconds < 600) out.invalid(at, seconds, "may not specify a duration less than 10 minutes");
  if (seconds > std::int64_t{1} << 32) out.invalid(at, seconds, "may not specify a duration larger than 2^32 seconds");
}

void check_not_negative(report& out, const int_field& field) {
  if (*field < 0) out.invalid(field, not_negative);
}

void check_immutable(report& out, const any_field& field, const any_field& old, std::string_view type) {
  check_immutable(out, field, field.raw(), old.raw(), type);
}

void check_required(report& out, const string_field& field, std::string_view detail) {
  if (field.empty()) out.required(field, detail);
}

void check_one_of(report& out, const string_field& field, std::initializer_list<std::string_view> supported) {
  check_one_of(out, field, *field, supported);
}

void check_supported(report& out, const string_field& field, std::initializer_list<std::string_view> supported) {
  check_supported(out, field, *field, supported);
}

void check_optional_one_of(report& out, const string_field& field, std::initializer_list<std::string_view> supported) {
  if (field.is_set()) check_supported(out, field, supported);
}

void check_format(report& out, const string_field& field, name_rule rule) { out.invalid(field, rule(*field)); }

void check_required_name(report& out, const string_field& field, name_rule rule, std::string_view detail) {
  check_required_name(out, field, *field, rule, detail);
}

void check_name_unless_empty(report& out, const string_field& field, name_rule rule) {
  if (!field.empty()) check_format(out, field, rule);
}

void check_name_if_present(report& out, const string_field& field, name_rule rule) {
  if (field.is_set()) check_format(out, field, rule);
}

bool fits(report& out, const any_field& list, std::size_t count_max) {
  return fits(out, list, list.if_array(), count_max);
}

} // namespace troupe::policies::validation
