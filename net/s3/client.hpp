#pragma once
#include "net/s3/transport.hpp"
#include "policies/cluster/interface/s3_responses.hpp"
#include "policies/cluster/interface/s3_settings.hpp"
#include "policies/text/error.hpp"

namespace troupe::net::s3 {

using policies::cluster::s3_failure;

struct bucket_config {
  policies::cluster::s3_location location;
  std::string region;
  policies::cluster::s3_credentials credentials;
};

struct retry_options {
  /// How long a request is repeated without progress. Without a period, it gets three attempts.
  std::chrono::milliseconds period{};
  /// Gets the error before each delay. It may be null.
  std::function<void(const std::string& error)> on_retry{};
};

/// Opens the content of an upload at its start.
using body_opener = std::function<error_or<curl::body_stream>()>;

struct operation {
  std::string method = "GET";
  std::string path{}; ///< Follows the bucket's name in the URL
  http::query_parameters query{};
  std::string sha256{}, md5{}; ///< Of an upload
  std::string range{};
  body_opener open{};
};

struct attempt_error {
  s3_failure kind{};
  std::string message{};
  int status = 0; ///< 0 if there was no error response
  std::chrono::seconds retry_after{};
  bool has_progressed = false; ///< The next attempt continues this one, so the backoff starts again.
};
/// The result of one attempt, which `client::retry` may repeat.
template <class T> using attempt = tl::expected<T, attempt_error>;

/// Signs, sends and repeats the requests to one bucket.
class client {
public:
  client(bucket_config config, std::unique_ptr<transport> network, retry_options retries);

  /// Repeats `step` with backoff until it succeeds, or until `s3_retry_delay` gives up.
  [[nodiscard]] error_or<> retry(const std::function<attempt<void>()>& step);
  [[nodiscard]] std::optional<s3_failure> last_failure() const { return last_failure_; }

  /// A status other than 2xx is an error.
  [[nodiscard]] attempt<curl::response_head> send(const operation& call);
  /// Returns the first bytes of a successful response's body, unless they show that it is an error after all.
  [[nodiscard]] attempt<std::string> read_start(int status);
  [[nodiscard]] attempt<std::size_t> read(std::span<char> into);
  /// Sends a request whose response is a small document, and returns that.
  [[nodiscard]] attempt<std::string> exchange(const operation& call);
  /// Returns an error that names the last request.
  [[nodiscard]] tl::unexpected<attempt_error> fail(s3_failure kind, std::string_view reason) const;

private:
  [[nodiscard]] tl::unexpected<attempt_error> fail(const curl::error& error) const;
  [[nodiscard]] attempt_error error_of_response(int status, std::string_view body) const;
  /// Appends to `body` until the response ends or it has at least `bytes`.
  attempt<void> read_up_to(std::string& body, std::size_t bytes);

  bucket_config config_;
  std::unique_ptr<transport> network_;
  retry_options retries_;
  std::string method_, path_; ///< Of the last request
  bool has_succeeded_ = false, is_retrying_ = false;
  std::optional<s3_failure> last_failure_;
};

} // namespace troupe::net::s3
