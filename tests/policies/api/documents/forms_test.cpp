#include "policies/api/documents/document.hpp"
#include "policies/api/documents/encoding.hpp"
#include "policies/api/documents/yaml_writer.hpp"
#include <cstdlib>
#include <gtest/gtest.h>
#include <random>

namespace troupe::policies::documents {
namespace {

namespace json = api::json;
using chance = std::mt19937_64;

std::size_t below(chance& c, std::size_t n) { return c() % n; }

std::string random_text(chance& c) {
  constexpr std::string_view parts[] = {"a",  "Web", "0",    "1",          " ",    ":",      "-",          "#",
                                        "'",  "\"",  "\\",   "\n",         "\t",   "{",      "]",          ",",
                                        "&",  "yes", "null", "2024-01-01", "~",    "e3",     "%",          "`",
                                        "\r", "|",   ".",    "<<",         "\x01", "\u00e9", "\U0001f600", "\u2028"};
  std::string out;
  for (auto n = below(c, 5); n > 0; --n)
    out += parts[below(c, std::size(parts))];
  return out;
}

json::value random_value(chance& c, int depth) {
  const auto kind = below(c, depth > 4 ? 5 : 8);
  if (kind == 0) return static_cast<std::int64_t>(c()) >> below(c, 64);
  if (kind == 1) return static_cast<double>(below(c, 1'000'000)) + 0.125;
  if (kind == 2) return below(c, 2) == 0 ? json::value(nullptr) : json::value(below(c, 2) == 0);
  if (kind < 5) return json::value(random_text(c));
  json::array items;
  json::object members;
  for (auto n = below(c, 5); n > 0; --n)
    if (kind == 5)
      items.push_back(random_value(c, depth + 1));
    else
      members.insert_or_assign(random_text(c) + std::to_string(n), random_value(c, depth + 1));
  return kind == 5 ? json::value(items) : json::value(members);
}

std::string replaced(std::string text, std::string_view from, std::string_view to) {
  for (std::size_t at = 0; (at = text.find(from, at)) != text.npos; at += to.size())
    text.replace(at, from.size(), to);
  return text;
}

std::string as_utf16(std::string_view text, bool little, bool mark) {
  std::string out;
  auto put = [&](std::uint32_t unit) {
    const char high = static_cast<char>(unit >> 8), low = static_cast<char>(unit);
    (out += little ? low : high) += little ? high : low;
  };
  if (mark) put(0xfeff);
  for (std::size_t i = 0; i < text.size();) {
    const auto first = static_cast<unsigned char>(text[i++]);
    std::uint32_t c = first < 0x80 ? first : first < 0xe0 ? first & 0x1f : first < 0xf0 ? first & 0xf : first & 7;
    for (; i < text.size() && (static_cast<unsigned char>(text[i]) & 0xc0) == 0x80; ++i)
      c = c << 6 | (static_cast<unsigned char>(text[i]) & 0x3f);
    if (c >= 0x10000) put(0xd800 + ((c - 0x10000) >> 10));
    put(c >= 0x10000 ? 0xdc00 + (c & 0x3ff) : c);
  }
  return out;
}

/// The same document as another program may save it.
std::string other_form(std::string text, bool yaml, chance& c) {
  if (below(c, 2) == 0) text = replaced(text, "\n", " \t\n");
  if (yaml && below(c, 3) == 0) text = "# a comment\n\n" + text + "# the end\n";
  if (yaml && below(c, 3) == 0) text = "---\n" + text + "...\n";
  if (below(c, 3) == 0) text.pop_back();
  if (below(c, 2) == 0) text = replaced(text, "\n", "\r\n");
  const auto encoding = below(c, 6);
  if (encoding == 0) return text;
  if (encoding == 1) return "\xef\xbb\xbf" + text;
  return as_utf16(text, encoding % 2 == 0, encoding < 4);
}

/// TROUPE_SEED=n replays one seed; TROUPE_SEEDS=n sets how many are tried.
template <class Try> void for_seeds(std::uint64_t usual, Try one) {
  const char *seed = std::getenv("TROUPE_SEED"), *seeds = std::getenv("TROUPE_SEEDS");
  const auto first = seed ? std::strtoull(seed, nullptr, 10) : 1;
  const auto last = seed ? first : seeds ? std::strtoull(seeds, nullptr, 10) : usual;
  for (auto n = first; n <= last && !testing::Test::HasFailure(); ++n) {
    SCOPED_TRACE("TROUPE_SEED=" + std::to_string(n));
    chance c(n);
    one(c);
  }
}

TEST(forms, what_is_written_is_read_again_in_any_form) {
  for_seeds(5'000, [](chance& c) {
    const json::object wanted{{"description", "what somebody wrote"}, {"value", random_value(c, 0)}};
    const bool yaml = below(c, 4) != 0;
    const auto text = yaml ? write_yaml(wanted) : json::serialize(wanted) + "\n";
    const auto got = document::read(other_form(text, yaml, c));
    ASSERT_TRUE(got) << text << got.error().text();
    EXPECT_EQ(got->value(), wanted) << text;
  });
}

TEST(forms, a_damaged_text_is_read_or_refused_at_a_place_that_it_has) {
  for_seeds(5'000, [](chance& c) {
    const json::object whole{{"value", random_value(c, 0)}};
    auto text = below(c, 2) == 0 ? json::serialize(whole) : write_yaml(whole);
    for (auto n = below(c, 4) + 1; n > 0; --n) {
      const auto at = below(c, text.size());
      if (below(c, 3) == 0)
        text.erase(at, below(c, 8) + 1);
      else if (below(c, 2) == 0)
        text[at] = static_cast<char>(c());
      else
        text.insert(at, text.substr(below(c, text.size()), below(c, 20)));
      if (text.empty()) text = "a";
    }
    const auto got = document::read(text);
    if (got) return;
    EXPECT_FALSE(got.error().what.empty());
    if (const auto utf8 = to_utf8(text)) {
      // YAML ends lines at more characters than editors do.
      const auto lines = place_in(replaced(*utf8, "\u2028", "\n"), utf8->size()).line;
      EXPECT_LE(got.error().at.line, lines + 1) << text << "\n" << got.error().text();
    }
  });
}

} // namespace
} // namespace troupe::policies::documents
