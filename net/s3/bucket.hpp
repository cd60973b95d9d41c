#pragma once
#include "net/curl/request.hpp"
#include "net/curl/session.hpp"
#include "policies/cluster/interface/s3_settings.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <map>
#include <string>
#include <vector>

namespace troupe::net::s3 {

/// A longer listing is an error. It would take about 100 MB.
inline constexpr std::size_t listed_objects_max = 400'000;

struct bucket_config {
  policies::cluster::s3_location location;
  std::string region;
  policies::cluster::s3_credentials credentials;
};

/// A blocking client for one folder of an S3-compatible bucket. Names are relative to the folder. As in the standard
/// mode of the AWS SDKs, a request gets three attempts if the server is busy or the connection fails.
class bucket {
public:
  /// Opens the content of an upload at its start.
  using body_opener = std::function<error_or<curl::body_stream>()>;
  /// Reads a response from its start.
  using body_reader = std::function<error_or<>()>;

  bucket(bucket_config config, tls::context trust, curl::session_limits limits);

  /// Returns the names with this prefix, and their sizes. Unless it is `recursive`, a server leaves out the names that
  /// have a slash after the prefix.
  [[nodiscard]] error_or<std::map<std::string, std::uint64_t>> list_objects(const std::string& prefix,
                                                                            bool recursive = true);
  /// Returns part of an object, or nothing if it does not exist. A length of 0 means the rest.
  [[nodiscard]] error_or<std::optional<std::string>> get_range(const std::string& name, std::uint64_t offset,
                                                               std::uint64_t length, std::size_t bytes_max);
  /// The server rejects the object unless its content has this SHA-256, in hexadecimal.
  [[nodiscard]] error_or<> put(const std::string& name, const body_opener& open, const std::string& sha256);
  /// `consume` calls `read` until it returns 0. It runs again if the download is retried.
  [[nodiscard]] error_or<> get(const std::string& name, const body_reader& consume);
  [[nodiscard]] error_or<std::size_t> read(std::span<char> into);
  [[nodiscard]] error_or<> remove(const std::string& name);
  /// Whether the last request failed because of a quota or a full disk.
  [[nodiscard]] bool was_full() const { return full_; }
  /// Whether the last request was denied, as a read of an archived object also is.
  [[nodiscard]] bool was_denied() const { return status_ == 403; }

private:
  struct operation;
  /// A status other than 2xx is an error.
  error_or<> send(const operation& call);
  error_or<> send_once(const operation& call);
  error_or<std::string> download(operation call, std::size_t bytes_max, std::chrono::seconds timeout);
  /// Sets `retryable_`, and returns the message.
  std::string note_failure(const curl::error& error);

  bucket_config config_;
  curl::session_limits limits_;
  curl::session session_;
  bool retryable_ = false; ///< The last attempt failed for a reason that may be temporary.
  bool full_ = false;
  int status_ = 0; ///< Of the last request, or 0 if it had no response
};

// AWS Signature Version 4 for S3. Troupe does not use libcurl's implementation, because its results differ between
// versions.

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
