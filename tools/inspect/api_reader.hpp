#pragma once
#include "policies/diagnostics/why/gather.hpp"
#include "policies/diagnostics/why/notebook.hpp"
#include "tools/inspect/reach.hpp"

namespace troupe::tools::inspect {

/// Reads from the API server what the pure functions of `why` and `follow` ask for.
class api_reader {
public:
  /// Throws a `command_error`.
  explicit api_reader(const inspect_settings& settings);

  /// Calls `function` with the notebook until nothing is missing, and returns its last result.
  template <class Function> auto complete(Function function) {
    for (;;)
      if (auto result = function(notes_); !fill_gaps()) return result;
  }

  /// Like `complete`, but throws the error as a `command_error`.
  template <class Function> auto require(Function function) {
    auto result = complete(function);
    if (!result) fail(result.error());
    return std::move(*result);
  }

  [[nodiscard]] policies::inspection::target find_target(std::string_view text);
  [[noreturn]] void fail(const policies::inspection::read_error& error) const;

  /// The namespace of the flag, or else that of the context.
  [[nodiscard]] const std::string& ns() const;
  [[nodiscard]] api_client& client() const { return *client_; }

private:
  /// Returns false if there were none.
  bool fill_gaps();

  const inspect_settings& settings_;
  std::unique_ptr<api_client> client_;
  policies::inspection::notebook notes_;
};

} // namespace troupe::tools::inspect
