#pragma once
#include "policies/api/schema/decode.hpp"
#include "policies/api/schema/document_tree.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <vector>

namespace troupe::policies::schema {

/// Where something stands in a text: lines and characters from 1; 0 where that is not known.
struct text_place {
  std::uint32_t line = 0, column = 0;
  bool operator==(const text_place&) const = default;
};

/// Something wrong with a YAML text.
struct yaml_fault {
  std::string what; ///< in the words of go-yaml, without the place
  text_place at{};
  text_place begin{};        ///< of the list, map, key or quoted text that is wrong
  std::uint32_t go_line = 0; ///< the line that go-yaml names, which is often the one before; 0: none
  bool valid_yaml = false;   ///< The text is valid YAML, but JSON cannot represent it.
};

/// Characters that look like a space or like nothing, and are part of words in YAML.
struct invisible_character {
  std::string_view utf8, name;
};
inline constexpr invisible_character invisible_characters[] = {
    {"\u00a0", "a no-break space (U+00A0)"},     {"\u202f", "a narrow no-break space (U+202F)"},
    {"\u2007", "a figure space (U+2007)"},       {"\u3000", "an ideographic space (U+3000)"},
    {"\u200b", "a zero-width space (U+200B)"},   {"\u200e", "a left-to-right mark (U+200E)"},
    {"\u200f", "a right-to-left mark (U+200F)"}, {"\u2060", "a word joiner (U+2060)"},
    {"\ufeff", "a byte-order mark (U+FEFF)"},    {"\u00ad", "a soft hyphen (U+00AD)"}};

/// How a text is read, and what is noted of it beside its values.
struct yaml_reading {
  const decode_limits& limits;
  std::vector<yaml_fault> duplicates{}; ///< keys that a map has already; the last one counts
  /// Where the values stand, by their `order`; members have the place of their key. Null pointer: nobody asks.
  std::vector<text_place>* places = nullptr;
  /// Scalars keep the text that the file has: `off`, `010` and `1.10` are strings then.
  bool as_written = false;
  /// For files of one document: a second one is a fault instead of being left unread, and so is an unquoted word that
  /// begins or ends with an invisible character. Any version of YAML.
  bool single = false;
};

/// Reads the first YAML document into `into`, whose root stays empty on a fault. Aliases count with all that they stand
/// for against the limits. UTF-8, or UTF-16 with a byte-order mark.
[[nodiscard]] tl::expected<void, yaml_fault> read_yaml_text(std::string_view bytes, yaml_reading& how,
                                                            document_tree& into);

/// The same as sigs.k8s.io/yaml makes JSON of it: YAML 1.1 scalars (`yes`, `0777`, `~`), merge keys, keys of any scalar
/// type as text. Duplicate keys: the last one counts, and `duplicates` gets Go's text
/// `line 3: key "a" already set in map`. Every error has the parser's message as its cause.
[[nodiscard]] error_or<> read_yaml(std::string_view bytes, const decode_limits& limits, document_tree& into,
                                   std::vector<std::string>& duplicates);

} // namespace troupe::policies::schema
