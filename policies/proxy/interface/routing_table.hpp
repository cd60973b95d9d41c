#pragma once
#include "policies/api/services/backends.hpp"
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::http_routes {

// Ports with rules of their own, which look at more than host and path.

struct header_change {
  enum class verb : std::uint8_t { set, add, remove };
  verb what = verb::set;
  bool of_response = false;
  std::string name, value;
  bool operator==(const header_change&) const = default;
};

struct path_change {
  std::string replacement;                 ///< as clients would send it; that of a prefix does not end with '/'
  std::optional<std::size_t> prefix_bytes; ///< so many are replaced; nothing: the whole path is
  bool operator==(const path_change&) const = default;
};

/// What is empty or 0 stays as in the request, but a new scheme brings its usual port.
struct redirection {
  std::int64_t status = 302;
  std::string scheme, host;
  std::uint16_t port = 0;
  bool operator==(const redirection&) const = default;
};

/// What pages of other origins may do (CORS). The lists of names are values of headers; "*" allows what is asked for.
struct cross_origin {
  std::vector<std::string> origins; ///< as browsers send them, where one '*' stands for any text
  std::string methods, headers, exposed;
  bool credentials = false;
  std::int64_t max_age = 0;
  bool operator==(const cross_origin&) const = default;
};

/// What happens to the requests of a backend.
struct treatment {
  std::vector<header_change> headers;
  std::string host; ///< replaces that of the request
  std::optional<path_change> path;
  std::optional<cross_origin> cors;
  std::optional<redirection> redirect;    ///< the proxy answers itself
  std::optional<std::int64_t> timeout_ms; ///< for which an endpoint may be silent; 0: no limit
  int refusal = 0;                        ///< a status with which the proxy answers itself
  bool tcp = false;                       ///< there are connections, and no requests
  bool operator==(const treatment&) const = default;
};

struct request_match {
  /// They win in this order.
  enum class part : std::uint8_t { whole, first_segments, last_segment };
  part of_path = part::first_segments;
  std::string path, method;
  std::map<std::string, std::string> headers, query;
  bool operator==(const request_match&) const = default;
};

struct weighted_backend {
  std::string name;
  std::int64_t weight = 1; ///< above 0
  bool operator==(const weighted_backend&) const = default;
};

/// Hosts are "a.example", "*.example" for one or more labels in front, or empty for every host.
struct rule {
  std::string host;
  request_match when;
  std::vector<weighted_backend> to;
  bool operator==(const rule&) const = default;
};

struct listener {
  std::string host;
  std::vector<std::string> certificates; ///< by their names in the table
  std::vector<rule> rules;               ///< the first that matches wins
  bool operator==(const listener&) const = default;
};

enum class protocol : std::uint8_t { http, https, tls_terminated, tls_passthrough, tcp };

struct frontend {
  protocol speaks = protocol::http;
  std::uint16_t public_port = 0;   ///< which clients dial
  std::vector<listener> listeners; ///< a request belongs to the first for its host, and sees no other's rules
  bool on_node_address = false;    ///< it takes the traffic of the node's own port of that number
  bool operator==(const frontend&) const = default;
};

// What the annotations of an Ingress add to its routes. No text in here has control characters, except PEM.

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

/// A response or a new URI for the requests whose decoded path matches.
struct path_rule {
  std::string pattern;     ///< PCRE, which can match anywhere in the path
  std::int64_t status = 0; ///< 0 replaces the URI with `target`, which is then one literal part
  text_template target;    ///< Empty unless the rule redirects or replaces the URI
  bool operator==(const path_rule&) const = default;
};

struct route_options {
  std::string owner;       ///< "<namespace>/<name>" of the Ingress, which is disabled if the proxy rejects its options
  bool restricted = false; ///< the routes of its host are matched against the decoded path, so none can be bypassed
  bool https_only = false;
  std::int64_t redirect_status = 0;
  text_template redirect, host;
  std::optional<rewrite_rule> rewrite;
  std::vector<path_rule> path_rules; ///< They apply in this order, before authentication.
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

// Where a proxy sends HTTP requests. It knows neither the objects that it is made from nor the proxy.

/// Among paths of the same text they win in this order.
enum class path_match : std::uint8_t {
  exact,
  segments, ///< "/a" matches "/a" and "/a/b", and not "/ab"; "" matches all
  text,     ///< "/a" also matches "/ab"; "" matches what nothing else of its host does
  regex,    ///< PCRE, matched case-insensitively at the start of the decoded path
};

/// A request goes to the routes of its own host, then to those of the wildcard for its first label, then to those of
/// every host; among these to the longest path.
struct match {
  std::string host; ///< "a.example", "*.example", or empty for every host
  std::string path; ///< as clients send it: with percent signs for what a URL cannot hold
  path_match how = path_match::segments;
  auto operator<=>(const match&) const = default;
};

/// Longer paths are not routed.
inline constexpr std::size_t path_bytes_max = 1024;

/// The match in its one spelling.
[[nodiscard]] match match_of(std::string_view host, std::string_view path, path_match how);

/// Lower-case letters, digits, '-' and '.', behind "*." or not.
[[nodiscard]] bool is_host(std::string_view text) noexcept;

/// Of a header, parameter or method: letters, digits, '_', and behind the first character '-' and '.'.
[[nodiscard]] bool is_field_name(std::string_view text) noexcept;

struct backend {
  std::vector<services::endpoint> endpoints; ///< none: requests get the status 503
  bool http2 = false;                        ///< it speaks HTTP/2, and not HTTP/1.1
  treatment treats{};
  std::optional<route_options> options{};
  std::string external_name{}; ///< A DNS name or IPv4 address that replaces the endpoints
  std::uint16_t external_port = 0;
  bool operator==(const backend&) const = default;
};

/// As its owner has given it: nobody has checked it.
struct certificate {
  std::string chain_pem, key_pem;
  bool operator==(const certificate&) const = default;
};

/// Names of backends and certificates are any text.
struct routing_table {
  std::map<match, std::string> routes; ///< to the name of a backend; other requests get the status 404
  std::map<std::string, backend> backends;
  std::map<std::string, std::string> tls_hosts; ///< to the name of a certificate; the empty host is for all others
  std::map<std::string, certificate> certificates;
  bool has_routes = true;                      ///< false: the ports for `routes` and `tls_hosts` stay closed
  std::map<std::uint16_t, frontend> frontends; ///< by the port on which the proxy listens
  bool operator==(const routing_table&) const = default;
};

} // namespace troupe::policies::http_routes
