#pragma once
#include <string>
#include <string_view>

namespace troupe::policies::routing {

/// The query parameter `pretty` decides. Without it, curl, wget and browsers receive indented JSON.
[[nodiscard]] bool wants_indented(std::string_view pretty, std::string_view user_agent);

/// Indents valid JSON by two spaces per level. Text that would grow too much, by deep nesting, is returned unchanged.
[[nodiscard]] std::string indent_json(std::string_view compact);

/// Appends an encoded object as an item of a built-in list type, which has no `kind` and `apiVersion`.
void append_list_item(std::string& out, std::string_view encoded);

} // namespace troupe::policies::routing
