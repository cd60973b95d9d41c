#include "tools/options/unit_flags.hpp"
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
    assign(parse_unit_flag(flag, input, valid));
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
