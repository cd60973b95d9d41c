#pragma once
#include "net/curl/request.hpp"
#include "policies/cluster/interface/s3_settings.hpp"
#include <chrono>
#include <string>

/// AWS Signature Version 4 for S3. Troupe does not use libcurl's implementation, because its results differ between
/// versions.
namespace troupe::net::s3 {

struct unsigned_request {
  std::string method = "GET";
  http::url server{};             ///< Its target is ignored.
  std::string path = "/";         ///< Not escaped. S3 does not normalize it, so "a/../b" and "b" are different keys.
  http::query_parameters query{}; ///< Not escaped
  http::headers fields{};         ///< All of them are signed.
  std::string content_sha256{};   ///< In hexadecimal
};

/// Returns the request without its content. Its target and Host header have the form that was signed.
[[nodiscard]] curl::request sign(const unsigned_request& request, const policies::cluster::s3_credentials& credentials,
                                 std::string_view region, std::chrono::system_clock::time_point now);

} // namespace troupe::net::s3
