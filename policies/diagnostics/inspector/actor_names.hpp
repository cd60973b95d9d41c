#pragma once
#include <string>
#include <string_view>

/// Kinds of actors that had another name in release 0.1. Scripts and scenarios that use it go on working.
namespace troupe::policies::inspection {

/// The name of today for a kind, a role ("mirror/pods") or the type of a message ("changed(mirror::update)"); any other
/// text stays as it is.
[[nodiscard]] std::string current_name(std::string_view given);
/// What a kind or role was called before; empty if it has no older name.
[[nodiscard]] std::string former_name(std::string_view current);

} // namespace troupe::policies::inspection
