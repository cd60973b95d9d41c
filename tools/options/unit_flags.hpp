#pragma once
#include "policies/framework/units.hpp"
#include <chrono>
#include <concepts>
#include <functional>
#include <string>

namespace CLI {
class App;
class Option;
} // namespace CLI

/// Flags that take a duration or a size. The help shows the variable's initial value as the default, unless it is 0.
namespace troupe::tools {

/// The exit status for an invalid value. Scripts may depend on it, so each flag keeps that of its first release.
enum class invalid_status : std::uint8_t { failure = 1, unable = 2, validation = 105 };

/// Accepts hexadecimal numbers, as release 0.2 did. `010` stays ten, as in release 0.3.
CLI::Option* accept_integer_syntax(CLI::Option& option);
/// Reads a negative or oversized integer as `unlimited`. Release 0.2 accepted them for flags without a range.
CLI::Option* accept_unlimited(CLI::Option& option, const units::rule& valid, const std::string& unlimited);

/// Sets the type name and the range that the help shows.
CLI::Option* describe_units(CLI::Option& option, const units::rule& valid);

/// `initial` and the argument of `store` are in nanoseconds or bytes.
CLI::Option* add_unit_function(CLI::App& command, const std::string& flag, std::int64_t initial,
                               std::function<void(std::int64_t)> store, const units::rule& valid,
                               const std::string& help, invalid_status status = invalid_status::validation);

/// Stores the canonical text, for a value that is passed on. A flag without a default also accepts "".
CLI::Option* add_unit_flag(CLI::App& command, const std::string& flag, std::string& to, const units::rule& valid,
                           const std::string& help, invalid_status status = invalid_status::validation);
CLI::Option* add_unit_flag(CLI::App& command, const std::string& flag, double& seconds, const units::rule& valid,
                           const std::string& help);

/// Stores the number of steps of the rule, whose range must fit into the type.
template <std::integral Count>
CLI::Option* add_unit_flag(CLI::App& command, const std::string& flag, Count& to, const units::rule& valid,
                           const std::string& help) {
  const auto store = [&to, step = valid.step](std::int64_t value) { to = static_cast<Count>(value / step); };
  const auto initial = static_cast<std::int64_t>(to) * valid.step;
  return accept_integer_syntax(*add_unit_function(command, flag, initial, store, valid, help));
}

template <class Rep, class Period>
CLI::Option* add_unit_flag(CLI::App& command, const std::string& flag, std::chrono::duration<Rep, Period>& to,
                           const units::rule& valid, const std::string& help,
                           invalid_status status = invalid_status::validation) {
  const auto store = [&to](std::int64_t value) {
    to = std::chrono::ceil<std::chrono::duration<Rep, Period>>(std::chrono::nanoseconds(value));
  };
  return add_unit_function(command, flag, std::chrono::nanoseconds(to).count(), store, valid, help, status);
}

} // namespace troupe::tools
