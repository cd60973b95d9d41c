#include "net/s3/bucket.hpp"
#include "net/curl/url.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>
#include <fmt/format.h>
#include <map>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <stdexcept>

namespace troupe::net::s3 {

namespace {

constexpr std::size_t response_bytes_max = 4 << 20;
constexpr std::chrono::seconds response_timeout{60};

/// Returns the character that a reference such as "amp", "#43" or "#x2B" stands for, or 0.
char32_t referenced_character(std::string_view reference) {
  constexpr std::pair<std::string_view, char32_t> named[] = {
      {"amp", '&'}, {"lt", '<'}, {"gt", '>'}, {"quot", '"'}, {"apos", '\''}};
  for (const auto& [name, character] : named)
    if (reference == name) return character;
  if (!reference.starts_with('#')) return 0;
  const bool hexadecimal = reference.starts_with("#x");
  const auto* end = reference.data() + reference.size();
  std::uint32_t number = 0;
  const auto parsed = std::from_chars(reference.data() + (hexadecimal ? 2 : 1), end, number, hexadecimal ? 16 : 10);
  return parsed.ptr == end && number <= 0x10FFFF ? number : 0;
}

std::string unescape_xml(std::string_view content) {
  constexpr std::size_t reference_size_max = 12;
  std::string out;
  for (auto at = content.find('&'); at != std::string_view::npos; at = content.find('&')) {
    out += content.substr(0, at);
    content.remove_prefix(at + 1);
    const auto end = content.substr(0, reference_size_max).find(';');
    const auto character = end == std::string_view::npos ? U'\0' : referenced_character(content.substr(0, end));
    text::append_utf8(out, character != 0 ? character : U'&');
    if (character != 0) content.remove_prefix(end + 1);
  }
  return out.append(content);
}

/// Returns the content of each element with this name. S3 writes the elements that we read without attributes.
std::vector<std::string> elements(std::string_view xml, std::string_view name) {
  const auto open = fmt::format("<{}>", name);
  std::vector<std::string> out;
  for (auto at = xml.find(open); at != std::string_view::npos; at = xml.find(open)) {
    xml.remove_prefix(at + open.size());
    out.push_back(unescape_xml(xml.substr(0, xml.find('<'))));
  }
  return out;
}

std::string error_text(int status, std::string_view body) {
  auto out = fmt::format("status {}", status);
  for (const auto* name : {"Code", "Message"})
    if (const auto found = elements(body, name); !found.empty()) out += fmt::format(": {:.300}", found.front());
  return out;
}

bool is_retryable_response(int status, std::string_view body) {
  for (const auto& code : elements(body, "Code"))
    if (code == "RequestTimeout" || code == "SlowDown" || code == "BadDigest" || code.starts_with("Throttl"))
      return true;
  return status == 408 || status == 429 || status == 500 || (status >= 502 && status <= 504);
}

/// The jitter keeps hosts with the same schedule from retrying together.
std::chrono::milliseconds backoff_after(int attempt) {
  unsigned char jitter = 0;
  if (RAND_bytes(&jitter, 1) != 1) jitter = 128;
  return policies::queueing::backoff_delay(std::chrono::milliseconds(256 + jitter), std::chrono::minutes(1), attempt);
}

/// Object Lock requires a checksum. Unlike the x-amz-checksum headers, Content-MD5 works on all compatible servers.
error_or<std::string> content_md5(const curl::body_stream& content) {
  const std::unique_ptr<EVP_MD, decltype(&EVP_MD_free)> md5(EVP_MD_fetch(nullptr, "MD5", "-fips"), EVP_MD_free);
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  // A host without MD5 can still upload to buckets that do not require it.
  if (!md5 || EVP_DigestInit_ex(context.get(), md5.get(), nullptr) != 1) return std::string();
  std::string buffer(64 << 10, '\0');
  for (auto left = content.size; left > 0;) {
    const auto count = content.read(buffer.data(), std::min<std::uint64_t>(left, buffer.size()));
    if (!count || *count == 0)
      return tl::unexpected(count ? std::string("the content ended early") : count.error().message());
    EVP_DigestUpdate(context.get(), buffer.data(), *count);
    left -= *count;
  }
  unsigned size = 0;
  EVP_DigestFinal_ex(context.get(), reinterpret_cast<unsigned char*>(buffer.data()), &size);
  return text::encode_base64(buffer.substr(0, size));
}

} // namespace

struct bucket::operation {
  std::string method = "GET";
  std::string path{}; ///< Follows the bucket's name in the URL
  http::query_parameters query{};
  std::string sha256 = text::sha256_hex("");
  std::string md5{}, range{};
  body_opener open{};
  body_reader consume{};
};

bucket::bucket(bucket_config config, tls::context trust, curl::session_limits limits)
    : config_(std::move(config)), limits_(std::move(limits)), session_(std::move(trust), limits_) {}

std::string bucket::note_failure(const curl::error& error) {
  retryable_ = error.what != curl::error::kind::canceled && error.what != curl::error::kind::other;
  return error.message;
}

error_or<> bucket::send(const operation& call) {
  constexpr int attempts_max = 3;
  for (int attempt = 1;; ++attempt) {
    auto sent = send_once(call);
    if (sent || !retryable_ || attempt == attempts_max || !limits_.sleep(backoff_after(attempt))) return sent;
  }
}

error_or<> bucket::send_once(const operation& call) {
  status_ = 0;
  retryable_ = full_ = false;
  const auto path = "/" + config_.location.bucket + call.path;
  const auto failed = [&](std::string_view reason) {
    return failure(fmt::format("{} {}{}: {}", call.method, config_.location.endpoint, path, reason));
  };
  const auto server = http::parse_url(config_.location.endpoint);
  if (!server) return failed("invalid URL");
  http::headers fields;
  if (!call.range.empty()) fields.set("range", call.range);
  if (!call.md5.empty()) fields.set("content-md5", call.md5);
  auto request = sign({call.method, *server, path, call.query, std::move(fields), call.sha256}, config_.credentials,
                      config_.region, std::chrono::system_clock::now());
  if (call.open) {
    auto content = call.open();
    if (!content) return failed(content.error().message());
    request.stream = std::move(*content);
  }
  const auto head = session_.send(std::move(request));
  if (!head) return failed(note_failure(head.error()));
  status_ = head->status;
  if (status_ / 100 != 2) {
    const auto body = session_.read_all(response_bytes_max, response_timeout).value_or("");
    retryable_ = is_retryable_response(status_, body);
    full_ = status_ == 507 || body.find("QuotaExceeded</Code>") != std::string::npos;
    return failed(error_text(status_, body));
  }
  if (call.consume)
    if (const auto consumed = call.consume(); !consumed) return failed(consumed.error().message());
  return {};
}

error_or<std::string> bucket::download(operation call, std::size_t bytes_max, std::chrono::seconds timeout) {
  std::string out;
  call.consume = [&]() -> error_or<> {
    auto body = session_.read_all(bytes_max, timeout);
    if (!body) return tl::unexpected(note_failure(body.error()));
    out = std::move(*body);
    return {};
  };
  return send(call).map([&] { return std::move(out); });
}

error_or<std::map<std::string, std::uint64_t>> bucket::list_objects(const std::string& prefix, bool recursive) {
  const auto& folder = config_.location.folder;
  std::map<std::string, std::uint64_t> out;
  std::string continuation;
  for (std::size_t page = 0; page < listed_objects_max / 100 && out.size() <= listed_objects_max; ++page) {
    http::query_parameters query{{"list-type", "2"}, {"prefix", folder + prefix}};
    if (!recursive) query.emplace_back("delimiter", "/");
    if (page > 0) query.emplace_back("continuation-token", continuation);
    const auto body = download({.query = std::move(query)}, response_bytes_max, response_timeout);
    if (!body) return tl::unexpected(body.error());
    if (body->find("ListBucketResult") == std::string::npos)
      return tl::unexpected(config_.location.endpoint + " did not return an S3 object list; check the URL and port");
    const auto keys = elements(*body, "Key"), sizes = elements(*body, "Size");
    for (std::size_t i = 0; i < keys.size(); ++i)
      if (keys[i].starts_with(folder) && !keys[i].ends_with('/'))
        out.emplace(keys[i].substr(folder.size()),
                    i < sizes.size() ? text::leading_number<std::uint64_t>(sizes[i]) : 0);
    if (body->find("<IsTruncated>true<") == std::string::npos) return out;
    const auto token = elements(*body, "NextContinuationToken");
    if (token.empty()) return failure("list the bucket: the server does not support ListObjectsV2");
    continuation = token.front();
  }
  return failure(fmt::format("list the bucket: {}{} has too many objects", folder, prefix));
}

error_or<std::optional<std::string>> bucket::get_range(const std::string& name, std::uint64_t offset,
                                                       std::uint64_t length, std::size_t bytes_max) {
  std::string range;
  if (offset > 0 || length > 0)
    range = fmt::format("bytes={}-{}", offset, length > 0 ? std::to_string(offset + length - 1) : "");
  auto body = download({.path = "/" + config_.location.folder + name, .range = range}, bytes_max, 5 * response_timeout);
  if (status_ == 404) return std::optional<std::string>();
  if (!body) return tl::unexpected(body.error());
  // A server may ignore the range.
  if (status_ != 206) body->erase(0, offset);
  if (length > 0 && body->size() > length) body->resize(length);
  return std::optional(std::move(*body));
}

error_or<> bucket::put(const std::string& name, const body_opener& open, const std::string& sha256) {
  const auto md5 = open().and_then(content_md5);
  if (!md5) return failure(fmt::format("read {}", name), md5.error());
  return send(
      {.method = "PUT", .path = "/" + config_.location.folder + name, .sha256 = sha256, .md5 = *md5, .open = open});
}

error_or<> bucket::get(const std::string& name, const body_reader& consume) {
  return send({.path = "/" + config_.location.folder + name, .consume = consume});
}

error_or<std::size_t> bucket::read(std::span<char> into) {
  return session_.read(into).map_error([this](const curl::error& error) { return note_failure(error); });
}

error_or<> bucket::remove(const std::string& name) {
  return send({.method = "DELETE", .path = "/" + config_.location.folder + name});
}

namespace {

constexpr std::string_view signature_algorithm = "AWS4-HMAC-SHA256";

/// Returns a time such as "20130524T000000Z".
std::string amz_date(std::chrono::system_clock::time_point now) {
  const auto seconds = std::chrono::system_clock::to_time_t(now);
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::array<char, 32> out{};
  return {out.data(), std::strftime(out.data(), out.size(), "%Y%m%dT%H%M%SZ", &parts)};
}

std::string host_header(http::url server) {
  // The zone of an IPv6 address has no meaning for the server (RFC 6874).
  if (server.host.find(':') != std::string::npos) server.host = server.host.substr(0, server.host.find('%'));
  const auto origin = curl::origin_of(server);
  return origin.substr(origin.find("//") + 2);
}

std::string canonical_path(std::string_view path) { return text::replace_all(http::percent_encode(path), "%2F", "/"); }

std::string canonical_query(http::query_parameters query) {
  for (auto& [name, value] : query) {
    name = http::percent_encode(name);
    value = http::percent_encode(value);
  }
  std::ranges::sort(query);
  std::string out;
  for (const auto& [name, value] : query)
    out += fmt::format("{}{}={}", out.empty() ? "" : "&", name, value);
  return out;
}

std::string canonical_value(std::string_view value) {
  auto words = text::split(text::trim(value), ' ');
  std::erase(words, std::string_view());
  return text::join(words, " ");
}

struct canonical_headers {
  explicit canonical_headers(const http::headers& fields) {
    std::map<std::string, std::vector<std::string>> sorted;
    for (const auto [name, value] : fields)
      sorted[text::lower(name)].push_back(canonical_value(value));
    for (const auto& [name, values] : sorted) {
      lines += fmt::format("{}:{}\n", name, text::join(values, ","));
      names += names.empty() ? name : ";" + name;
    }
  }

