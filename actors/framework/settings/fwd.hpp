#pragma once
#include <cstdint>
#include <optional>
#include <string>

// table.hpp changes often, so headers include this file instead.
namespace troupe::actors::settings {

class table;
struct setting;
struct file_format;
enum class help_group : std::uint8_t;

/// The comma-separated values of a flag that can be repeated. It is unset if the flag was not given.
using joined_list = std::optional<std::string>;

} // namespace troupe::actors::settings
