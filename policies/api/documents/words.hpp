#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::documents {

/// Returns the Levenshtein distance.
[[nodiscard]] std::size_t edit_distance(std::string_view a, std::string_view b);

/// The same word but for case, `-` and `_`: `slowDisk`, `slow-disk` and `SLOW_DISK`.
[[nodiscard]] bool same_word(std::string_view a, std::string_view b) noexcept;

/// true, yes, on, y and their opposites in any case.
[[nodiscard]] std::optional<bool> read_truth(std::string_view word) noexcept;

/// `did you mean log-level?` for a word with up to two typing errors; else `there are a, b and c`, or nothing if those
/// are too many to read.
[[nodiscard]] std::string advice_for(std::string_view word, const std::vector<std::string>& known);

} // namespace troupe::policies::documents
