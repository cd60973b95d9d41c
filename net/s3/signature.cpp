#include "net/s3/signature.hpp"
#include "net/curl/url.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <ctime>
#include <fmt/format.h>
#include <map>

namespace troupe::net::s3 {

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
