#pragma once
#include "policies/api/documents/fault.hpp"
#include <string>
#include <string_view>
#include <tl/expected.hpp>

namespace troupe::policies::documents {

/// The text of a file as UTF-8 without a byte-order mark. Takes UTF-8, and UTF-16 and UTF-32 of either byte order, as
/// Windows saves them; without a mark, UTF-16 is known by the empty halves of its letters. Other encodings are not
/// guessed: the fault names the first byte that is no UTF-8.
[[nodiscard]] tl::expected<std::string, fault> to_utf8(std::string_view bytes);

/// The same for a text of one word or line, as a token, without white space around it.
[[nodiscard]] tl::expected<std::string, fault> to_word(std::string_view bytes);

/// The line and character that begin at this byte of a UTF-8 text.
[[nodiscard]] text_place place_in(std::string_view text, std::size_t byte) noexcept;

} // namespace troupe::policies::documents
