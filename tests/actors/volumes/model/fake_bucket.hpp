#pragma once
#include "policies/text/strings.hpp"
#include "tests/actors/backup/memory_archive.hpp"
#include <array>
#include <fmt/format.h>

namespace troupe::actors::backup {

/// How a kind of server differs from AWS all the time.
struct bucket_provider {
  enum class range_style : std::uint8_t { standard, status_200, no_content_range, ignored, shortened };

  const char* name;
  /// The response to an upload that does not fit
  int full_status = 507;
  const char *full_code = "InsufficientStorage", *full_message = "";
  range_style ranges = range_style::standard;
  bool rejects_missing_deletion = false;
  bool omits_content_length = false;
  bool limits_writes_per_key = false; ///< To one each second
  bool has_short_pages = false;       ///< A page of a listing can even be empty.
};

inline constexpr std::array<bucket_provider, 12> bucket_providers{{
    {"AWS"},
    {"Backblaze B2", 403, "AccessDenied", "Cannot upload files, storage cap exceeded."},
    {.name = "Cloudflare R2", .limits_writes_per_key = true, .has_short_pages = true},
    {.name = "Google Cloud Storage", .rejects_missing_deletion = true, .omits_content_length = true},
    {"MinIO", 507, "XMinioStorageFull"},
    {"MinIO, an old release", 500, "XMinioStorageFull"},
    {"MinIO with a quota", 400, "XMinioAdminBucketQuotaExceeded"},
    {"Garage", 403, "AccessDenied", "Forbidden: Bucket size quota is reached"},
    {.name = "rclone", .ranges = bucket_provider::range_style::status_200},
    {.name = "a proxy that drops Range", .ranges = bucket_provider::range_style::ignored},
    {.name = "a proxy that drops Content-Range", .ranges = bucket_provider::range_style::no_content_range},
    {.name = "a proxy that shortens ranges", .ranges = bucket_provider::range_style::shortened},
}};

/// A failure that lasts for some time. None of them changes a stored object.
struct bucket_fault {
  enum class target : std::uint8_t { all, downloads, listings, changes };
  enum class effect : std::uint8_t {
    error,         ///< Responds with the status and the code.
    page,          ///< Responds with the status and an HTML page.
    refusal,       ///< Accepts no connection.
    stall,         ///< Sends no response.
    lost_response, ///< Carries out the request, and closes the connection.
    broken_body,   ///< Closes the connection in the middle of the body.
    stalled_body,
    short_body, ///< Sends half of the body as if it were complete.
  };

  const char* name;
  target affects;
  effect kind;
  int status = 0;
  const char *code = "", *message = "";
  bool is_permanent = false; ///< The client must not wait for its end.
};

inline constexpr auto bucket_faults = [] {
  using enum bucket_fault::target;
  using enum bucket_fault::effect;
  return std::to_array<bucket_fault>({
      {"AWS throttles", all, error, 503, "SlowDown"},
      {"AWS fails", all, error, 500, "InternalError"},
      {"AWS fails after status 200", all, error, 200, "InternalError"},
      {"AWS times out an upload", changes, error, 400, "RequestTimeout"},
      {"AWS has a conflict", changes, error, 409, "OperationAborted"},
      {"AWS sends invalid XML", listings, short_body},
      {"AWS has archived the objects", downloads, error, 403, "InvalidObjectState", "", true},
      {"B2 caps downloads", downloads, error, 403, "AccessDenied", "download bandwidth cap exceeded"},
      {"B2 limits the rate", all, error, 429, "TooManyRequests"},
      {"R2 is overloaded", all, error, 503, "ServiceUnavailable"},
      {"R2 gets a partial upload", changes, error, 400, "IncompleteBody"},
      {"Cloudflare times out", all, page, 524},
      {"Google limits the rate", changes, error, 429, "SlowDown"},
      {"Google times out", all, error, 408},
      {"MinIO starts", all, error, 503, "XMinioServerNotInitialized"},
      {"MinIO lacks a read quorum", downloads, error, 503, "SlowDownRead"},
      {"Garage lacks a quorum", all, error, 503, "ServiceUnavailable"},
      {"Garage lacks a block", downloads, broken_body},
      {"a policy denies downloads", downloads, error, 403, "AccessDenied"},
      {"a replica lacks the objects", downloads, error, 404, "NoSuchKey"},
      {"a proxy shows a maintenance page", downloads, page, 200},
      {"a proxy truncates downloads", downloads, short_body},
      {"the server restarts", downloads, refusal},
      {"the server hangs", all, stall},
      {"responses are lost", all, lost_response},
      {"connections break", all, broken_body},
      {"downloads stall", downloads, stalled_body},
  });
}();

/// An S3 server over files in memory, with a simulated clock. The production client talks to it without a socket.
class fake_bucket {
public:
  using duration = std::chrono::milliseconds;
  static constexpr duration forever = std::chrono::years(1);

