#pragma once
#include "policies/text/error.hpp"
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>

namespace troupe {

/// Ends a command or a step of the node's lifecycle with a message for the user. Do not throw it in an I/O callback.
class command_error : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
  template <std::same_as<error> Error>
  explicit command_error(const Error& cause) : std::runtime_error(cause.message()), code_(cause.code()) {}

  [[nodiscard]] error_code code() const noexcept { return code_; }

private:
  error_code code_ = error_code::unknown;
};

/// Returns the value, or throws the error as a `command_error`. Another error type needs `message` or `text()`.
template <class T, class Error> T unwrap(tl::expected<T, Error> result) {
  if (!result) {
    if constexpr (std::is_same_v<Error, error>)
      throw command_error(result.error());
    else if constexpr (requires { result.error().message; })
      throw command_error(result.error().message);
    else
      throw command_error(result.error().text());
  }
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

} // namespace troupe
