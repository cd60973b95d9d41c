#include "net/s3/bucket.hpp"
#include "net/s3/signature.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include "tests/net/http/loopback.hpp"
#include <fmt/format.h>
#include <gmock/gmock.h>

namespace troupe::net::s3 {
namespace {

/// Signs the request again as it arrived, so the result differs if libcurl has changed anything that was signed.
bool has_valid_signature(const http::request& r, const policies::cluster::s3_credentials& credentials) {
  const auto authorization = r.fields.find("authorization");
  unsigned_request received{r.method, http::parse_url(fmt::format("https://{}", r.fields.find("host"))).value(),
                            http::percent_decode(r.path).value(), http::parse_query(r.query)};
  received.content_sha256 = text::sha256_hex(r.body);
  auto names = authorization.substr(authorization.find("SignedHeaders="));
  text::take_until(names, '=');
  for (const auto name : text::split(text::take_until(names, ','), ';'))
    received.fields.set(name, r.fields.find(name));
  std::tm date{};
  ::strptime(std::string(r.fields.find("x-amz-date")).c_str(), "%Y%m%dT%H%M%SZ", &date);
  const auto expected = sign(received, credentials, "eu-1", std::chrono::system_clock::from_time_t(::timegm(&date)));
  return expected.fields.find("authorization") == authorization && r.fields.count("host") == 1 &&
         r.fields.find("x-amz-security-token") == credentials.session_token;
}

std::string escape_xml(std::string_view content) {
  const auto named = text::replace_all(text::replace_all(content, "&", "&amp;"), "<", "&lt;");
  return text::replace_all(text::replace_all(named, "\"", "&#34;"), "+", "&#x2B;");
}

/// A bucket that rejects wrong signatures, and lists two objects per page.
struct signed_requests_test : testing::Test {
  void serve(const http::request& r, const http::responder& to) {
    const std::lock_guard lock(mutex);
    if (!has_valid_signature(r, credentials)) return void(to.respond(403, {}, "<Code>SignatureDoesNotMatch</Code>"));
    if (r.path == "/backups") return void(to.respond(200, {}, page(http::parse_query(r.query))));
    const auto key = http::percent_decode(r.path).value().substr(std::string_view("/backups/").size());
    if (r.method == "GET")
      return void(objects.contains(key) ? to.respond(200, {}, objects[key]) : to.respond(404, {}, ""));
    if (r.method == "PUT") objects[key] = r.body;
    if (r.method == "DELETE") objects.erase(key);
    to.respond(200, {}, "");
  }

  /// A token has the special characters of AWS's base64, and also the next key, as on some compatible servers.
  [[nodiscard]] std::string page(const http::query_parameters& query) const {
    constexpr std::string_view token_prefix = "1Zm9v/YmFy+00=";
    const auto token = http::first(query, "continuation-token"), prefix = http::first(query, "prefix");
    auto at = objects.lower_bound(std::string(token.empty() ? prefix : token.substr(token_prefix.size())));
    const auto has_more = [&] { return at != objects.end() && at->first.starts_with(prefix); };
    std::string out = "<ListBucketResult>";
    for (int count = 0; count < 2 && has_more(); ++count, ++at)
      out += fmt::format("<Key>{}</Key><Size>{}</Size>", escape_xml(at->first), at->second.size());
    if (has_more())
      out += fmt::format("<IsTruncated>true</IsTruncated><NextContinuationToken>{}{}</NextContinuationToken>",
                         token_prefix, escape_xml(at->first));
    return out + "</ListBucketResult>";
  }

  /// The object's content is its name.
  error_or<> put(const std::string& name) {
    const auto source = [rest = std::string_view(name)](char* to, std::size_t max) mutable {
      return error_or<std::size_t>(std::exchange(rest, "").copy(to, max));
    };
    return client.put(name, [&] { return curl::body_stream{name.size(), source}; }, text::sha256_hex(name));
  }

  const std::vector<std::string> names{"%2F%2e", "../up", "./here", "<&amp;\">", "a b",  "a+b",
                                       "a//b",   "a=b?#", "a~",     "z/../b",    "é日本"};
  const policies::cluster::s3_credentials credentials{"id", "a/b+c", "FQoG/ZXIv+YXdz=="};
  std::mutex mutex;
  std::map<std::string, std::string> objects;
  http::loopback server{[this](const http::request& r, const http::responder& to) { serve(r, to); }, true};
  bucket client{{{server.url(""), "backups", "lab/"}, "eu-1", credentials},
                curl_transport(tls::context::client(http::identities::get().client_options()).value(), nullptr),
                {}};
};

TEST_F(signed_requests_test, any_name_can_be_written_read_and_removed) {
  for (const auto& name : names) {
    ASSERT_TRUE(put(name)) << name;
    EXPECT_EQ(client.get_range(name, 1, 0, 100).value(), name.substr(1));
    EXPECT_TRUE(client.remove(name)) << name;
    EXPECT_EQ(client.get_range(name, 0, 0, 100).value(), std::nullopt);
  }
}

TEST_F(signed_requests_test, a_listing_follows_continuation_tokens) {
  for (const auto& name : names)
    ASSERT_TRUE(put(name)) << name;
  const auto objects = client.list_objects("").value();
  std::vector<std::string> listed;
  for (const auto& each : objects)
    listed.push_back(each.first);
  EXPECT_EQ(listed, names);
  for (const auto& name : names)
    EXPECT_THAT(client.list_objects(name).value(), testing::ElementsAre(testing::Pair(name, name.size())));
}

} // namespace
} // namespace troupe::net::s3