  explicit fake_bucket(memory_archive& files) : files_(files) {}

  [[nodiscard]] std::shared_ptr<remote_archive> connect(net::s3::retry_options retries) {
    return bucket_archive({{"http://127.0.0.1:1", "b", ""}, "region", {"id", "secret", ""}},
                          std::make_unique<connection>(*this), std::move(retries));
  }
  /// The fault begins after it has spared that many of the requests that it affects.
  void schedule(const bucket_fault& fault, std::size_t spared, duration length) {
    incident_ = incident{fault, spared, length};
  }
  void recover() { incident_.reset(); }

  bucket_provider provider = bucket_providers[0];
  bool shifts_ranges = false; ///< Ranged reads return the wrong bytes.
  std::size_t requests = 0, downloaded_bytes = 0;
  duration time{};

private:
  using error_kind = net::curl::error::kind;
  using range_style = bucket_provider::range_style;

  struct incident {
    bucket_fault fault;
    std::size_t spared;
    duration length;
    std::optional<duration> end{};
  };
  struct response {
    int status = 200;
    std::string body{}, content_range{};
  };

  class connection final : public net::s3::transport {
  public:
    explicit connection(fake_bucket& server) : server_(server) {}

    net::curl::result<net::curl::response_head> send(net::curl::request request) override {
      using enum bucket_fault::effect;
      ++server_.requests;
      const auto* fault = server_.fault_for(request);
      const auto has = [fault](bucket_fault::effect kind) { return fault && fault->kind == kind; };
      if (has(refusal)) return fail(error_kind::connect);
      if (has(stall)) return fail(error_kind::timeout);
      auto reply = has(error)  ? error_response(fault->status, fault->code, fault->message)
                   : has(page) ? response{fault->status, "<!DOCTYPE html>\n<html><body>Try again</body></html>"}
                               : server_.execute(request);
      if (has(lost_response)) return fail(error_kind::closed);
      if (has(short_body) && reply.status / 100 == 2) reply.body.resize(reply.body.size() / 2);
      net::curl::response_head head{reply.status};
      if (!server_.provider.omits_content_length) head.fields.set("Content-Length", std::to_string(reply.body.size()));
      if (!reply.content_range.empty()) head.fields.set("Content-Range", reply.content_range);
      body_ = std::move(reply.body);
      ending_.reset();
      if (!body_.empty() && (has(broken_body) || has(stalled_body))) {
        body_.resize(body_.size() / 2);
        ending_ = has(broken_body) ? error_kind::closed : error_kind::timeout;
      }
      return head;
    }
    net::curl::result<std::size_t> read(std::span<char> into) override {
      constexpr std::size_t packet_bytes = 300;
      if (body_.empty() && ending_) return fail(*ending_);
      const auto count = body_.copy(into.data(), std::min(into.size(), packet_bytes));
      body_.erase(0, count);
      server_.downloaded_bytes += count;
      return count;
    }
    bool sleep(duration length) override {
      server_.time += length;
      return true;
    }
    [[nodiscard]] std::chrono::steady_clock::time_point now() const override {
      return std::chrono::steady_clock::time_point(server_.time);
    }
    std::uint8_t jitter() override { return static_cast<std::uint8_t>(server_.requests * 37); }

  private:
    tl::unexpected<net::curl::error> fail(error_kind kind) {
      if (kind == error_kind::timeout) server_.time += std::chrono::seconds(30);
      return tl::unexpected(net::curl::error{kind, kind == error_kind::timeout ? "i/o timeout" : "EOF"});
    }

    fake_bucket& server_;
    std::string body_;
    std::optional<error_kind> ending_;
  };

