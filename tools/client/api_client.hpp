#pragma once
#include "policies/api/json.hpp"
#include "policies/framework/peer_error.hpp"
#include "policies/text/error.hpp"
#include "tools/client/endpoint.hpp"
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tl/expected.hpp>

namespace troupe::tools {

namespace kubectl {
class connection;
}

struct api_error {
  int code = 0; ///< The HTTP status, or 0 if there was no response.
  std::string message;
  policies::peer_error reason = policies::peer_error::other;
};
template <class T> using api_result = tl::expected<T, api_error>;

/// Returns a consumer of a byte stream that calls `on_line` for each complete line.
[[nodiscard]] std::function<void(std::string_view)> split_lines(std::function<void(std::string_view)> on_line);

/// A `kubectl::connection` for the administrative commands: it returns errors as values and never retries a request.
/// It is thread-safe. Requests block, and stream callbacks run on the connection's thread.
class api_client {
public:
  /// Sends no request. `timeout` applies to each response.
  [[nodiscard]] static error_or<std::unique_ptr<api_client>>
  open(const endpoint& to, std::chrono::milliseconds timeout = std::chrono::minutes(2));
  /// Also checks the address and the credentials.
  [[nodiscard]] static error_or<std::unique_ptr<api_client>>
  connect(const endpoint& to, std::chrono::milliseconds timeout = std::chrono::minutes(2));
  ~api_client();

  [[nodiscard]] const endpoint& to() const noexcept;
  /// Set by `connect`, for example to "v1.32.0+troupe-0.1.0".
  [[nodiscard]] const std::string& server_version() const noexcept { return version_; }
  /// For callers that relay requests. It does not add credentials to their headers.
  [[nodiscard]] std::shared_ptr<net::http::client> transport() const;

  /// Returns the response with any status.
  [[nodiscard]] api_result<net::http::client_response> send(const std::string& method, const std::string& path,
                                                            std::string body,
                                                            const std::string& type = "application/json");
  /// These return a status other than 2xx as an error.
  [[nodiscard]] api_result<api::json::object> get(const std::string& path);
  [[nodiscard]] api_result<api::json::object> post(const std::string& path, std::string body,
                                                   const std::string& type = "application/json");
  [[nodiscard]] api_result<api::json::object> put(const std::string& path, std::string body);
  [[nodiscard]] api_result<api::json::object> remove(const std::string& path, std::string body = {});

  /// Streams a response body. `on_data` may block, which slows the server down. `on_end` gets the error, if any.
  net::http::canceller stream(const std::string& path, std::function<void(std::string_view)> on_data,
                              std::function<void(std::optional<api_error>)> on_end);

private:
  explicit api_client(std::unique_ptr<kubectl::connection> connection);
  std::unique_ptr<kubectl::connection> connection_;
  std::string version_;
};

} // namespace troupe::tools
