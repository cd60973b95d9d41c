#pragma once
#include <cstdint>
#include <fmt/format.h>
#include <iosfwd>
#include <memory>
#include <string>
#include <tl/expected.hpp>

namespace troupe {

/// What a caller may branch on. The numbers are neither saved nor sent.
enum class error_code : std::uint8_t {
  unknown,
  invalid_argument,
  not_found,
  already_exists,
  in_use, ///< Another process has the address, the lock or the mount.
  unauthenticated,
  permission_denied,
  no_space,
  limit_exceeded,
  unsupported,
  unavailable, ///< A retry may succeed.
  timed_out,
  canceled,
  corrupt,
  io,        ///< A file cannot be read or written.
  untrusted, ///< A signature or certificate chain does not lead to a trusted key.
  expired,   ///< A certificate or token is no longer valid, or not yet.
  cloned,    ///< Another process runs as this node, so the data directory is a copy.
};

/// An immutable error with a code, a message for the user, and optionally the error that caused it. A copy is cheap.
class error {
public:
  error(std::string message);
  error(const char* message);
  error(error_code code, std::string message);
  /// Has the message "context: cause", and the code of the cause.
  error(std::string_view context, const error& cause);
  /// Has the message "context: description of errno", and the code that matches `number`.
  [[nodiscard]] static error from_errno(std::string_view context, int number);

  // These are not inline, because thousands of functions use them on cold paths. A move leaves the source valid.
  error(const error& other) noexcept;
  error(error&& other) noexcept;
  error& operator=(const error& other) noexcept;
  error& operator=(error&& other) noexcept;
  ~error();

  [[nodiscard]] error_code code() const noexcept;
  /// Includes the messages of all causes. Never branch on this text.
  [[nodiscard]] const std::string& message() const noexcept;
  /// Returns null if there is none.
  [[nodiscard]] const error* cause() const noexcept;
  [[nodiscard]] bool operator==(const error& other) const noexcept;
  friend std::ostream& operator<<(std::ostream& out, const error& value);

private:
  struct details;
  std::shared_ptr<const details> details_;
};

template <class T = void> using error_or = tl::expected<T, error>;

/// These convert to any `error_or`. Their arguments are those of the constructors of `error`.
[[nodiscard]] tl::unexpected<error> failure(const error& reason);
[[nodiscard]] tl::unexpected<error> failure(error_code code, std::string message);
[[nodiscard]] tl::unexpected<error> failure(std::string_view context, const error& cause);

} // namespace troupe

template <> struct fmt::formatter<troupe::error> : fmt::formatter<std::string_view> {
  fmt::format_context::iterator format(const troupe::error& value, fmt::format_context& context) const;
};
