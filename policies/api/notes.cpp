#include "policies/api/notes.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <set>

namespace troupe::api {

namespace {

constexpr std::size_t total_max = 4096, item_max = 256;

void cut(std::string& text) {
  std::size_t seen = 0;
  for (std::size_t i = 0; i < text.size(); ++i)
    if (!text::is_continuation(text[i]) && ++seen > item_max) return text.resize(i);
}

} // namespace

std::vector<std::string> fit_warnings(std::vector<std::string> texts) {
  std::set<std::string> seen;
  std::erase_if(texts, [&](const std::string& text) { return text.empty() || !seen.insert(text).second; });
  std::size_t total = 0;
  for (auto& text : texts)
    total += text::count_characters(text);
  if (total <= total_max) return texts;
  std::size_t written = 0, kept = 0;
  for (; kept < texts.size() && written < total_max; ++kept) {
    cut(texts[kept]);
    written += text::count_characters(texts[kept]);
  }
  texts.resize(kept);
  return texts;
}

} // namespace troupe::api
