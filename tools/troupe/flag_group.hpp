#pragma once
#include <CLI/CLI.hpp>
#include <cctype>
#include <functional>
#include <optional>
#include <string>

namespace troupe::tools {

/// Adds an option whose current value the help shows as the default.
template <class T>
CLI::Option* add_with_default(CLI::App& command, const std::string& flag, T& to, const std::string& help,
                              const std::optional<CLI::Validator>& check = std::nullopt) {
  auto* option = command.add_option(flag, to, help)->capture_default_str();
  return check ? option->check(*check) : option;
}

/// Declares flags under one heading of the help. Each flag gets its variable: --api-port has TROUPE_API_PORT.
class flag_group {
public:
  flag_group(CLI::App& command, std::string heading) : command_(command), heading_(std::move(heading)) {}

  /// `value` names the argument in the help, such as "FILE".
  template <class T>
  CLI::Option* add(const std::string& flag, const std::string& value, T& to, const std::string& help) const {
    return finish(command_.add_option(flag, to, help))->type_name(value);
  }
  template <class T = std::string>
  CLI::Option* add_function(const std::string& flag, const std::string& value,
                            const std::function<void(const T&)>& store, const std::string& help) const {
    return finish(command_.add_option_function<T>(flag, store, help))->type_name(value);
  }
  CLI::Option* add_switch(const std::string& flag, bool& to, const std::string& help) const {
    return finish(command_.add_flag(flag, to, help));
  }

private:
  CLI::Option* finish(CLI::Option* option) const {
    auto variable = "TROUPE_" + option->get_lnames().front();
    for (auto& letter : variable)
      letter = letter == '-' ? '_' : static_cast<char>(std::toupper(letter));
    return option->envname(variable)->group(heading_);
  }

  CLI::App& command_;
  std::string heading_;
};

} // namespace troupe::tools