  std::string lines, names;
};

} // namespace

curl::request sign(const unsigned_request& request, const policies::cluster::s3_credentials& credentials,
                   std::string_view region, std::chrono::system_clock::time_point now) {
  const auto time = amz_date(now), day = time.substr(0, time.find('T'));
  const auto path = canonical_path(request.path), query = canonical_query(request.query);
  curl::request out{.method = request.method, .url = request.server, .fields = request.fields};
  out.url.target = query.empty() ? path : path + "?" + query;
  // libcurl would derive this header from a normalized form of the address.
  out.fields.set("host", host_header(request.server));
  out.fields.set("x-amz-date", time);
  out.fields.set("x-amz-content-sha256", request.content_sha256);
  if (!credentials.session_token.empty()) out.fields.set("x-amz-security-token", credentials.session_token);

  const canonical_headers headers(out.fields);
  const auto canonical_request = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, path, query, headers.lines,
                                             headers.names, request.content_sha256);
  const auto scope = fmt::format("{}/{}/s3/aws4_request", day, region);
  const auto string_to_sign =
      fmt::format("{}\n{}\n{}\n{}", signature_algorithm, time, scope, text::sha256_hex(canonical_request));
  auto key = "AWS4" + credentials.secret_key;
  for (const auto part : std::array<std::string_view, 4>{day, region, "s3", "aws4_request"})
    key = text::hmac_sha256(key, part);
  out.fields.set("authorization", fmt::format("{} Credential={}/{}, SignedHeaders={}, Signature={}",
                                              signature_algorithm, credentials.access_key, scope, headers.names,
                                              text::to_hex(text::hmac_sha256(key, string_to_sign))));
  return out;
}

} // namespace troupe::net::s3
