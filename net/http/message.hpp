#pragma once
#include "net/tls/identity.hpp"
#include "policies/text/strings.hpp"
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::net::http {

/// Header names and tokens are case-insensitive (RFC 9110 section 5.1).
using text::iequals;

/// Header fields in the order they came, names compared without case. One buffer holds all bytes, so that a request
/// costs two allocations whatever its number of fields. Views are valid until the next change.
class headers {
public:
  headers() = default;
  headers(std::initializer_list<std::pair<std::string_view, std::string_view>> fields);

  /// Appends a field; names may repeat. Total size is bounded by 4 GiB, which the parsers' limits keep far away.
  void add(std::string_view name, std::string_view value);
  /// Replaces all fields of that name by one.
  void set(std::string_view name, std::string_view value);
  void remove(std::string_view name);

  /// The first value of that name, or an empty view; `contains` tells absent from empty.
  [[nodiscard]] std::string_view find(std::string_view name) const noexcept;
  [[nodiscard]] bool contains(std::string_view name) const noexcept;
  [[nodiscard]] std::size_t count(std::string_view name) const noexcept;
  /// True if one of the comma-separated elements of any field of that name equals `token` (parameters are cut off).
  [[nodiscard]] bool has_token(std::string_view name, std::string_view token) const noexcept;

  [[nodiscard]] std::size_t size() const noexcept { return fields_.size(); }
  [[nodiscard]] bool empty() const noexcept { return fields_.empty(); }
  /// Field by position, name then value.
  [[nodiscard]] std::pair<std::string_view, std::string_view> operator[](std::size_t index) const noexcept;

  class iterator {
  public:
    iterator(const headers* owner, std::size_t index) : owner_(owner), index_(index) {}
    std::pair<std::string_view, std::string_view> operator*() const noexcept { return (*owner_)[index_]; }
    iterator& operator++() noexcept { ++index_; return *this; }
    bool operator==(const iterator&) const = default;

  private:
    const headers* owner_;
    std::size_t index_;
  };
  [[nodiscard]] iterator begin() const noexcept { return {this, 0}; }
  [[nodiscard]] iterator end() const noexcept { return {this, fields_.size()}; }

private:
  struct field { std::uint32_t name, name_size, value, value_size; };
  std::string bytes_;
  std::vector<field> fields_;
};

/// Who is at the other end of a connection; one immutable value shared by all its requests.
struct peer {
  std::string address;  ///< IP address in text form, without brackets
  std::uint16_t port = 0;
  bool tls = false;
  /// The client certificate as presented. Trust it only where `certificate.verified`; a certificate that is present but
  /// not verified is the caller's 401, as in Kubernetes.
  tls::identity certificate;
};

enum class version { http_1_0, http_1_1, http_2 };

/// One request, complete with its body. Forbidden bytes, ambiguous framing and sizes above the limits never get here.
struct request {
  std::string method;          ///< as sent, "GET"; a token of RFC 9110
  std::string path;            ///< absolute path, still percent-encoded, without query: "/api/v1/pods"
  std::string query;           ///< raw, without '?'; see `parse_query` in net/http/target.hpp
  http::version version = version::http_1_1;
  headers fields;              ///< HTTP/2's :authority appears as "host"
  std::string body;
  std::shared_ptr<const http::peer> peer;
};

/// The standard phrase of a status code, "Not Found"; empty if unknown.
[[nodiscard]] std::string_view reason_phrase(int status) noexcept;

} // namespace troupe::net::http
