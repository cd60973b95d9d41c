#pragma once
#include "policies/text/error.hpp"
#include <cstddef>
#include <string>

namespace troupe::net::user_files {

constexpr std::size_t text_file_max = 3 << 20;

/// Reads a file or pipe of at most `most` bytes. The error begins with the path.
[[nodiscard]] error_or<std::string> read_bytes(const std::string& path, std::size_t most = text_file_max);

/// Returns the last `most` bytes of a file, or an empty string if the file cannot be read.
[[nodiscard]] std::string read_or_empty(const std::string& path, std::size_t most = std::string::npos);

/// `read_bytes` as UTF-8, whatever encoding of Unicode it was saved in, without a byte-order mark.
[[nodiscard]] error_or<std::string> read_text(const std::string& path);

/// The one word in a file, as a token or a password, without the space and line ends around it.
[[nodiscard]] error_or<std::string> read_word(const std::string& path);

/// Reads PEM. The text around the blocks may have any encoding.
[[nodiscard]] error_or<std::string> read_pem(const std::string& path);

} // namespace troupe::net::user_files
