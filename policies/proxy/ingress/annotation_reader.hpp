#pragma once
#include "policies/proxy/ingress/nginx_settings.hpp"

namespace troupe::policies::ingress {

/// Reads the ingress-nginx annotations of a `served_copy`, and records invalid ones in `out`. Names have no prefix.
class annotation_reader {
public:
  annotation_reader(const api::object& served, const decoder& decode) : served_(served), decode_(decode) {}

  /// An invalid annotation is ignored. If it restricts access, the Ingress is disabled instead.
  void reject(std::string_view name, std::string_view reason);
  void warn(std::string_view name, std::string_view message);

  [[nodiscard]] bool has(std::string_view name) const;
  /// Returns `fallback` for a value that is missing, empty or too long, or that has control characters.
  [[nodiscard]] std::string string(std::string_view name, std::string_view fallback = {});
  [[nodiscard]] bool flag(std::string_view name, bool fallback = false);
  [[nodiscard]] std::int64_t number(std::string_view name, std::int64_t fallback = 0, std::string_view unit = {});
  [[nodiscard]] std::int64_t bytes(std::string_view name);
  [[nodiscard]] std::string field_name(std::string_view name, std::string_view fallback = {});
  /// Items are separated by commas, and may be on several lines.
  [[nodiscard]] std::vector<std::string> list(std::string_view name) const;
  [[nodiscard]] std::vector<std::string> cidrs(std::string_view name);
  [[nodiscard]] http_routes::text_template expand(std::string_view name, std::string_view value);
  [[nodiscard]] http_routes::text_template expand(std::string_view name) { return expand(name, string(name)); }
  /// Returns the decoded data of the Secret that the annotation names.
  [[nodiscard]] std::map<std::string, std::string> secret(std::string_view name);

  nginx_settings out;

private:
  [[nodiscard]] std::string_view raw(std::string_view name) const;
  const api::object& served_;
  const decoder& decode_;
};

} // namespace troupe::policies::ingress
