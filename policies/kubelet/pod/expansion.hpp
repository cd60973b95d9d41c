#pragma once
#include "policies/api/views/core_v1.hpp"
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::node {

/// Value of a variable; empty if it is not known.
using variable_lookup = std::function<std::optional<std::string_view>(std::string_view name)>;

/// An index of `variables`, which must outlive it unchanged.
[[nodiscard]] variable_lookup lookup_in(const std::vector<std::pair<std::string, std::string>>& variables);

/// How many bytes a container of the pod may have in its environment, and again in its command and args: 6 MiB, the
/// most that Linux ever passes to a process, or an equal share of 64 MiB if that is less.
[[nodiscard]] std::size_t expansion_limit(corev1::pod pod);

/// What each argument or variable counts besides its text, for its copies on the way to the OCI runtime
inline constexpr std::size_t expansion_overhead_bytes = 256;

/// Replaces each $(NAME) by its value. Unknown names stay as they are written, `$$` becomes `$`, and a `$(` without `)`
/// stays (core/v1 Container: command, args, env). Returns nothing as soon as the result exceeds `bytes_max`.
[[nodiscard]] std::optional<std::string> expand(std::string_view text, const variable_lookup& lookup,
                                                std::size_t bytes_max);

} // namespace troupe::policies::node
