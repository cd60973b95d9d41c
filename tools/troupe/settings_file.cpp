#include "tools/troupe/settings_file.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/documents/words.hpp"
#include "policies/cluster/k3s/settings.hpp"
#include "tools/options/command_error.hpp"
#include "tools/options/command_line.hpp"
#include "tools/options/text_file.hpp"
#include "tools/troupe/settings.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <fmt/format.h>
#include <unistd.h>

namespace troupe::tools {

namespace {

std::vector<std::string> setting_names(const CLI::App& app) {
  std::vector<std::string> out;
  for (auto* each : app.get_options())
    if (each->get_configurable() && !each->get_lnames().empty() && each->get_name() != "--config" &&
        each->get_name() != "--help")
      out.push_back(each->get_lnames().front());
  return out;
}

/// A list is accepted only for a flag that can be repeated. An empty list clears the setting.
std::optional<std::vector<std::string>> setting_values(const api::json::value& value, const CLI::Option& option) {
  if (value.is_string()) return std::vector{std::string(value.get_string())};
  if (!value.is_array() || option.get_expected_max() <= 1) return std::nullopt;
  std::vector<std::string> out;
  for (const auto& item : value.get_array()) {
    if (!item.is_string()) return std::nullopt;
    out.emplace_back(item.get_string());
  }
  if (out.empty()) out.emplace_back();
  return out;
}

void apply_setting(CLI::App& app, const std::string& name, const api::json::value& value,
                   policies::documents::fault& error) {
  const auto known = setting_names(app);
  if (std::ranges::find(known, name) == known.end()) {
    error.what = fmt::format("there is no setting {}", name);
    error.advice = policies::k3s::equivalent_of(name, value, known);
    if (error.advice.empty())
      error.advice = policies::documents::advice_for(name, known);
    else
      error.what = fmt::format("{} is a setting of k3s", name);
    return;
  }
  auto& option = *app.get_option("--" + name);
  const auto values = setting_values(value, option);
  if (value.is_null()) {
    error.what = fmt::format("{} has no value", name);
    error.advice = "add a value or remove the line";
  } else if (!values) {
    error.what =
        fmt::format("{} takes {}", name, option.get_expected_max() > 1 ? "a list of strings" : "a single value");
    if (value.is_array() && name != "data-dir" && option.get_expected_max() <= 1)
      error.advice = policies::k3s::equivalent_of(name, value, known);
  } else if (!is_overridden(option)) {
    try {
      set_option(option, *values);
    } catch (const CLI::ParseError& e) {
      error.what = e.what();
      if (name == "kube-apiserver-arg") error.advice = policies::k3s::equivalent_of(name, value, known);
    }
  }
}

} // namespace

error_or<policies::documents::document> load_settings_file(const std::string& file) {
  const auto bytes = read_bytes(file);
  if (!bytes) return tl::make_unexpected(bytes.error());
  auto loaded = policies::documents::document::read(*bytes, {.as_written = true});
  if (!loaded) return tl::make_unexpected(loaded.error().text(file));
  if (!loaded->value().is_null() && !loaded->value().is_object())
    return tl::make_unexpected(
        loaded->wrong("", "expected a YAML mapping", "write lines such as \"api-port: 6443\"").text(file));
  return std::move(*loaded);
}

std::vector<std::string> node_setting_names() {
  start_settings unused;
  CLI::App app;
  declare_service(app, unused);
  return setting_names(app);
}

error_or<> check_node_setting(const std::string& name, const std::string& value) {
  start_settings unused;
  CLI::App app;
  declare_service(app, unused);
  policies::documents::fault error;
  apply_setting(app, name, api::json::string(value), error);
  if (!error.what.empty()) return failure(error.what);
  return {};
}

std::string default_data_dir() {
  if (geteuid() == 0) return "/var/lib/troupe";
  auto* home = std::getenv("HOME");
  return std::string(home ? home : "/tmp") + "/.local/share/troupe";
}

error_or<std::string> data_dir_in_file(const std::string& file) {
  if (file.empty()) return default_data_dir();
  const auto loaded = load_settings_file(file);
  if (!loaded) return tl::make_unexpected(loaded.error());
  const auto* value = loaded->value().is_object() ? loaded->value().get_object().if_contains("data-dir") : nullptr;
  if (value == nullptr) return default_data_dir();
  if (!value->is_string()) return tl::make_unexpected(loaded->wrong("data-dir", "data-dir takes one path").text(file));
  return std::string(value->get_string());
}

std::string local_data_dir() {
  if (const char* named = std::getenv("TROUPE_DATA_DIR"); named != nullptr && *named != '\0') return named;
  const char* file = std::getenv("TROUPE_CONFIG");
  auto found = data_dir_in_file(file != nullptr ? file : "");
  // The default directory may belong to another cluster.
  if (!found) throw command_error("cannot get the data directory from TROUPE_CONFIG: " + found.error().message());
  return std::move(*found);
}

void read_settings_file(CLI::App& app, const start_settings& s) {
  if (s.config_file.empty()) return;
  const auto loaded = load_settings_file(s.config_file);
  if (!loaded) throw CLI::ConfigError(loaded.error().message());
  if (loaded->value().is_null()) return;
  for (const auto& each : loaded->value().get_object()) {
    const std::string name = each.key();
    auto error = loaded->wrong(name, "");
    apply_setting(app, name, each.value(), error);
    if (!error.what.empty()) throw CLI::ConfigError(error.text(s.config_file));
  }
}

} // namespace troupe::tools
