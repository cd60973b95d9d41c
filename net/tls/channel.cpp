#include "net/tls/channel.hpp"
#include "net/tls/openssl.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <ctime>
#include <memory>
#include <openssl/bio.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

namespace troupe::net::tls {

namespace {

std::vector<std::string> uids_of(const X509_NAME* subject) {
  static const std::unique_ptr<ASN1_OBJECT, decltype(&ASN1_OBJECT_free)> attribute(
      OBJ_txt2obj("1.3.6.1.4.1.57683.2", 1), ASN1_OBJECT_free);
  std::vector<std::string> out;
  for (int at = -1; (at = X509_NAME_get_index_by_OBJ(subject, attribute.get(), at)) >= 0;) {
    const auto* value = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at));
    out.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
                     static_cast<std::size_t>(ASN1_STRING_length(value)));
  }
  return out;
}

/// `SSL_get_error` needs an empty queue. Clearing it visits all of its slots, even if none is used.
void clear_earlier_errors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
  errno = 0;
}

/// The records of one large write, which share a system call. It is attached to the BIO until they are sent.
struct record_batch {
  static constexpr std::size_t plain_max = 64 << 10;
  std::string unsent;
  std::size_t plain_bytes = 0; ///< Encrypted, but not yet reported as written
  bool is_open = true;
};

record_batch* batch_of(BIO* bio) { return static_cast<record_batch*>(BIO_get_app_data(bio)); }

void drop_batch(BIO* bio) {
  const std::unique_ptr<record_batch> batch(batch_of(bio));
  if (batch) BIO_set_app_data(bio, nullptr);
}

/// Returns the result of `SSL_write_ex`. After a success, the BIO has a batch.
int encrypt_batch(SSL* ssl, std::string_view bytes) {
  auto* const bio = SSL_get_rbio(ssl);
  auto created = std::make_unique<record_batch>();
  // The BIO must not throw, so this covers the overhead of the smallest records that a peer can negotiate.
  created->unsent.reserve(bytes.size() + bytes.size() / 8);
  if (BIO_set_app_data(bio, created.get()) != 1) throw std::bad_alloc();
  auto* const batch = created.release();
  SSL_clear_mode(ssl, SSL_MODE_ENABLE_PARTIAL_WRITE);
  const auto result = SSL_write_ex(ssl, bytes.data(), bytes.size(), &batch->plain_bytes);
  SSL_set_mode(ssl, SSL_MODE_ENABLE_PARTIAL_WRITE);
  batch->is_open = false;
  if (result != 1) drop_batch(bio);
  return result;
}

/// Reports no progress until the kernel has the whole batch, so a caller never waits with bytes left here.
outcome send_batch(BIO* bio, int socket, std::size_t offered, std::string& reason) {
  auto& batch = *batch_of(bio);
  while (!batch.unsent.empty()) {
    const auto n = ::send(socket, batch.unsent.data(), batch.unsent.size(), MSG_NOSIGNAL);
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) return {progress::want_write};
    if (n < 0) {
      reason = std::strerror(errno);
      return {progress::failed};
    }
    batch.unsent.erase(0, static_cast<std::size_t>(n));
  }
  const auto reported = std::min(offered, batch.plain_bytes);
  batch.plain_bytes -= reported;
  if (batch.plain_bytes == 0) drop_batch(bio);
  return {progress::done, reported};
}

} // namespace

channel::channel(int descriptor) noexcept : descriptor_(descriptor) {}

channel::channel(int descriptor, const context& settings, role side, const std::string& peer_name)
    : descriptor_(descriptor), ssl_(SSL_new(settings.native())) {
  if (ssl_ == nullptr) throw std::bad_alloc();
  auto* bio = BIO_new(socket_bio());
  BIO_set_data(bio, reinterpret_cast<void*>(static_cast<std::intptr_t>(descriptor)));
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);
  if (side == role::server) {
    SSL_set_accept_state(ssl_);
    return;
  }
  SSL_set_connect_state(ssl_);
  if (peer_name.empty()) return;
  const bool address = text::parse_strict_ip(peer_name).has_value();
  if (!address) SSL_set_tlsext_host_name(ssl_, peer_name.c_str());
  if (!settings.verifies_name()) return;
  if (address) X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl_), peer_name.c_str());
  else SSL_set1_host(ssl_, peer_name.c_str());
}

channel::~channel() {
  if (ssl_ != nullptr) drop_batch(SSL_get_rbio(ssl_));
  SSL_free(ssl_);
}

progress channel::translate(int result) {
  switch (SSL_get_error(ssl_, result)) {
    case SSL_ERROR_WANT_READ: return progress::want_read;
    case SSL_ERROR_WANT_WRITE: return progress::want_write;
    case SSL_ERROR_ZERO_RETURN: return progress::end;
    case SSL_ERROR_SYSCALL:
      error_ = errno != 0 ? std::strerror(errno) : "connection closed";
      ERR_clear_error();
      return progress::failed;
    default: {
      const auto verify = SSL_get_verify_result(ssl_);
      error_ = take_error();
      if (verify != X509_V_OK && SSL_in_init(ssl_)) error_ = X509_verify_cert_error_string(verify);
      return progress::failed;
    }
  }
}

progress channel::handshake() {
  if (ssl_ == nullptr) return progress::done;
  clear_earlier_errors();
  const auto result = SSL_do_handshake(ssl_);
  return result == 1 ? progress::done : translate(result);
}

