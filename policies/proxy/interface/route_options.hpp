#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What the annotations of an Ingress add to its routes. No text in here has control characters, except PEM.
namespace troupe::policies::http_routes {

struct template_part {
  std::string text;
  bool variable = false; ///< `text` is the name of an nginx variable, or the digit of a capture group
  bool operator==(const template_part&) const = default;
};
using text_template = std::vector<template_part>;

/// Splits text at `$name`, `${name}` and `$1`. Returns nothing if the proxy does not know one of the variables.
[[nodiscard]] std::optional<text_template> parse_template(std::string_view input);

struct rewrite_rule {
  std::string pattern; ///< PCRE, matched case-insensitively at the start of the path
  text_template target;
  bool redirects = false; ///< `target` is a URL
  bool operator==(const rewrite_rule&) const = default;
};

struct basic_auth {
  std::string realm;
  std::map<std::string, std::string> crypt_users;  ///< hashes that crypt(3) verifies, by user
  std::map<std::string, std::string> apache_users; ///< $apr1$, {SHA} and {PLAIN} entries, by user
  bool operator==(const basic_auth&) const = default;
};

struct external_auth {
  std::string backend; ///< its name in the table; empty: the routes of the request's own host
  std::string method = "GET";
  text_template host, path, sign_in, redirect_header;
  std::vector<std::string> response_headers; ///< copied to the request
  bool always_set_cookie = false;
  bool operator==(const external_auth&) const = default;
};

struct client_auth {
  enum class mode : std::uint8_t { required, optional, unverified };
  mode verify = mode::required;
  std::string host, ca_pem, crl_pem; ///< `host` is not a wildcard
  text_template error_page;
  bool pass_certificate = false;
  bool operator==(const client_auth&) const = default;
};

struct backend_tls {
  std::string ca_pem;     ///< empty: the server's certificate is not verified
  std::string client_pem; ///< a certificate with its key
  std::string name;
  bool send_name = false;
  bool operator==(const backend_tls&) const = default;
};

struct affinity_cookie {
  std::string name;
  std::vector<std::string> attributes; ///< such as "Path=/", without ';'
  bool operator==(const affinity_cookie&) const = default;
};

/// Limits for each client address, shared by all routes of an Ingress. 0 means no limit.
struct rate_limits {
  std::int64_t connections = 0, per_second = 0, per_minute = 0, burst_multiplier = 5;
  std::vector<std::string> exempt; ///< CIDRs
  bool operator==(const rate_limits&) const = default;
};

/// Selects the requests that a canary takes from the backend `replaces`.
struct canary_rule {
  std::string replaces, header, header_value, header_pattern, cookie;
  std::int64_t weight = 0, total = 100;
  bool sticky = true;
  bool operator==(const canary_rule&) const = default;
};

struct route_options {
  std::string owner;       ///< "<namespace>/<name>" of the Ingress, which is disabled if the proxy rejects its options
  bool restricted = false; ///< the routes of its host are matched against the decoded path, so none can be bypassed
  bool https_only = false;
  std::int64_t redirect_status = 0;
  text_template redirect, host;
  std::optional<rewrite_rule> rewrite;
  std::int64_t body_bytes_max = 0, header_bytes = 0, connect_timeout_s = 0;
  std::optional<std::vector<std::string>> allowed; ///< CIDRs
  std::vector<std::string> denied;
  bool allowed_skip_auth = false; ///< other addresses may still authenticate
  std::optional<basic_auth> basic;
  std::optional<external_auth> external;
  std::optional<client_auth> client;
  std::optional<backend_tls> tls;
  std::optional<affinity_cookie> affinity;
  std::optional<canary_rule> canary;
  rate_limits limits;
  std::string remote_host; ///< an authentication server outside the cluster, which takes the place of endpoints
  std::uint16_t remote_port = 0;
  bool operator==(const route_options&) const = default;
};

/// Returns the start of a regular expression that has no special characters.
[[nodiscard]] std::string_view literal_prefix(std::string_view pattern) noexcept;

} // namespace troupe::policies::http_routes
