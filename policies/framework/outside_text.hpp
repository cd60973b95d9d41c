#pragma once
#include <cstdint>
#include <string>
#include <string_view>

/// Text that Troupe did not write, such as the output of a hook, the response of a webhook or a line of a manifest.
namespace troupe::policies {

/// Whether text can contain the value of a Secret. Anything that a container or a webhook prints can.
enum class secrecy : std::uint8_t { none, possible };

/// The readers of the place where text is written.
class audience {
public:
  /// For a place that checks each reader, such as a health problem. tests/tidy/tidy.py lists the callers.
  [[nodiscard]] static audience administrators() { return {kind::administrators, {}}; }
  /// The node's log is copied to other systems and into bug reports, so it gets no secrets of tenants.
  [[nodiscard]] static audience node_log() { return {kind::node_log, {}}; }
  /// For the status and the Events of an object in this namespace.
  [[nodiscard]] static audience of_namespace(std::string_view ns) { return {kind::users, ns}; }
  /// For the status and the Events of a cluster-scoped object. Those Events are in the namespace "default".
  [[nodiscard]] static audience cluster() { return {kind::users, {}}; }

private:
  friend class outside_text;
  enum class kind : std::uint8_t { administrators, node_log, users };
  audience(kind readers, std::string_view ns) : kind_(readers), ns_(ns) {}

  kind kind_;
  std::string ns_;
};

/// Keeps its origin with the text. It has no conversion and no formatter, so each use must name its audience.
class outside_text {
public:
  static constexpr std::size_t bytes_max = std::size_t{16} << 10;
  /// Precedes outside text in a log line. The inspection API cuts the line there for other users than administrators.
  static constexpr std::string_view log_marker = "[restricted] ";
  static constexpr std::string_view withheld = "(withheld; see 'troupe inspect problems')";

  [[nodiscard]] static outside_text from_namespace(std::string_view ns, secrecy content, std::string_view text);
  /// For text that can come from any namespace.
  [[nodiscard]] static outside_text from_tenants(secrecy content, std::string_view text);
  /// For text from the host's files and programs. It is logged even if it is secret, because the log is such a file.
  [[nodiscard]] static outside_text from_host(std::string_view text);

  /// Returns the text, or `withheld` if one of the readers may be unable to read its source.
  [[nodiscard]] std::string shown_to(const audience& readers) const;

private:
  outside_text(std::string_view ns, secrecy content, std::string_view text);

  std::string ns_; ///< Empty unless the text belongs to one namespace
  secrecy secrecy_;
  std::string text_;
};

/// Removes the escape sequences that set colors and text styles.
[[nodiscard]] std::string without_color_codes(std::string_view input);

/// Returns at most `bytes_max` bytes of valid UTF-8 that are safe for a terminal. "..." ends a text that was cut.
[[nodiscard]] std::string printable_excerpt(std::string_view input, std::size_t bytes_max);

} // namespace troupe::policies