  static response error_response(int status, std::string_view code, std::string_view message = {}) {
    return {status,
            fmt::format("<?xml version=\"1.0\"?>\n<Error><Code>{}</Code><Message>{}</Message></Error>", code, message)};
  }

  const bucket_fault* fault_for(const net::curl::request& request) {
    using enum bucket_fault::target;
    if (!incident_) return nullptr;
    const auto kind = request.method != "GET" ? changes : request.url.target.starts_with("/b?") ? listings : downloads;
    auto& [fault, spared, length, end] = *incident_;
    if (fault.affects != all && fault.affects != kind) return nullptr;
    if (spared > 0) {
      --spared;
      return nullptr;
    }
    if (!end) end = time + length;
    return time < *end ? &fault : nullptr;
  }

  response execute(const net::curl::request& request) {
    const std::string_view target = request.url.target;
    if (target.starts_with("/b?")) return list(net::http::parse_query(target.substr(3)));
    const auto key = net::http::percent_decode(target.substr(3)).value();
    if (request.method == "GET") return get(key, request.fields.find("range"));
    try {
      return request.method == "PUT" ? put(key, request.stream.value()) : remove(key);
    } catch (const destination_full&) {
      return error_response(provider.full_status, provider.full_code, provider.full_message);
    } catch (const command_error&) {
      return error_response(403, "AccessDenied");
    }
  }

  response put(const std::string& key, const net::curl::body_stream& stream) {
    if (provider.limits_writes_per_key && next_write_[key] > time) return error_response(429, "TooManyRequests");
    std::string content(stream.size, '\0');
    for (std::size_t size = 0; size < content.size();)
      size += stream.read(content.data() + size, content.size() - size).value();
    files_.write(key, content);
    next_write_[key] = time + std::chrono::seconds(1);
    return {};
  }

  response remove(const std::string& key) {
    if (provider.rejects_missing_deletion && !files_.files.contains(key)) return error_response(404, "NoSuchKey");
    files_.remove(key);
    return {204};
  }

  [[nodiscard]] response get(const std::string& key, std::string_view range) const {
    const auto found = files_.files.find(key);
    if (found == files_.files.end()) return error_response(404, "NoSuchKey");
    const auto& content = found->second;
    if (range.empty() || provider.ranges == range_style::ignored) return {200, content};
    text::take_until(range, '=');
    const auto first = text::parse_integer<std::size_t>(text::take_until(range, '-')).value();
    if (first >= content.size()) return error_response(416, "InvalidRange");
    auto end = std::min(text::parse_integer<std::size_t>(range).value_or(content.size()) + 1, content.size());
    if (provider.ranges == range_style::shortened) end = std::min(end, first + 400);
    response part{provider.ranges == range_style::status_200 ? 200 : 206,
                  content.substr(shifts_ranges ? 0 : first, end - first)};
    if (provider.ranges != range_style::no_content_range)
      part.content_range = fmt::format("bytes {}-{}/{}", first, end - 1, content.size());
    return part;
  }

  /// A token is the first key of its page.
  [[nodiscard]] response list(const net::http::query_parameters& query) const {
    const std::string prefix(net::http::first(query, "prefix")), token(net::http::first(query, "continuation-token"));
    const bool is_recursive = net::http::first(query, "delimiter").empty();
    auto room = provider.has_short_pages ? requests % 3 * 8 : 1000;
    std::string page = "<?xml version=\"1.0\"?>\n<ListBucketResult>";
    auto each = files_.files.lower_bound(token.empty() ? prefix : token);
    const auto has_more = [&] { return each != files_.files.end() && each->first.starts_with(prefix); };
    for (; has_more() && room > 0; ++each) {
      if (!is_recursive && each->first.find('/', prefix.size()) != std::string::npos) continue;
      page += fmt::format("<Contents><Key>{}</Key><Size>{}</Size></Contents>", each->first, each->second.size());
      --room;
    }
    if (has_more())
      page +=
          fmt::format("<IsTruncated>true</IsTruncated><NextContinuationToken>{}</NextContinuationToken>", each->first);
    return {200, page + "</ListBucketResult>"};
  }

  memory_archive& files_;
  std::optional<incident> incident_;
  std::map<std::string, duration> next_write_; ///< By key
};

} // namespace troupe::actors::backup
