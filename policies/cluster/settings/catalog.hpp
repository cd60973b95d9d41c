#pragma once
#include "policies/api/json.hpp"
#include "policies/api/status.hpp"
#include "policies/framework/components.hpp"
#include "policies/framework/settings_objects.hpp"
#include "policies/text/error.hpp"
#include <array>
#include <functional>

namespace troupe::policies::stored_settings {

using cluster::component;
using cluster::component_set;

/// Its seed outlasts the flag, so that a restart does not turn discovery off.
inline constexpr const char* discovery_setting = "discovery-secret-file";

/// The first host seeds it even without a flag, and the seed outlasts a flag.
inline constexpr const char* time_zone_setting = "time-zone";

/// Earlier releases fail on a setting that they do not know. Each release that adds stored settings therefore starts a
/// generation. Older hosts do not receive its settings, which are saved under a key that they ignore.
[[nodiscard]] std::size_t generation_of(std::string_view name);
/// The keys for generation 1 and later.
inline constexpr std::array<std::string_view, 2> extension_keys{"extensions", "extensions2"};
inline constexpr std::int64_t current_generation = std::ssize(extension_keys);
[[nodiscard]] inline bool is_extension(std::string_view name) { return generation_of(name) > 0; }

struct definition {
  component_set needed_by{};
  std::string default_value{};
  bool is_file = false, is_credential = false;
};

/// The settings that a cluster can store. It is derived from the components' table of settings.
struct catalog {
  std::map<std::string, definition, std::less<>> definitions{};
  /// Validates the value of a known setting, and returns its canonical spelling.
  std::function<error_or<std::string>(const std::string& name, const std::string& value)> parse{};
  /// Fails if valid values cannot be used together.
  std::function<error_or<>(const value_map&)> check_constraints{};

  /// The host settings on which the cluster depends, with the components that use them.
  std::map<std::string, component_set, std::less<>> host_bound{};

  /// No component needs an unknown setting.
  [[nodiscard]] const definition& of(std::string_view name) const;
  /// Validates each value. An error starts with the name of the setting.
  [[nodiscard]] error_or<value_map> canonical(value_map values) const;
  /// Returns the components that need at least one setting.
  [[nodiscard]] component_set configurable() const;
};

/// Returns the decoded data of the ConfigMap or the Secret.
[[nodiscard]] value_map data_of(const api::json::object& object, bool is_secret);
/// Validates one of the two objects. Combinations are not checked, because they can span both objects.
[[nodiscard]] api::result<void> validate_object(const catalog& known, const api::json::object& object, bool is_secret);

[[nodiscard]] std::string digest_of(std::string_view value);
[[nodiscard]] std::string digest_of(const value_map& values);
/// Returns `values` without the names in `removed`.
[[nodiscard]] value_map without(value_map values, const value_map& removed);

[[nodiscard]] api::json::object to_json(const value_map& values);
[[nodiscard]] value_map values_at(const api::json::object& document, std::string_view member);

/// Codecs for the field lists of policies/api/json_fields.hpp.
struct values_codec {
  static api::json::object write(const value_map& values) { return to_json(values); }
  static value_map read(const api::json::object& document, std::string_view key) { return values_at(document, key); }
};
struct components_codec {
  static std::string write(component_set components) { return cluster::to_text(components); }
  static component_set read(const api::json::object& document, std::string_view key) {
    return cluster::known_components(api::string_at(document, {key}));
  }
};

} // namespace troupe::policies::stored_settings
