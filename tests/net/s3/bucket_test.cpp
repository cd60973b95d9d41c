#include "net/s3/bucket.hpp"
#include "tests/net/http/loopback.hpp"
#include <gmock/gmock.h>
#include <utility>

namespace troupe::net::s3 {

using testing::HasSubstr;

/// tests/e2e/scheduled_backup_test.py checks the signature against a real server.
struct bucket_test : testing::Test {
  void serve(const http::request& r, const http::responder& to) {
    ++requests;
    if (r.path.ends_with("/down") || (r.path.ends_with("/busy") && requests == 1))
      return void(to.respond(503, {}, "<Error><Code>SlowDown</Code></Error>"));
    if (r.body == "abc" && r.fields.find("content-md5") == "kAFQmDzST7DWlj99KOF/cg==")
      return void(to.respond(200, {}, ""));
    if (r.query == "list-type=2&prefix=lab%2Fa")
      return void(to.respond(200, {}, "<ListBucketResult><Key>lab/a1</Key><Key>lab/a2</Key></ListBucketResult>"));
    if (!r.query.empty()) return void(to.respond(200, {}, "<html>Console</html>"));
    const auto seen = r.method + " " + r.path + " " + r.body + " " + std::string(r.fields.find("authorization"));
    to.respond(403, {}, "<Error><Code>AccessDenied</Code><Message>" + seen + "</Message></Error>");
  }

  std::atomic<int> requests = 0;
  http::loopback server{[this](const http::request& r, const http::responder& to) { serve(r, to); }, true};
  bucket connect(retry_options retries) {
    const auto trust = tls::context::client(http::identities::get().client_options()).value();
    return {{{server.url(""), "backups", "lab/"}, "eu-1", {"id", "secret", ""}},
            curl_transport(trust, canceled),
            std::move(retries)};
  }
  std::shared_ptr<std::atomic<bool>> canceled = std::make_shared<std::atomic<bool>>(false);
  bucket client = connect({});
};

TEST_F(bucket_test, lists_names_relative_to_the_folder) {
  EXPECT_THAT(client.list_objects("a").value(), testing::ElementsAre(testing::Key("a1"), testing::Key("a2")));
  EXPECT_THAT(connect({}).list_objects("b").error().message(), HasSubstr("check the URL and port"));
}

TEST_F(bucket_test, streams_a_signed_upload_and_reports_the_servers_error) {
  const auto one_byte = [](char* to, std::size_t) {
    *to = 'x';
    return error_or<std::size_t>(1);
  };
  const auto error = client.put("a1", [&] { return curl::body_stream{3, one_byte}; }, "00").error().message();
  EXPECT_THAT(error, HasSubstr("status 403: AccessDenied: PUT /backups/lab/a1 xxx AWS4-HMAC-SHA256 Credential=id/"));
  EXPECT_THAT(error, HasSubstr("/eu-1/s3/aws4_request"));
  EXPECT_EQ(requests, 1);
}

TEST_F(bucket_test, an_error_does_not_quote_the_credentials) {
  const auto trust = tls::context::client(http::identities::get().client_options()).value();
  bucket marked{{{server.url(""), "backups", "lab/"}, "eu-1", {"marker-of-the-key", "secret", ""}},
                curl_transport(trust, canceled),
                retry_options()};
  EXPECT_THAT(marked.get_range("a1", 0, 1, 100).error().message(), HasSubstr("Credential=(redacted)/"));
}

TEST_F(bucket_test, repeats_a_throttled_upload_with_its_content_and_checksum) {
  const auto source = [rest = std::string_view("abc")](char* to, std::size_t max) mutable {
    return error_or<std::size_t>(std::exchange(rest, "").copy(to, max));
  };
  const auto open = [&] { return curl::body_stream{3, source}; };
  EXPECT_TRUE(client.put("busy", open, "00"));
  EXPECT_EQ(requests, 2);
}

TEST_F(bucket_test, reports_the_error_after_three_attempts) {
  EXPECT_THAT(client.get_range("down", 0, 1, 100).error().message(), HasSubstr("status 503: SlowDown"));
  EXPECT_EQ(requests, 3);
}

TEST_F(bucket_test, wrong_credentials_fail_at_the_first_request) {
  EXPECT_THAT(connect({std::chrono::hours(1)}).get_range("a1", 0, 1, 100).error().message(), HasSubstr("status 403"));
  EXPECT_EQ(requests, 1);
}

TEST_F(bucket_test, reports_a_later_denial_and_waits_until_it_is_canceled) {
  std::string reported;
  const auto cancel = [&](const std::string& error) {
    reported = error;
    *canceled = true;
  };
  auto waiting = connect({std::chrono::hours(1), cancel});
  ASSERT_TRUE(waiting.list_objects("a"));
  EXPECT_FALSE(waiting.get_range("a1", 0, 1, 100));
  EXPECT_THAT(reported, HasSubstr("/backups/lab/a1: status 403: AccessDenied"));
  EXPECT_EQ(waiting.last_failure(), s3_failure::canceled);
}

TEST_F(bucket_test, aborts_an_upload_whose_source_fails) {
  const auto failing = [](char*, std::size_t) { return error_or<std::size_t>(tl::unexpect, "the disk failed"); };
  EXPECT_THAT(client.put(
                        "a1", [&] { return curl::body_stream{3, failing}; }, "00")
                  .error()
                  .message(),
              HasSubstr("the disk failed"));
}

} // namespace troupe::net::s3
