#include "tools/options/unit_flags.hpp"
#include "policies/text/duration.hpp"
#include <CLI/CLI.hpp>
#include <cmath>
#include <cstdlib>
#include <fmt/format.h>
#include <optional>

namespace troupe::tools {

namespace {

static_assert(static_cast<int>(invalid_status::validation) == static_cast<int>(CLI::ExitCodes::ValidationError));

std::int64_t parse_unit_flag(const std::string& flag, const std::string& input, const units::rule& valid,
                             invalid_status status) {
  const auto value = units::parse(input, valid);
  if (!value) throw CLI::ValidationError(flag + ": " + value.error().message(), static_cast<int>(status));
  return *value;
}

bool exceeds_duration_max(const std::string& input, const units::rule& valid) {
  if (const auto duration = text::parse_duration_with_days(input)) return duration->count() > units::duration_max;
  char* end = nullptr;
  const auto nanoseconds = std::strtold(input.c_str(), &end) * static_cast<long double>(valid.number_unit);
  return *end == '\0' && nanoseconds > static_cast<long double>(units::duration_max);
}

/// Scripts for release 0.2 pass "" for 0, and a huge number or duration for "forever".
std::string with_numeric_idioms(const std::string& input, const units::rule& valid) {
  if (input.empty() && valid.number_unit != 0) return "0";
  const bool is_unbounded = valid.kind == units::dimension::duration && valid.most == units::duration_max;
  return is_unbounded && exceeds_duration_max(input, valid) ? units::canonical_text(valid.most, valid.kind) : input;
}

/// Follows CLI11, which accepts octal and hexadecimal numbers, and wraps negative ones around.
std::optional<std::uint64_t> parse_flag_integer(const std::string& input) {
  char* end = nullptr;
  const auto number = std::strtoull(input.c_str(), &end, 0);
  if (input.empty() || *end != '\0') return std::nullopt;
  return number;
}

} // namespace

CLI::Option* accept_integer_syntax(CLI::Option& option) {
  return option.transform([](const std::string& input) {
    const auto number = input.starts_with("0x") || input.starts_with("0X") ? parse_flag_integer(input) : std::nullopt;
    return number ? std::to_string(*number) : input;
  });
}

CLI::Option* accept_unlimited(CLI::Option& option, const units::rule& valid, const std::string& unlimited) {
  const auto most = static_cast<std::uint64_t>(valid.most / valid.number_unit);
  return option.transform([most, unlimited](const std::string& input) {
    return parse_flag_integer(input).value_or(0) > most ? unlimited : input;
  });
}

CLI::Option* describe_units(CLI::Option& option, const units::rule& valid) {
  const bool is_size = valid.kind == units::dimension::size;
  option.type_name(is_size ? "SIZE" : "DURATION");
  if (valid.most >= (is_size ? units::mebibyte << 30 : 3650 * units::day)) return &option; // It only prevents overflow.
  // This validator checks nothing. Its description has the form of CLI::Range, which the help translates.
  return option.check(CLI::Validator(fmt::format("VALUE in [{} - {}]", units::limit_text(valid.least, valid.kind),
                                                 units::limit_text(valid.most, valid.kind))));
}

CLI::Option* add_unit_function(CLI::App& command, const std::string& flag, std::int64_t initial,
                               std::function<void(std::int64_t)> store, const units::rule& valid,
                               const std::string& help, invalid_status status) {
  const auto set = [flag, valid, status, assign = std::move(store)](const std::string& input) {
    assign(parse_unit_flag(flag, with_numeric_idioms(input, valid), valid, status));
  };
  auto* option = command.add_option_function<std::string>(flag, set, help);
  if (initial != 0) option->default_str(units::canonical_text(initial, valid.kind));
  return describe_units(*option, valid);
}

CLI::Option* add_unit_flag(CLI::App& command, const std::string& flag, std::string& to, const units::rule& valid,
                           const std::string& help, invalid_status status) {
  const auto set = [&to, flag, valid, status](const std::string& input) {
    if (input != to) to = units::canonical_text(parse_unit_flag(flag, input, valid, status), valid.kind);
  };
  return describe_units(*command.add_option_function<std::string>(flag, set, help)->default_str(to), valid);
}

CLI::Option* add_unit_flag(CLI::App& command, const std::string& flag, double& seconds, const units::rule& valid,
                           const std::string& help) {
  const auto store = [&seconds](std::int64_t value) { seconds = static_cast<double>(value) / 1e9; };
  return add_unit_function(command, flag, std::llround(seconds * 1e9), store, valid, help);
}

} // namespace troupe::tools
