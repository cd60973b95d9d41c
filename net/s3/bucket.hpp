#pragma once
#include "net/curl/session.hpp"
#include "policies/cluster/interface/s3_settings.hpp"
#include <vector>

namespace troupe::net::s3 {

template <class T> using outcome = tl::expected<T, std::string>;

struct bucket_config {
  policies::cluster::s3_location location;
  std::string region;
  policies::cluster::s3_credentials credentials;
};

/// A blocking client for one folder of an S3-compatible bucket. Names are relative to the folder, and must not contain
/// characters that need escaping in a URL or in XML.
class bucket {
public:
  bucket(bucket_config config, tls::context trust, curl::session_limits limits);

  /// Returns the first 1,000 names with this prefix.
  [[nodiscard]] outcome<std::vector<std::string>> list(const std::string& prefix);
  /// The server rejects the object unless its content has this SHA-256, in hexadecimal.
  [[nodiscard]] outcome<void> put(const std::string& name, curl::body_stream content, const std::string& sha256);
  /// Starts a download. Call `read` until it returns 0.
  [[nodiscard]] outcome<void> get(const std::string& name);
  [[nodiscard]] outcome<std::size_t> read(std::span<char> into);
  [[nodiscard]] outcome<void> remove(const std::string& name);

private:
  /// `target` follows the bucket's name in the URL. A status other than 2xx is an error.
  outcome<void> send(const std::string& method, const std::string& target, const std::string& sha256,
                     std::optional<curl::body_stream> content = {});

  bucket_config config_;
  curl::session session_;
};

} // namespace troupe::net::s3
