#pragma once
#include <string_view>

/// Checks a worker's bytes before CAF decodes them. CAF recurses without a limit, allocates by counts that it has not
/// checked, and accepts any number for an enum. `sender` is the worker's encoded node ID.
namespace troupe::actors::link {

[[nodiscard]] bool is_valid_message(std::string_view encoded, std::string_view sender);
[[nodiscard]] bool is_valid_error(std::string_view encoded, std::string_view sender);

/// Accepts only CAF's default kind of ID. Other kinds have other lengths, so CAF and the link's filter would disagree
/// about where the next field starts.
[[nodiscard]] bool is_valid_node_id(std::string_view encoded);

} // namespace troupe::actors::link