outcome channel::read(std::span<char> into) {
  if (ssl_ == nullptr) {
    const auto n = ::recv(descriptor_, into.data(), into.size(), 0);
    if (n > 0) return {progress::done, static_cast<std::size_t>(n)};
    if (n == 0) return {progress::end};
    if (errno == EAGAIN || errno == EINTR) return {progress::want_read};
    error_ = std::strerror(errno);
    return {progress::failed};
  }
  clear_earlier_errors();
  std::size_t n = 0;
  const auto result = SSL_read_ex(ssl_, into.data(), into.size(), &n);
  if (result == 1) return {progress::done, n};
  return {translate(result)};
}

outcome channel::write(std::string_view bytes) {
  if (ssl_ == nullptr) {
    const auto n = ::send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (n >= 0) return {progress::done, static_cast<std::size_t>(n)};
    if (errno == EAGAIN || errno == EINTR) return {progress::want_write};
    error_ = std::strerror(errno);
    return {progress::failed};
  }
  clear_earlier_errors();
  auto* const bio = SSL_get_rbio(ssl_);
  if (bytes.size() > SSL3_RT_MAX_PLAIN_LENGTH && !batch_of(bio) && SSL_is_init_finished(ssl_)) {
    const auto encrypted = encrypt_batch(ssl_, bytes.substr(0, record_batch::plain_max));
    if (encrypted != 1) return {translate(encrypted)};
  }
  if (batch_of(bio)) return send_batch(bio, descriptor_, bytes.size(), error_);
  std::size_t n = 0;
  const auto result = SSL_write_ex(ssl_, bytes.data(), bytes.size(), &n);
  if (result == 1) return {progress::done, n};
  return {translate(result)};
}

bool channel::has_buffered() const noexcept { return ssl_ != nullptr && SSL_has_pending(ssl_) == 1; }

void channel::shutdown() noexcept {
  if (ssl_ != nullptr && SSL_is_init_finished(ssl_)) {
    ERR_clear_error();
    SSL_shutdown(ssl_);
    ERR_clear_error();
  }
  ::shutdown(descriptor_, SHUT_WR);
}

std::string_view channel::alpn() const noexcept {
  if (ssl_ == nullptr) return {};
  const unsigned char* name = nullptr;
  unsigned size = 0;
  SSL_get0_alpn_selected(ssl_, &name, &size);
  return {reinterpret_cast<const char*>(name), size};
}

identity channel::peer() const {
  identity who;
  auto* certificate = ssl_ == nullptr ? nullptr : SSL_get0_peer_certificate(ssl_);
  if (certificate == nullptr) return who;
  who.presented = true;
  const auto result = SSL_get_verify_result(ssl_);
  // Without a verify mode nothing was checked, and OpenSSL still says "ok".
  who.verified = result == X509_V_OK && (SSL_get_verify_mode(ssl_) & SSL_VERIFY_PEER) != 0;
  if (!who.verified) who.error = result == X509_V_OK ? "not checked" : X509_verify_cert_error_string(result);
  auto* subject = X509_get_subject_name(certificate);
  who.common_name = common_name_of(subject);
  who.organizations = organizations_of(subject);
  who.dns_names = names_of_type(alternative_names(certificate), GEN_DNS);
  who.uids = uids_of(subject);
  if (std::tm end{}; ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1) who.not_after = timegm(&end);
  return who;
}

bool channel::is_revoked_by(const context& current) const {
  if (ssl_ == nullptr || SSL_get_SSL_CTX(ssl_) == current.native() || !peer().verified) return false;
  const std::unique_ptr<X509_STORE_CTX, releaser<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
  if (!check || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(current.native()),
                                    SSL_get0_peer_certificate(ssl_), SSL_get_peer_cert_chain(ssl_)) != 1)
    return true;
  // A connection may outlive the certificate that opened it.
  X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
  const bool trusted = X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  return !trusted;
}

std::string channel::peer_certificate_pem() const {
  auto* certificate = ssl_ == nullptr ? nullptr : SSL_get0_peer_certificate(ssl_);
  return certificate == nullptr ? std::string() : to_pem(certificate);
}

namespace {

int descriptor(BIO* bio) { return static_cast<int>(reinterpret_cast<std::intptr_t>(BIO_get_data(bio))); }

int read(BIO* bio, char* into, int size) {
  BIO_clear_retry_flags(bio);
  const auto n = ::recv(descriptor(bio), into, static_cast<std::size_t>(size), 0);
  if (n < 0 && (errno == EAGAIN || errno == EINTR)) BIO_set_retry_read(bio);
  if (n == 0) BIO_set_flags(bio, BIO_FLAGS_IN_EOF);
  return static_cast<int>(n);
}

int write(BIO* bio, const char* from, int size) {
  BIO_clear_retry_flags(bio);
  if (auto* const batch = batch_of(bio)) {
    // An alert must not overtake the batch.
    if (!batch->is_open) return BIO_set_retry_write(bio), -1;
    batch->unsent.append(from, static_cast<std::size_t>(size));
    return size;
  }
  const auto n = ::send(descriptor(bio), from, static_cast<std::size_t>(size), MSG_NOSIGNAL);
  if (n < 0 && (errno == EAGAIN || errno == EINTR)) BIO_set_retry_write(bio);
  return static_cast<int>(n);
}

long control(BIO* bio, int command, long, void*) {
  if (command == BIO_CTRL_EOF) return BIO_test_flags(bio, BIO_FLAGS_IN_EOF) != 0;
  return command == BIO_CTRL_FLUSH || command == BIO_CTRL_DUP;
}

} // namespace

bio_method_st* socket_bio() {
  static BIO_METHOD* const method = [] {
    auto* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket");
    BIO_meth_set_read(made, &read);
    BIO_meth_set_write(made, &write);
    BIO_meth_set_ctrl(made, &control);
    return made;
  }();
  return method;
}

} // namespace troupe::net::tls
