#include "policies/api/documents/words.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <numeric>
#include <utility>

namespace troupe::policies::documents {

namespace {

constexpr std::size_t typing_errors_max = 2, listed_max = 32;

std::string plain(std::string_view word) {
  std::string out;
  for (char c : word)
    if (c != '-' && c != '_') out += text::to_lower(c);
  return out;
}

} // namespace

std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), 0U);
  for (std::size_t i = 1; i <= a.size(); ++i) {
    auto diagonal = std::exchange(row[0], i);
    for (std::size_t j = 1; j <= b.size(); ++j)
      diagonal =
          std::exchange(row[j], std::min({row[j] + 1, row[j - 1] + 1, diagonal + (a[i - 1] == b[j - 1] ? 0U : 1U)}));
  }
  return row.back();
}

bool same_word(std::string_view a, std::string_view b) noexcept { return plain(a) == plain(b); }

std::optional<bool> read_truth(std::string_view word) noexcept {
  constexpr std::array<std::string_view, 4> yes{"true", "yes", "on", "y"}, no{"false", "no", "off", "n"};
  const auto lower = plain(word);
  if (std::find(yes.begin(), yes.end(), lower) != yes.end()) return true;
  if (std::find(no.begin(), no.end(), lower) != no.end()) return false;
  return {};
}

std::string advice_for(std::string_view word, const std::vector<std::string>& known) {
  constexpr std::size_t longest = 64;
  std::vector<std::string> near;
  if (word.size() <= longest)
    for (auto& each : known)
      if (edit_distance(plain(word), plain(each)) <= std::min(typing_errors_max, each.size() / 3)) near.push_back(each);
  if (!near.empty()) return fmt::format("did you mean {}?", fmt::join(near, " or "));
  if (known.empty() || known.size() > listed_max) return {};
  return fmt::format("valid {} {}", known.size() == 1 ? "value:" : "values:", fmt::join(known, ", "));
}

} // namespace troupe::policies::documents
