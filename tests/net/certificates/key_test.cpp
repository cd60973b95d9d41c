#include "net/certificates/key.hpp"
#include <cstdio>
#include <fstream>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::net::certificates {
namespace {

std::string run(const std::string& command) {
  std::string out;
  auto* pipe = ::popen(command.c_str(), "r");
  for (int c = std::fgetc(pipe); c != EOF; c = std::fgetc(pipe)) out += static_cast<char>(c);
  ::pclose(pipe);
  return out;
}

TEST(key, rejects_a_truncated_ec_key) {
  const auto pem = key::make_ec().value().private_pem();
  const auto footer = pem.find("\n-----END");
  for (std::size_t size = 0; size + 8 < footer; size += 13) {
    EXPECT_FALSE(key::from_pem(pem.substr(0, size)).has_value()) << size;
    EXPECT_FALSE(key::from_pem(pem.substr(0, size) + pem.substr(footer)).has_value()) << size;
  }
}

TEST(key, survives_a_trip_through_pem) {
  for (const auto& made : {key::make_ec().value(), key::make_rsa().value()}) {
    const auto read = key::from_pem(made.private_pem());
    ASSERT_TRUE(read.has_value());
    EXPECT_TRUE(read->is_private());
    EXPECT_EQ(read->id(), made.id());
    const auto shown = key::from_pem(made.public_pem());
    ASSERT_TRUE(shown.has_value());
    EXPECT_FALSE(shown->is_private());
    EXPECT_EQ(shown->id(), made.id());
  }
}

TEST(key, an_encrypted_key_is_rejected_without_a_prompt) {
  const auto pem = run("openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -aes128 -pass pass:secret");
  ASSERT_NE(pem.find("ENCRYPTED"), std::string::npos);
  const auto read_with_passphrase_on_stdin = [&] {
    ::setsid(); // Without a terminal, OpenSSL would read standard input.
    ::dup2(::fileno(::popen("echo secret", "r")), 0);
    std::_Exit(key::from_pem(pem) ? 1 : 0);
  };
  EXPECT_EXIT(read_with_passphrase_on_stdin(), testing::ExitedWithCode(0), "");
}

// The fabric8 client for Java reads no other form.
TEST(key, is_written_in_the_form_of_its_kind) {
  EXPECT_TRUE(key::make_ec()->private_pem().starts_with("-----BEGIN EC PRIVATE KEY-----\n"));
  EXPECT_TRUE(key::make_rsa()->private_pem().starts_with("-----BEGIN RSA PRIVATE KEY-----\n"));
}

TEST(key, reads_every_form) {
  const auto written = run("openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 2>/dev/null");
  ASSERT_TRUE(written.starts_with("-----BEGIN PRIVATE KEY-----\n"));
  const auto read = key::from_pem(written).value();
  EXPECT_EQ(key::from_pem(read.private_pem())->secret_number(), read.secret_number());
}

TEST(key, its_id_is_what_openssl_computes) {
  const auto made = key::make_ec().value();
  const auto file = ::testing::TempDir() + "troupe-key";
  std::ofstream(file) << made.public_pem();
  const auto expected = run("openssl pkey -pubin -in " + file +
                            " -outform der | openssl dgst -sha256 -binary | base64 | tr '+/' '-_' | tr -d '=\n'");
  EXPECT_EQ(made.id(), expected);
  std::remove(file.c_str());
}

TEST(key, refuses_what_we_do_not_use) {
  EXPECT_EQ(key::from_pem("no key").error().code(), error_code::invalid_argument);
  EXPECT_EQ(key::from_pem(run("openssl genpkey -algorithm ed25519 2>/dev/null")).error().code(),
            error_code::unsupported);
  EXPECT_EQ(key::from_pem(run("openssl ecparam -name secp384r1 -genkey -noout 2>/dev/null")).error().code(),
            error_code::unsupported);
  EXPECT_EQ(key::from_pem(run("openssl genrsa 1024 2>/dev/null")).error().code(), error_code::unsupported);
  EXPECT_TRUE(key::from_pem(run("openssl ecparam -name prime256v1 -genkey -noout 2>/dev/null")).has_value());
}

TEST(key, a_derived_one_is_the_same_for_the_same_purpose_and_whole) {
  const auto own = key::make_ec().value(), derived = own.derived("a").value();
  EXPECT_EQ(key::from_pem(own.private_pem())->derived("a")->id(), derived.id());
  EXPECT_NE(own.derived("b")->id(), derived.id());
  EXPECT_NE(own.id(), derived.id());
  EXPECT_EQ(key::from_pem(derived.private_pem())->id(), derived.id());
  EXPECT_FALSE(key::from_pem(own.public_pem())->derived("a"));
}

} // namespace
} // namespace troupe::net::certificates
