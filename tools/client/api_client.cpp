#include "tools/client/api_client.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/text/encoding.hpp"
#include "tools/client/connection.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::tools {

namespace {

error connect_error(const api_error& cause, const endpoint& to) {
  if (cause.code == 0)
    return {error_code::unavailable, fmt::format("the server {} cannot be reached: {}", to.url(), cause.message)};
  if (cause.code == 401)
    return fmt::format("the server {} does not accept these credentials ({})", to.url(), cause.message);
  if (cause.code == 403) return fmt::format("permission denied for {}: {}", to.url(), cause.message);
  return fmt::format("{} returned status {}: {}", to.url(), cause.code, cause.message);
}

/// Takes the message of a Status, or the beginning of any other body.
api_error error_of(int status, const std::string& body) {
  constexpr std::size_t shown_max = 200;
  const auto document = api::parse_or_null(body);
  if (!document.is_object()) return {status, std::string(text::first_bytes(body, shown_max))};
  return {status, std::string(api::string_at(document, {"message"}, body)), policies::peer_error_in(document)};
}

api_result<api::json::object> response_object(const net::http::client_response& response) {
  if (response.status < 200 || response.status >= 300) return tl::unexpected(error_of(response.status, response.body));
  auto document = api::parse_stored(response.body);
  if (!document.is_object()) return tl::unexpected(api_error{response.status, "the response is not a JSON object"});
  return std::move(document.get_object());
}

/// It has no User-Agent, so that the server does not record kubectl as the field manager.
kubectl::api_request admin_request(const std::string& method, const std::string& path, std::string body = {},
                                   const std::string& type = {}) {
  return {method, path, std::move(body), type, "application/json", ""};
}

} // namespace

std::function<void(std::string_view)> split_lines(std::function<void(std::string_view)> on_line) {
  return [on_line = std::move(on_line), partial = std::string()](std::string_view bytes) mutable {
    for (auto end = bytes.find('\n'); end != std::string_view::npos; end = bytes.find('\n')) {
      on_line(partial.append(bytes.substr(0, end)));
      partial.clear();
      bytes.remove_prefix(end + 1);
    }
    partial += bytes;
  };
}

api_client::api_client(std::unique_ptr<kubectl::connection> connection) : connection_(std::move(connection)) {}
api_client::~api_client() = default;

error_or<std::unique_ptr<api_client>> api_client::open(const endpoint& to, std::chrono::milliseconds timeout) {
  timeout = std::max(timeout, std::chrono::milliseconds(1)); // The connection would treat 0 as unlimited.
  try {
    return std::unique_ptr<api_client>(
        new api_client(std::make_unique<kubectl::connection>([to] { return to; }, timeout)));
  } catch (const kubectl::failure& error) {
    return tl::unexpected(error.message);
  }
}

error_or<std::unique_ptr<api_client>> api_client::connect(const endpoint& to, std::chrono::milliseconds timeout) {
  auto out = open(to, timeout);
  if (!out) return out;
  const auto version = (*out)->get("/version");
  if (!version) return failure(connect_error(version.error(), to));
  (*out)->version_ = api::string_at(*version, {"gitVersion"}, "unknown");
  // Unauthenticated clients can read /version, so a second request checks the credentials.
  if (const auto probe = (*out)->get("/api"); !probe) return failure(connect_error(probe.error(), to));
  return out;
}

const endpoint& api_client::to() const noexcept { return connection_->to(); }
std::shared_ptr<net::http::client> api_client::transport() const { return connection_->transport(); }

api_result<net::http::client_response> api_client::send(const std::string& method, const std::string& path,
                                                        std::string body, const std::string& type) {
  try {
    auto response = transport()->call(connection_->prepared(admin_request(method, path, std::move(body), type)));
    if (!response) return tl::unexpected(api_error{0, response.error().message});
    return std::move(*response);
  } catch (const kubectl::failure& invalid_path) {
    return tl::unexpected(api_error{400, invalid_path.message});
  }
}

api_result<api::json::object> api_client::get(const std::string& path) {
  return send("GET", path, {}).and_then(response_object);
}
api_result<api::json::object> api_client::post(const std::string& path, std::string body, const std::string& type) {
  return send("POST", path, std::move(body), type).and_then(response_object);
}
api_result<api::json::object> api_client::put(const std::string& path, std::string body) {
  return send("PUT", path, std::move(body)).and_then(response_object);
}
api_result<api::json::object> api_client::remove(const std::string& path, std::string body) {
  return send("DELETE", path, std::move(body)).and_then(response_object);
}

net::http::canceller api_client::stream(const std::string& path, std::function<void(std::string_view)> on_data,
                                        std::function<void(std::optional<api_error>)> on_end) {
  constexpr std::size_t error_body_max = 64 << 10;
  net::http::client_request request;
  try {
    request = connection_->prepared(admin_request("GET", path));
  } catch (const kubectl::failure& invalid_path) {
    on_end(api_error{400, invalid_path.message});
    return [] {};
  }
  const auto response = std::make_shared<net::http::client_response>();
  net::http::stream_callbacks callbacks;
  callbacks.on_head = [response](int status, const net::http::headers&) { response->status = status; };
  callbacks.on_data = [response, on_data = std::move(on_data)](std::string_view bytes) {
    if (response->status == 200)
      on_data(bytes);
    else if (response->body.size() < error_body_max)
      response->body += bytes;
  };
  callbacks.on_end = [response, on_end = std::move(on_end)](const std::optional<net::http::client_error>& error) {
    if (error) return on_end(api_error{0, error->message});
    on_end(response->status == 200 ? std::nullopt : std::optional(error_of(response->status, response->body)));
  };
  return transport()->stream(std::move(request), std::move(callbacks));
}

} // namespace troupe::tools
