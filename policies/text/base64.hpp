#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace troupe::text {

/// Uses the standard alphabet with padding (RFC 4648 section 4), as byte strings in API objects do.
[[nodiscard]] std::string encode_base64(std::string_view bytes);
/// Requires padding and skips line breaks, as Go does. On failure, `error_at` receives the offset that Go reports.
[[nodiscard]] std::optional<std::string> decode_base64(std::string_view input, std::size_t* error_at = nullptr);
/// Whether `encode_base64` can return `input`.
[[nodiscard]] bool is_canonical_base64(std::string_view input) noexcept;
/// Returns the size that valid input has after decoding.
[[nodiscard]] std::size_t decoded_size(std::string_view input) noexcept;

/// Uses the URL-safe alphabet without padding (RFC 4648 section 5), as JWTs do.
[[nodiscard]] std::string encode_base64url(std::string_view bytes);
/// Rejects padding and line breaks.
[[nodiscard]] std::optional<std::string> decode_base64url(std::string_view input);

/// The strict decoders accept only the encoder's own output, so that a signature has exactly one valid encoding.
[[nodiscard]] std::optional<std::string> decode_base64_strict(std::string_view input);
[[nodiscard]] std::optional<std::string> decode_base64url_strict(std::string_view input);

} // namespace troupe::text
