#include "actors/framework/settings/table.hpp"
#include "actors/framework/settings/stored.hpp"
#include "policies/text/address.hpp"
#include "policies/text/strings.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <limits>

namespace troupe::actors::settings {

namespace {

struct field_formatter {
  template <class T> std::string operator()(T* scalar) const { return fmt::format("{}", *scalar); }
  template <class T> std::string operator()(std::optional<T>* optional) const {
    return optional->has_value() ? fmt::format("{}", optional->value()) : "";
  }
  std::string operator()(std::vector<std::string>* items) const { return text::join(*items, ","); }
  std::string operator()(const parsed_field& parsed) const { return parsed.get(); }
};

} // namespace

error_or<> require(bool condition, std::string message) {
  if (!condition) return failure(std::move(message));
  return {};
}

setting& setting::check(validator function) {
  validation = std::move(function);
  return *this;
}

setting& setting::normalize(normalizer function) {
  normalization = std::move(function);
  return *this;
}

setting& setting::range(double min, double max) {
  limits.emplace(min, max);
  return *this;
}

setting& setting::one_of(std::vector<std::string> words) {
  choices = std::move(words);
  return *this;
}

setting& setting::ignore_case() {
  ignores_case = true;
  return *this;
}

setting& setting::existing_file() {
  file_must_exist = true;
  return *this;
}

setting& setting::excludes(std::string_view other) {
  excluded = other;
  return *this;
}

setting& setting::show_default(std::string shown) {
  default_text = std::move(shown);
  return *this;
}

setting& setting::note_given(bool& flag) {
  given = &flag;
  return *this;
}

setting& setting::persist(persistence mode, std::string_view key) {
  lifetime = mode;
  saved_key = key;
  return *this;
}

setting& setting::save_empty() {
  saves_empty = true;
  return *this;
}

setting& setting::stored_for(policies::cluster::component_set components) {
  needed_by = components;
  return *this;
}

setting& setting::bound_to(policies::cluster::component_set components) {
  bound_components = components;
  return *this;
}

setting& setting::file(const file_format& content) {
  format = &content;
  return *this;
}

setting& setting::credential() {
  is_credential = true;
  return *this;
}

setting& setting::non_negative() { return range(0, std::numeric_limits<double>::infinity()); }

std::string setting::value() const { return std::visit(field_formatter(), target); }

void table::section(help_group group, scope applies_to, policies::cluster::component_set needed_by) {
  needed_by_ = needed_by;
  group_ = group;
  scope_ = applies_to;
}

setting& table::add(std::string_view name, std::string_view value_name, field target, std::string_view help) {
  rows_.push_back({name, value_name, help, std::move(target), group_, scope_});
  auto& row = rows_.back();
  if (scope_ == scope::cluster) row.stored_for(needed_by_).note_given(edit<value_origins>().given[name]);
  return row.show_default(row.value());
}

error_or<> table::check_constraints() const {
  for (const auto& rule : rules_)
    if (auto valid = rule(); !valid) return valid;
  return {};
}

api::json::object table::saved_values() const {
  api::json::object out;
  for (const auto& row : rows_) {
    if (row.saved_key.empty() || config_->options.get<value_origins>().stored.contains(row.name)) continue;
    if (std::holds_alternative<joined_list*>(row.target)) {
      const auto& list = *std::get<joined_list*>(row.target);
      if (list && (row.saves_empty || !list->empty())) out[row.saved_key] = *list;
    } else if (const auto& number = *std::get<std::optional<std::int64_t>*>(row.target)) {
      out[row.saved_key] = *number;
    }
  }
  return out;
}

void table::restore(const api::json::object& saved) const {
  for (const auto& row : rows_) {
    if (row.saved_key.empty() || !saved.contains(row.saved_key)) continue;
    if (std::holds_alternative<joined_list*>(row.target)) {
      if (auto& list = *std::get<joined_list*>(row.target); !list) list.emplace(api::string_at(saved, {row.saved_key}));
    } else if (auto& number = *std::get<std::optional<std::int64_t>*>(row.target); !number) {
      number = api::int_at(saved, {row.saved_key});
    }
  }
}

parsed_field duration_field(std::chrono::microseconds& to, const units::rule& valid) {
  const auto set = [&to, valid](const std::string& input) {
    const auto parsed = units::parse(input, valid);
    if (parsed) to = std::chrono::ceil<std::chrono::microseconds>(std::chrono::nanoseconds(*parsed));
    return without_value(parsed);
  };
  const auto get = [&to] {
    return units::canonical_text(std::chrono::nanoseconds(to).count(), units::dimension::duration);
  };
  return {.set = set, .get = get, .unit_rule = valid};
}

parsed_field size_field(std::uint64_t& bytes, std::int64_t least_mebibytes) {
  const auto valid = units::sizes(1, least_mebibytes * units::mebibyte).or_zero();
  const auto set = [&bytes, valid](const std::string& input) {
    const auto parsed = units::parse(input.empty() ? "0" : input, valid);
    if (parsed) bytes = static_cast<std::uint64_t>(*parsed);
    return without_value(parsed);
  };
  const auto get = [&bytes] {
    return bytes == 0 ? std::string() : units::canonical_text(static_cast<std::int64_t>(bytes), units::dimension::size);
  };
  return {.set = set, .get = get, .unit_rule = valid};
}

error_or<> make_absolute(std::string& path) {
  if (!path.empty()) path = std::filesystem::absolute(path).lexically_normal().string();
  return {};
}

error_or<> validate_unicast_address(const std::string& value) {
  const auto address = policies::services::parse_address(value).value_or(text::ip_address());
  const bool is_special = address.v6 ? address.link_local() || address.multicast() : address.bytes[0] >= 224;
  if (value.empty() || (address.bytes[0] != 0 && !address.loopback() && !is_special)) return {};
  return failure(value + " is not an IP address such as 192.168.1.10 or 2001:db8::10");
}

} // namespace troupe::actors::settings
