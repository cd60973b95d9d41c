#include "policies/cluster/settings/catalog.hpp"
#include "policies/api/documents/encoding.hpp"
#include "policies/api/documents/words.hpp"
#include "policies/api/schema/fingerprint.hpp"
#include "policies/text/base64.hpp"
#include <fmt/format.h>

namespace troupe::policies::stored_settings {

namespace {

std::string unknown_name_error(const catalog& known, const std::string& name) {
  std::vector<std::string> names;
  names.reserve(known.definitions.size());
  for (const auto& each : known.definitions)
    names.push_back(each.first);
  const auto advice = documents::advice_for(name, names);
  return fmt::format("{} is not a cluster setting; {}", name,
                     advice.empty() ? "'troupe config get --all' lists them" : advice);
}

} // namespace

std::size_t generation_of(std::string_view name) {
  if (name == time_zone_setting || name == "service-node-port-range" || name.ends_with("-toleration-seconds")) return 2;
  return name == discovery_setting || name.starts_with("tracing-") ? 1 : 0;
}

const definition& catalog::of(std::string_view name) const {
  static const definition unknown;
  const auto found = definitions.find(name);
  return found == definitions.end() ? unknown : found->second;
}

error_or<value_map> catalog::canonical(value_map values) const {
  std::size_t bytes = 0;
  for (auto& [name, value] : values) {
    if (!definitions.contains(name)) return tl::unexpected(unknown_name_error(*this, name));
    bytes += value.size();
    if (bytes > value_bytes_max)
      return failure(fmt::format("{}: the settings exceed {} KiB", name, value_bytes_max >> 10));
    const auto utf8 = documents::to_utf8(value);
    if (!utf8) return tl::unexpected(utf8.error().text(name));
    auto parsed = parse(name, *utf8);
    if (!parsed) return failure(fmt::format("{}", name), parsed.error());
    value = std::move(*parsed);
  }
  return values;
}

component_set catalog::configurable() const {
  component_set out;
  for (const auto& each : definitions)
    out = out | each.second.needed_by;
  return out;
}

value_map data_of(const api::json::object& object, bool is_secret) {
  auto out = values_at(object, is_secret ? "data" : "binaryData");
  for (auto& each : out)
    each.second = text::decode_base64(each.second).value_or(""); // The API server has validated the encoding.
  if (!is_secret) out.merge(values_at(object, "data"));
  return out;
}

api::result<void> validate_object(const catalog& known, const api::json::object& object, bool is_secret) {
  const auto values = data_of(object, is_secret);
  api::field_errors errors;
  if (const auto parsed = known.canonical(values); !parsed)
    errors.push_back({api::field_error_type::forbidden, "data", "", parsed.error().message()});
  for (const auto& [name, value] : values)
    if (known.definitions.contains(name) && known.of(name).is_credential != is_secret)
      errors.push_back(
          {api::field_error_type::forbidden, fmt::format("data[{}]", name), "",
           fmt::format("this setting belongs in the {} {}", is_secret ? "ConfigMap" : "Secret", object_name)});
  if (errors.empty()) return {};
  return api::failure(api::invalid("", is_secret ? "Secret" : "ConfigMap", object_name, errors));
}

std::string digest_of(std::string_view value) { return fmt::format("{:016x}", schema::fingerprint(value)); }

std::string digest_of(const value_map& values) { return digest_of(api::json::serialize(to_json(values))); }

value_map without(value_map values, const value_map& removed) {
  std::erase_if(values, [&](const auto& each) { return removed.contains(each.first); });
  return values;
}

api::json::object to_json(const value_map& values) {
  api::json::object out;
  for (const auto& [name, value] : values)
    out[name] = value;
  return out;
}

value_map values_at(const api::json::object& document, std::string_view member) {
  value_map out;
  if (const auto* found = api::object_at(document, {member}))
    for (const auto& each : *found)
      out[std::string(each.key())] =
          each.value().is_string() ? std::string(each.value().get_string()) : api::json::serialize(each.value());
  return out;
}

} // namespace troupe::policies::stored_settings
