#include "net/s3/signature.hpp"
#include "policies/text/digest.hpp"
#include <gtest/gtest.h>

namespace troupe::net::s3 {
namespace {

constexpr std::string_view example_bucket = "https://examplebucket.s3.amazonaws.com";

/// Signs with the time and the sample keys of the examples in the Amazon S3 API Reference.
curl::request sign_example(unsigned_request request, std::string_view server = example_bucket,
                           const std::string& session_token = "") {
  using namespace std::chrono;
  request.server = http::parse_url(server).value();
  if (request.content_sha256.empty()) request.content_sha256 = text::sha256_hex("");
  return sign(request, {"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", session_token}, "us-east-1",
              sys_days(2013y / May / 24));
}

std::string signature_of(const curl::request& request) {
  const auto header = request.fields.find("authorization");
  return std::string(header.substr(header.rfind('=') + 1));
}

TEST(s3_signature, matches_the_examples_of_aws) {
  EXPECT_EQ(sign_example({.path = "/test.txt", .fields = {{"Range", "bytes=0-9"}}}).fields.find("authorization"),
            "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
            "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
            "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  EXPECT_EQ(signature_of(sign_example(
                {.method = "PUT",
                 .path = "/test$file.text",
                 .fields = {{"Date", "Fri, 24 May 2013 00:00:00 GMT"}, {"x-amz-storage-class", "REDUCED_REDUNDANCY"}},
                 .content_sha256 = text::sha256_hex("Welcome to Amazon S3.")})),
            "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd");
  EXPECT_EQ(signature_of(sign_example({.query = {{"lifecycle", ""}}})),
            "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
  EXPECT_EQ(signature_of(sign_example({.query = {{"prefix", "J"}, {"max-keys", "2"}}})),
            "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

// The remaining signatures were computed with botocore's S3SigV4Auth.

TEST(s3_signature, escapes_a_key_once_and_does_not_normalize_it) {
  const auto request = sign_example({.path = "/a+b=c d%2F~/./../é//日本?#"});
  EXPECT_EQ(request.url.target, "/a%2Bb%3Dc%20d%252F~/./../%C3%A9//%E6%97%A5%E6%9C%AC%3F%23");
  EXPECT_EQ(signature_of(request), "1dbf8f307bbf46c7bcfeaa231d49b25c918886db0ceb7793b459d9eeab2dfb2a");
}

TEST(s3_signature, escapes_query_values_and_sorts_by_name) {
  const auto request = sign_example(
      {.query = {{"prefix", "a b/é~%2F"}, {"continuation-token", "1Zm9v/YmFy+00=="}, {"a-b", "1"}, {"a", "2"}}});
  EXPECT_EQ(request.url.target, "/?a=2&a-b=1&continuation-token=1Zm9v%2FYmFy%2B00%3D%3D&prefix=a%20b%2F%C3%A9~%252F");
  EXPECT_EQ(signature_of(request), "bbbc0263e0c18595ca4233aa16869529e0052688527b4f7052054db18e9cc221");
}

TEST(s3_signature, covers_the_session_token) {
  const auto request = sign_example({.path = "/test.txt"}, example_bucket, "FQoG/ZXIv+YXdz==");
  EXPECT_EQ(request.fields.find("x-amz-security-token"), "FQoG/ZXIv+YXdz==");
  EXPECT_EQ(signature_of(request), "873f07d408fe8745c3fbd546382fb909827ddf40e07872724ed81a2b43b85380");
}

TEST(s3_signature, collapses_spaces_in_header_values) {
  EXPECT_EQ(signature_of(sign_example({.path = "/test.txt", .fields = {{"X-Amz-Meta-Note", "  a   b "}}})),
            "70e28f118bb4657149de0a08d1964e899fdd4968ec17b9c8aa1257bf50202b08");
}

TEST(s3_signature, the_host_has_its_port_unless_that_is_the_default) {
  const struct {
    std::string_view server, host, signature;
  } cases[] = {
      {"http://s3.test:9000", "s3.test:9000", "95c58028c5629725ba63e5c65541a04e6b4717d1339fec1e229759e64c80ad13"},
      {"http://s3.test:443", "s3.test:443", "da31d0cae302aff6bc60f76f92cc5218fda9badad3566a5d94649696af64fb05"},
      {"https://[fd00::1]:9000", "[fd00::1]:9000", "4fe1414467c3898051f00ea346448062308aababbe874a42340d962d3c040091"},
      {"https://[fd00::1]:443", "[fd00::1]", "49909a0b1bc24d43e267e041bce542da755e63f23997b6443b253304bf2cc227"},
      {"https://[fd00::1%25eth0]", "[fd00::1]", "49909a0b1bc24d43e267e041bce542da755e63f23997b6443b253304bf2cc227"}};
  for (const auto& each : cases) {
    const auto request = sign_example({.path = "/test.txt"}, each.server);
    EXPECT_EQ(request.fields.find("host"), each.host);
    EXPECT_EQ(signature_of(request), each.signature) << each.server;
  }
}

} // namespace
} // namespace troupe::net::s3
