#pragma once
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

/// The address of and the credentials for an S3-compatible bucket.
namespace troupe::policies::cluster {

struct s3_location {
  std::string endpoint; ///< "https://host:port", without a path
  std::string bucket;
  std::string folder; ///< Empty, or ends with a slash
};

/// Parses a path-style URL: "https://host/bucket" or "https://host/bucket/folder".
[[nodiscard]] error_or<s3_location> parse_s3_url(std::string_view url);

struct s3_credentials {
  std::string access_key, secret_key, session_token;
};

/// Reads the profile "default" of an AWS credentials file, or lines such as AWS_ACCESS_KEY_ID=value. An error never
/// quotes the file.
[[nodiscard]] error_or<s3_credentials> parse_s3_credentials(std::string_view content);

} // namespace troupe::policies::cluster
