#pragma once
#include <atomic>
#include <memory>
#include <string>

/// Limits the encodings that the objects of this process cache. Thread safe.
namespace troupe::api {

using encoding_slot = std::atomic<std::shared_ptr<const std::string>>;

/// Stores `text` in `slot`, which shares ownership with its object, and clears the oldest slots beyond the limits.
void admit_encoding(const std::shared_ptr<encoding_slot>& slot, std::shared_ptr<const std::string> text);
/// An object calls this for its slots when it is destroyed.
void clear_encoding(encoding_slot& slot) noexcept;

inline constexpr std::size_t encoding_bytes_max = std::size_t{64} << 20;
/// Takes effect with the next encoding.
void limit_cached_encodings(std::size_t bytes) noexcept;
[[nodiscard]] std::size_t cached_encoding_bytes() noexcept;

} // namespace troupe::api
