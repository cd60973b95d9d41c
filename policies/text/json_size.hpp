#pragma once
#include <boost/json/object.hpp>
#include <cstddef>
#include <string_view>

/// A limit on a document's bytes does not bound its memory, because a value of three bytes takes hundreds once it has
/// been parsed, defaulted and copied.
namespace troupe::text {

/// The limit for documents that a registry or an image supplies
inline constexpr std::size_t registry_json_values_max = 50'000;

/// Returns at least the number of values in a JSON text, without parsing it.
[[nodiscard]] std::size_t count_json_values(std::string_view json) noexcept;

/// Counts the values of a document. An object in a list counts eight more, for its defaults and its managed fields.
[[nodiscard]] std::size_t json_weight(const boost::json::object& document) noexcept;

} // namespace troupe::text
