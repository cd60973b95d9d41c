#include "net/s3/bucket.hpp"
#include "tests/net/http/loopback.hpp"
#include <gmock/gmock.h>

namespace troupe::net::s3 {

using testing::HasSubstr;

/// tests/e2e/scheduled_backup_test.py checks the signature against a real server.
struct bucket_test : testing::Test {
  void serve(const http::request& r, const http::responder& to) const {
    if (r.query == "list-type=2&prefix=lab%2Fa")
      return void(to.respond(200, {}, "<ListBucketResult><Key>lab/a1</Key><Key>lab/a2</Key></ListBucketResult>"));
    if (!r.query.empty()) return void(to.respond(200, {}, "<html>Console</html>"));
    const auto seen = r.method + " " + r.path + " " + r.body + " " + std::string(r.fields.find("authorization"));
    to.respond(403, {}, "<Error><Code>AccessDenied</Code><Message>" + seen + "</Message></Error>");
  }

  http::loopback server{[this](const http::request& r, const http::responder& to) { serve(r, to); }, true};
  bucket client{{{server.url(""), "backups", "lab/"}, "eu-1", {"id", "secret", ""}},
                tls::context::client(http::identities::get().client_options()).value(),
                {}};
};

TEST_F(bucket_test, lists_names_relative_to_the_folder) {
  EXPECT_THAT(client.list("a").value(), testing::ElementsAre("a1", "a2"));
  EXPECT_THAT(client.list("b").error(), HasSubstr("did not return an S3 object list"));
}

TEST_F(bucket_test, streams_a_signed_upload_and_reports_the_servers_error) {
  const auto one_byte = [](char* to, std::size_t) {
    *to = 'x';
    return outcome<std::size_t>(1);
  };
  const auto error = client.put("a1", {3, one_byte}, "00").error();
  EXPECT_THAT(error, HasSubstr("status 403: AccessDenied: PUT /backups/lab/a1 xxx AWS4-HMAC-SHA256 Credential=id/"));
  EXPECT_THAT(error, HasSubstr("/eu-1/s3/aws4_request"));
}

TEST_F(bucket_test, aborts_an_upload_whose_source_fails) {
  const auto failing = [](char*, std::size_t) { return outcome<std::size_t>(tl::unexpect, "the disk failed"); };
  EXPECT_THAT(client.put("a1", {3, failing}, "00").error(), HasSubstr("the disk failed"));
}

} // namespace troupe::net::s3
