#include "net/s3/client.hpp"
#include "net/s3/signature.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include <array>
#include <fmt/format.h>

namespace troupe::net::s3 {

namespace {

constexpr std::size_t document_bytes_max = 4 << 20, error_bytes_max = 4 << 10;
constexpr std::chrono::minutes document_timeout{2};

/// A server can quote the request, and the error becomes a condition and an Event of the Node.
std::string without_credentials(std::string_view body, const policies::cluster::s3_credentials& credentials) {
  constexpr std::size_t credential_bytes_min = 8; // A shorter value would also match parts of words.
  std::string out(body);
  for (const auto& value : {credentials.session_token, credentials.secret_key, credentials.access_key})
    if (value.size() >= credential_bytes_min) out = text::replace_all(out, value, "(redacted)");
  return out;
}

/// The wait for a response's head includes this time. The first attempt of a read detects a stall early. An upload, or
/// a request that waits out an outage, allows for a slow server.
constexpr std::chrono::seconds quick_connect_timeout{10}, slow_connect_timeout{70};

} // namespace

client::client(bucket_config config, std::unique_ptr<transport> network, retry_options retries)
    : config_(std::move(config)), network_(std::move(network)), retries_(std::move(retries)) {}

error_or<> client::retry(const std::function<attempt<void>()>& step) {
  auto since = network_->now();
  for (int count = 1;; ++count) {
    is_retrying_ = count > 1 && retries_.period.count() > 0;
    const auto result = step();
    if (result) {
      has_succeeded_ = true;
      last_failure_.reset();
      return {};
    }
    const auto& error = result.error();
    if (error.has_progressed) {
      since = network_->now();
      count = 1;
    }
    last_failure_ = error.kind;
    const auto elapsed = std::chrono::duration_cast<std::chrono::milliseconds>(network_->now() - since);
    const auto delay = policies::cluster::s3_retry_delay(
        {error.kind, count, elapsed, error.retry_after, has_succeeded_}, retries_.period, network_->jitter());
    if (!delay) {
      // An operation on many volumes must not wait for the same outage once for each of them.
      if (count > 1 && elapsed >= retries_.period) retries_.period = {};
      return failure(error.message);
    }
    if (retries_.on_retry) retries_.on_retry(error.message);
    if (network_->sleep(*delay)) continue;
    last_failure_ = s3_failure::canceled;
    return failure(error.message);
  }
}

tl::unexpected<attempt_error> client::fail(s3_failure kind, std::string_view reason) const {
  return tl::unexpected(
      attempt_error{kind, fmt::format("{} {}{}: {}", method_, config_.location.endpoint, path_, reason)});
}

tl::unexpected<attempt_error> client::fail(const curl::error& error) const {
  switch (error.what) {
  case curl::error::kind::connect:
    return fail(s3_failure::unreachable, error.message);
  case curl::error::kind::closed:
  case curl::error::kind::timeout:
    return fail(s3_failure::temporary, error.message);
  case curl::error::kind::canceled:
    return fail(s3_failure::canceled, error.message);
  case curl::error::kind::other:
    break;
  }
  return fail(s3_failure::unexpected, error.message);
}

attempt_error client::error_of_response(int status, std::string_view body) const {
  const auto kind = policies::cluster::classify_s3_error(method_, status, body);
  auto reason = policies::cluster::s3_error_text(status, without_credentials(body, config_.credentials));
  if (status / 100 == 2) reason += ", but the body is an error page";
  auto error = fail(kind, reason).value();
  error.status = status;
  return error;
}

attempt<curl::response_head> client::send(const operation& call) {
  method_ = call.method;
  path_ = "/" + config_.location.bucket + call.path;
  const auto server = http::parse_url(config_.location.endpoint);
  if (!server) return fail(s3_failure::permanent, "invalid URL");
  http::headers fields;
  if (!call.range.empty()) fields.set("range", call.range);
  if (!call.md5.empty()) fields.set("content-md5", call.md5);
  auto request =
      sign({call.method, *server, path_, call.query, std::move(fields), call.open ? call.sha256 : text::sha256_hex("")},
           config_.credentials, config_.region, std::chrono::system_clock::now());
  request.connect_timeout = call.open || is_retrying_ ? slow_connect_timeout : quick_connect_timeout;
  // The transport keeps the request, and may read from it after this function has returned.
  const auto has_source_failed = std::make_shared<bool>(false);
  if (call.open) {
    auto content = call.open();
    if (!content) return fail(s3_failure::permanent, content.error().message());
    const auto read_source = [has_source_failed, source = std::move(content->read)](char* to, std::size_t max) {
      auto count = source(to, max);
      if (!count) *has_source_failed = true;
      return count;
    };
    request.stream = curl::body_stream{content->size, read_source};
  }
  auto head = network_->send(std::move(request));
  if (!head) return *has_source_failed ? fail(s3_failure::permanent, head.error().message) : fail(head.error());
  if (head->status / 100 == 2) return std::move(*head);
  std::string body;
  // The body decides whether the error is temporary.
  if (const auto complete = read_up_to(body, error_bytes_max); !complete)
    return fail(complete.error().kind, fmt::format("status {} with an incomplete body", head->status));
  auto error = error_of_response(head->status, body);
  error.retry_after = std::chrono::seconds(text::parse_integer<int>(head->fields.find("retry-after")).value_or(0));
  return tl::unexpected(std::move(error));
}

attempt<std::size_t> client::read(std::span<char> into) {
  const auto count = network_->read(into);
  if (!count) return fail(count.error());
  return *count;
}

attempt<void> client::read_up_to(std::string& body, std::size_t bytes) {
  const auto deadline = network_->now() + document_timeout;
  std::array<char, 4096> buffer{};
  while (body.size() < bytes) {
    const auto count = read(buffer);
    if (!count) return tl::unexpected(count.error());
    if (*count == 0) break;
    if (network_->now() > deadline) return fail(s3_failure::temporary, "the response is too slow");
    body.append(buffer.data(), *count);
  }
  return {};
}

attempt<std::string> client::read_start(int status) {
  constexpr std::size_t root_element_end_max = 256;
  std::string start;
  if (const auto read = read_up_to(start, root_element_end_max); !read) return tl::unexpected(read.error());
  if (!policies::cluster::is_s3_error_document(start)) return start;
  auto error = error_of_response(status, start);
  // A web server on the wrong port also responds with a page.
  if (!has_succeeded_ && policies::cluster::s3_elements(start, "Code").empty())
    return fail(s3_failure::unexpected, "the server returned a web page; check the URL and port");
  return tl::unexpected(std::move(error));
}

attempt<std::string> client::exchange(const operation& call) {
  auto body = send(call).and_then([this](const curl::response_head& head) { return read_start(head.status); });
  if (!body) return body;
  if (const auto read = read_up_to(*body, document_bytes_max + 1); !read) return tl::unexpected(read.error());
  if (body->size() > document_bytes_max) return fail(s3_failure::permanent, "the response is too large");
  return body;
}

} // namespace troupe::net::s3
