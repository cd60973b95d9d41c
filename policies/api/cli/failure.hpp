#pragma once
#include "policies/api/cli/view.hpp"
#include <exception>
#include <string>

namespace troupe::policies::kubectl {

/// Why a command ends. It is thrown: nearly all that a command can do about one is to tell it.
class failure : public std::exception {
public:
  explicit failure(std::string text, int exit = 1) : message(std::move(text)), exit_status(exit) {}
  /// What the server has answered instead of a success: a Status, or any other body.
  [[nodiscard]] static failure of_answer(int code, std::string_view body);
  /// Told as it is, without "error: "; an empty text is only an exit status.
  [[nodiscard]] static failure verbatim(std::string text, int exit = 1);

  [[nodiscard]] const char* what() const noexcept override { return message.c_str(); }
  [[nodiscard]] bool not_found() const { return code == 404; }
  /// The same with "error when creating "web.yaml": " in front.
  [[nodiscard]] failure during(std::string_view action, std::string_view source) const;
  /// For standard error, with its line end. Among several, only the server's refusals get words in front.
  [[nodiscard]] std::string told(bool alone = true) const;

  std::string message;
  int exit_status = 1;
  int code = 0;       ///< of HTTP; 0: it is no answer of the server
  json::value status; ///< with `code`
  bool bare = false;
};

template <class... Args> [[noreturn]] void fail(fmt::format_string<Args...> format, Args&&... args) {
  throw failure(fmt::vformat(format, fmt::make_format_args(args...)));
}

} // namespace troupe::policies::kubectl
