#include "net/certificates/certificate.hpp"
#include "net/tls/channel.hpp"
#include <fcntl.h>
#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <random>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::net::tls {
namespace {

struct authority {
  certificates::random_source random = certificates::system_random();
  certificates::validity when{std::chrono::system_clock::now()};
  certificates::credential ca = certificates::make_authority("ca", when, random).value();
  certificates::credential server =
      make({.common_name = "s", .dns_names = {"localhost"}, .ip_addresses = {"127.0.0.1"}, .server = true});
  certificates::credential make(const certificates::certificate_request& what) const {
    return certificates::issue(ca, what, when, random).value();
  }
  server_options serving() const {
    server_options options;
    options.certificate_pem = server.certificate_pem;
    options.key_pem = server.key.private_pem();
    options.client_ca_pem = ca.certificate_pem;
    return options;
  }
  client_options asking() const {
    client_options options;
    options.ca_pem = ca.certificate_pem;
    return options;
  }
};

/// Two ends of a socket, driven by turns.
struct pair {
  int ends[2] = {-1, -1};
  std::unique_ptr<channel> server, client;
  progress server_state = progress::want_read, client_state = progress::want_read;

  pair(const server_options& serving, const client_options& asking, const std::string& name)
      : pair(context::server(serving).value(), context::client(asking).value(), name) {}
  pair(const context& serving, const context& asking, const std::string& name) {
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    server = std::make_unique<channel>(ends[0], serving, role::server);
    client = std::make_unique<channel>(ends[1], asking, role::client, name);
  }
  ~pair() {
    for (const int each : ends) ::close(each);
  }
  bool shake() {
    const auto waits = [](progress state) { return state == progress::want_read || state == progress::want_write; };
    for (int i = 0; i < 20 && (waits(server_state) || waits(client_state)); ++i) {
      if (waits(client_state)) client_state = client->handshake();
      if (waits(server_state)) server_state = server->handshake();
    }
    return server_state == progress::done && client_state == progress::done;
  }
};

const authority& ours() {
  static const authority made;
  return made;
}

/// Turns a self-signed CA certificate into an intermediate of `root`.
std::string cross_signed(const std::string& certificate_pem, const certificates::credential& root) {
  const auto text = certificate_pem + root.certificate_pem + root.key.private_pem();
  const std::unique_ptr<BIO, decltype(&BIO_free)> in(BIO_new_mem_buf(text.c_str(), -1), BIO_free),
      out(BIO_new(BIO_s_mem()), BIO_free);
  const auto next = [&] {
    return std::shared_ptr<X509>(PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr), X509_free);
  };
  const auto subject = next(), issuer = next();
  const std::shared_ptr<EVP_PKEY> key(PEM_read_bio_PrivateKey(in.get(), nullptr, nullptr, nullptr), EVP_PKEY_free);
  X509_set_issuer_name(subject.get(), X509_get_subject_name(issuer.get()));
  X509_sign(subject.get(), key.get(), EVP_sha256());
  PEM_write_bio_X509(out.get(), subject.get());
  char* data = nullptr;
  const auto size = BIO_get_mem_data(out.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

TEST(channel, every_certificate_of_a_bundle_is_a_trust_anchor) {
  const auto root = certificates::make_authority("root", ours().when, ours().random).value();
  const auto intermediate = cross_signed(ours().ca.certificate_pem, root);
  const auto trusts = [&](const std::string& bundle, const std::string& chain, const std::string& name = "localhost") {
    auto serving = ours().serving();
    serving.certificate_pem += chain;
    return pair(serving, {.ca_pem = bundle}, name).shake();
  };
  const auto& leaf = ours().server.certificate_pem;
  for (const auto& chain : {std::string(), intermediate, ours().ca.certificate_pem}) {
    EXPECT_TRUE(trusts(intermediate, chain));
    EXPECT_TRUE(trusts(leaf, chain));
  }
  EXPECT_TRUE(trusts("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n" + leaf + "text", ""));
  EXPECT_FALSE(trusts(leaf, "", "other.test"));
  const auto sibling = ours().make({.common_name = "s", .dns_names = {"localhost"}, .server = true});
  EXPECT_FALSE(trusts(sibling.certificate_pem, intermediate));
}

TEST(channel, carries_bytes_and_the_chosen_protocol) {
  auto asking = ours().asking();
  asking.alpn = {"http/1.1", "h2"};
  pair p(ours().serving(), asking, "localhost");
  ASSERT_TRUE(p.shake()) << p.client->error() << p.server->error();
  EXPECT_EQ(p.server->alpn(), "h2");
  EXPECT_EQ(p.client->alpn(), "h2");
  EXPECT_EQ(p.client->write("hello").bytes, 5U);
  char into[100];
  const auto got = p.server->read(into);
  EXPECT_EQ(std::string_view(into, got.bytes), "hello");
  EXPECT_EQ(p.server->read(into).state, progress::want_read);
  p.client->shutdown();
  EXPECT_EQ(p.server->read(into).state, progress::end);
}

TEST(channel, without_alpn_there_is_no_protocol_and_a_foreign_one_is_refused) {
  pair none(ours().serving(), ours().asking(), "localhost");
  ASSERT_TRUE(none.shake());
  EXPECT_EQ(none.server->alpn(), "");
  auto asking = ours().asking();
  asking.alpn = {"imap"};
  pair foreign(ours().serving(), asking, "localhost");
  EXPECT_FALSE(foreign.shake());
}

TEST(channel, clients_check_names_and_addresses) {
  const std::pair<const char*, bool> cases[] = {
      {"localhost", true}, {"127.0.0.1", true}, {"other", false}, {"127.0.0.2", false}};
  for (const auto& [name, good] : cases) {
    pair p(ours().serving(), ours().asking(), name);
    EXPECT_EQ(p.shake(), good) << name;
  }
  auto careless = ours().asking();
  careless.verify = false;
  pair p(ours().serving(), careless, "other");
  EXPECT_TRUE(p.shake());
}

TEST(channel, a_client_certificate_is_an_identity_verified_or_not) {
  const authority other;
  const certificates::certificate_request user{
      .common_name = "bob", .organizations = {"a", "b"}, .dns_names = {"b.example"}, .client = true};
  const certificates::certificate_request wrong_use{
      .common_name = "bob", .organizations = {"a", "b"}, .dns_names = {"b.example"}, .server = true};
  const certificates::validity past{std::chrono::system_clock::now() - std::chrono::hours(48), std::chrono::hours(1)};
  struct identity_case { const char* name; certificates::credential who; bool verified; };
  const identity_case cases[] = {
      {"ours", ours().make(user), true},
      {"of another authority", other.make(user), false},
      {"for another purpose", ours().make(wrong_use), false},
      {"expired", certificates::issue(ours().ca, user, past, ours().random).value(), false},
  };
  for (const auto& each : cases) {
    auto asking = ours().asking();
    asking.certificate_pem = each.who.certificate_pem;
    asking.key_pem = each.who.key.private_pem();
    pair p(ours().serving(), asking, "localhost");
    ASSERT_TRUE(p.shake()) << each.name;
    const auto who = p.server->peer();
    EXPECT_TRUE(who.presented) << each.name;
    EXPECT_EQ(who.verified, each.verified) << each.name;
    EXPECT_EQ(who.error.empty(), each.verified) << each.name;
    EXPECT_EQ(who.common_name, "bob");
    EXPECT_EQ(who.organizations, (std::vector<std::string>{"a", "b"}));
    EXPECT_EQ(who.dns_names, (std::vector<std::string>{"b.example"}));
    auto strict = ours().serving();
    strict.require_client_certificate = true;
    pair demanding(strict, asking, "localhost");
    demanding.shake();
    EXPECT_EQ(demanding.server_state == progress::done, each.verified) << each.name;
  }
  pair anonymous(ours().serving(), ours().asking(), "localhost");
  ASSERT_TRUE(anonymous.shake());
  EXPECT_FALSE(anonymous.server->peer().presented);
}

TEST(channel, programs_of_one_kind_prove_themselves_to_each_other) {
  const auto options = [](const authority& home, const std::string& name, std::vector<std::string> offers) {
    const auto own = home.make({.common_name = name, .server = true, .client = true});
    return mutual_options{own.certificate_pem, own.key.private_pem(), home.ca.certificate_pem, {"x", "y"}, offers};
  };
  const auto a = context::mutual(options(ours(), "a", {"y"})).value();
  const auto b = context::mutual(options(ours(), "b", {"z"})).value();
  for (const auto& [server, client, agreed] : {std::tuple(a, b, ""), std::tuple(b, a, "y")}) {
    pair p(server, client, "");
    ASSERT_TRUE(p.shake()) << p.client->error() << p.server->error();
    EXPECT_EQ(p.server->alpn(), agreed) << "who offers something unknown goes on without";
    EXPECT_EQ(p.server->peer().common_name + p.client->peer().common_name, *agreed ? "ab" : "ba");
  }
  const authority others;
  auto forged = options(others, "a", {});
  forged.ca_pem = ours().ca.certificate_pem;
  pair by_client(context::mutual(forged).value(), a, ""), by_server(a, context::mutual(forged).value(), "");
  EXPECT_FALSE(by_client.shake());
  EXPECT_FALSE(by_server.shake());
}

TEST(channel, writes_several_records_at_once_and_keeps_their_order_on_a_full_socket) {
  pair both(ours().serving(), ours().asking(), "localhost");
  ASSERT_TRUE(both.shake());
  std::string input, received, into(16 << 10, '\0');
  while (input.size() < (8U << 20)) input += std::to_string(input.size());
  std::size_t sent = both.server->write(input).bytes, offered = 0, stalls = 0;
  ASSERT_EQ(sent, 64U << 10);
  std::minstd_rand random(1);
  while (received.size() < input.size()) {
    offered += 1 + random() % 30'000; // A retry offers more, so it can turn a single record into a batch.
    if (sent < input.size()) {
      const auto wrote = both.server->write(std::string_view(input).substr(sent, offered));
      sent += wrote.bytes;
      if (wrote.state == progress::done) {
        offered = 0;
        continue;
      }
      ASSERT_EQ(wrote.state, progress::want_write);
      ++stalls;
    }
    const auto got = both.client->read(into);
    ASSERT_EQ(got.state, progress::done) << both.client->error();
    received.append(into, 0, got.bytes);
  }
  EXPECT_GT(stalls, 0U);
  EXPECT_TRUE(received == input);
}

TEST(channel, plain_sockets_behave_alike) {
  int ends[2];
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
  channel a(ends[0]), b(ends[1]);
  char into[10];
  EXPECT_EQ(a.handshake(), progress::done);
  EXPECT_EQ(b.read(into).state, progress::want_read);
  EXPECT_EQ(a.write("hi").bytes, 2U);
  EXPECT_EQ(b.read(into).bytes, 2U);
  a.shutdown();
  EXPECT_EQ(b.read(into).state, progress::end);
  const std::string much(1 << 20, 'x');
  progress state = progress::done;
  while (state == progress::done) state = b.write(much).state;
  EXPECT_EQ(state, progress::want_write);
  for (const int each : ends) ::close(each);
}

} // namespace
} // namespace troupe::net::tls
