#include "actors/framework/settings/stored.hpp"
#include "actors/framework/settings/table.hpp"
#include "net/tls/context.hpp"
#include "net/user_files/text_file.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/documents/encoding.hpp"
#include "policies/framework/settings_objects.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cmath>
#include <filesystem>
#include <fmt/format.h>
#include <limits>

namespace troupe::actors::settings {

namespace {

struct field_parser {
  template <class Integer> error_or<> operator()(Integer* to) const {
    const auto number = text::parse_integer<Integer>(input);
    if (!number)
      return failure(fmt::format("\"{}\" is not an integer from 0 to {}", input, std::numeric_limits<Integer>::max()));
    *to = *number;
    return {};
  }
  template <class T> error_or<> operator()(std::optional<T>* to) const { return (*this)(&to->emplace()); }
  error_or<> operator()(bool* to) const {
    *to = input == "true";
    return require(*to || input == "false", "the value must be true or false");
  }
  error_or<> operator()(double* to) const {
    char* end = nullptr;
    *to = std::strtod(input.c_str(), &end);
    return require(!input.empty() && *end == '\0' && *to >= 0,
                   fmt::format("\"{}\" is not a number of at least 0", input));
  }
  error_or<> operator()(std::string* to) const {
    *to = input;
    return {};
  }
  error_or<> operator()(std::vector<std::string>* to) const {
    to->clear();
    for (const auto item : text::split(input, ','))
      if (!item.empty()) to->emplace_back(item);
    return {};
  }
  error_or<> operator()(const parsed_field& to) const { return to.set(input); }

  const std::string& input;
};

error_or<> validate_choice(const setting& row, std::string_view value) {
  const bool is_list = std::holds_alternative<std::vector<std::string>*>(row.target);
  if (row.choices.empty() || (is_list && value.empty())) return {};
  for (const auto item : is_list ? text::split(value, ',') : std::vector{value})
    if (std::find(row.choices.begin(), row.choices.end(), item) == row.choices.end())
      return failure(fmt::format("\"{}\" is not one of {}", item, text::join(row.choices, ", ")));
  return {};
}

error_or<> validate_ca_bundle(const std::string& content) {
  const bool is_valid = content.find("CERTIFICATE-----") != std::string::npos &&
                        net::tls::context::client({.ca_pem = content}).has_value();
  if (!is_valid) return failure("the value must contain certificates in PEM format");
  return require(content.find("PRIVATE KEY-----") == std::string::npos, "a CA bundle must not contain a private key");
}

bool is_file_name(std::string_view name) {
  constexpr std::size_t name_max = 200;
  return !name.empty() && name.size() <= name_max && name != "." && name != ".." && name.find('\0') == name.npos;
}

} // namespace

const file_format ca_bundle_format{validate_ca_bundle};

error_or<std::string> read_setting_file(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error))
    return failure(fmt::format("{}: {}", path, error ? error.message() : "not a regular file"));
  auto bytes = net::user_files::read_bytes(path, policies::stored_settings::value_bytes_max);
  if (!bytes) return bytes;
  auto utf8 = policies::documents::to_utf8(*bytes);
  if (utf8) return std::move(*utf8);
  if (bytes->find("-----BEGIN ") == std::string::npos) return tl::unexpected(utf8.error().text(path));
  // The comments around PEM blocks may have any encoding.
  std::erase_if(*bytes, [](char c) { return static_cast<unsigned char>(c) >= 0x80; });
  return bytes;
}

error_or<std::string> stored_value(const setting& row, const std::string& argument) {
  if (row.is_host_path() && !argument.empty() && argument != "-") return std::filesystem::absolute(argument).string();
  if (!row.format || argument.empty()) return argument;
  return row.format->read ? row.format->read(argument) : read_setting_file(argument);
}

error_or<std::map<std::string, std::string>> directory_files(const std::string& content) {
  const auto document = policies::documents::read_object(content);
  if (!document) return failure("the value must be a YAML mapping from paths to file contents");
  std::map<std::string, std::string> out;
  for (const auto& each : *document) {
    const std::string path(each.key());
    const auto parts = text::split(path, '/');
    if (parts.size() != 2 || !std::ranges::all_of(parts, is_file_name) || !each.value().is_string())
      return failure(fmt::format("\"{}\" must be a path of the form DIRECTORY/FILE with a string value", path));
    out[path] = each.value().get_string();
  }
  return out;
}

error_or<> assign(const setting& row, std::string value) {
  auto valid = row.normalization ? row.normalization(value) : error_or<>();
  if (valid && row.validation) valid = row.validation(value);
  if (valid) valid = validate_choice(row, value);
  if (valid) valid = std::visit(field_parser{value}, row.target);
  if (!valid || !row.limits) return valid;
  const auto [min, max] = *row.limits;
  const double number = std::strtod(value.c_str(), nullptr);
  return require(number >= min && number <= max, fmt::format("{} is not between {} and {}", value, min, max));
}

} // namespace troupe::actors::settings
