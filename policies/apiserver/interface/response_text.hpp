#pragma once
#include <string>
#include <string_view>

namespace troupe::policies::routing {

/// The query parameter `pretty` decides. Without it, curl, wget and browsers receive indented JSON.
[[nodiscard]] bool wants_indented(std::string_view pretty, std::string_view user_agent);

/// Indents valid JSON by two spaces per level. Text that would grow too much, by deep nesting, is returned unchanged.
/// A part of a longer text must begin and end between values, and `depth` is its level at the beginning.
[[nodiscard]] std::string indent_json(std::string_view compact, std::size_t depth = 0);

} // namespace troupe::policies::routing
