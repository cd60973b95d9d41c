#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

/// Ports with rules of their own, which look at more than host and path.
namespace troupe::policies::http_routes {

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

} // namespace troupe::policies::http_routes
