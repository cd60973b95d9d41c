#include "tools/options/unit_flags.hpp"
#include "policies/text/strings.hpp"
#include <CLI/CLI.hpp>
#include <cmath>
#include <fmt/format.h>

namespace troupe::tools {

namespace {

std::int64_t parse_unit_flag(const std::string& flag, const std::string& input, const units::rule& valid) {
  const auto value = units::parse(input, valid);
  if (!value) throw CLI::ValidationError(flag, value.error().message());
  return *value;
}

/// These flags were plain numbers in release 0.2, so scripts pass "" for 0, and a huge number for "forever".
std::string with_numeric_idioms(const std::string& input, const units::rule& valid) {
  if (valid.number_unit == 0) return input;
  if (input.empty()) return "0";
  const auto number = text::parse_integer<std::int64_t>(input);
  const bool is_forever = valid.most == units::duration_max && number && *number > valid.most / valid.number_unit;
  return is_forever ? units::canonical_text(valid.most, valid.kind) : input;
}

} // namespace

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
                               const std::string& help) {
  const auto set = [flag, valid, assign = std::move(store)](const std::string& input) {
    assign(parse_unit_flag(flag, with_numeric_idioms(input, valid), valid));
  };
  auto* option = command.add_option_function<std::string>(flag, set, help);
  if (initial != 0) option->default_str(units::canonical_text(initial, valid.kind));
  return describe_units(*option, valid);
}

CLI::Option* add_unit_flag(CLI::App& command, const std::string& flag, std::string& to, const units::rule& valid,
                           const std::string& help) {
  const auto set = [&to, flag, valid](const std::string& input) {
    if (input != to) to = units::canonical_text(parse_unit_flag(flag, input, valid), valid.kind);
  };
  return describe_units(*command.add_option_function<std::string>(flag, set, help)->default_str(to), valid);
}

CLI::Option* add_unit_flag(CLI::App& command, const std::string& flag, double& seconds, const units::rule& valid,
                           const std::string& help) {
  const auto store = [&seconds](std::int64_t value) { seconds = static_cast<double>(value) / 1e9; };
  return add_unit_function(command, flag, std::llround(seconds * 1e9), store, valid, help);
}

} // namespace troupe::tools
