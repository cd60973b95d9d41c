#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::cel {

/// What is wrong with an expression. Thrown where compiling cannot go on; `compile` catches it.
struct diagnostic {
  std::size_t offset; ///< in bytes; `nowhere` for the expression as a whole
  std::string message;
};
inline constexpr std::size_t nowhere = std::string_view::npos;
inline constexpr std::size_t diagnostics_max = 100;

/// In the order of the source, each with its line and a caret below the place.
[[nodiscard]] std::string describe(std::string_view source, std::vector<diagnostic> found);

} // namespace troupe::policies::cel
