#include "net/tls/carried.hpp"
#include "net/tls/openssl.hpp"
#include <array>
#include <new>
#include <openssl/ssl.h>
#include <utility>

namespace troupe::net::tls {

carried::carried(const context& settings, const std::string& server_name) : ssl_(SSL_new(settings.native())) {
  auto *in = BIO_new(BIO_s_mem()), *out = BIO_new(BIO_s_mem());
  if (ssl_ == nullptr || in == nullptr || out == nullptr) throw std::bad_alloc();
  SSL_set_bio(ssl_, in, out);
  SSL_set_connect_state(ssl_);
  if (!server_name.empty()) {
    SSL_set_tlsext_host_name(ssl_, server_name.c_str());
    if (settings.verifies_name()) SSL_set1_host(ssl_, server_name.c_str());
  }
  (void)advance(); // The first words are the client's.
}

carried::~carried() { SSL_free(ssl_); }

/// True if OpenSSL only waits for the peer.
bool carried::goes_on(int result) {
  const auto why = SSL_get_error(ssl_, result);
  if (why == SSL_ERROR_WANT_READ || why == SSL_ERROR_ZERO_RETURN) return true;
  error_ = take_error();
  return false;
}

bool carried::advance() {
  ERR_clear_error();
  if (const auto result = SSL_do_handshake(ssl_); result != 1) return goes_on(result);
  return waiting_.empty() || send(std::exchange(waiting_, {}));
}

bool carried::received(std::string_view bytes, std::string& plain) {
  if (!error_.empty()) return false;
  if (BIO_write(SSL_get_rbio(ssl_), bytes.data(), static_cast<int>(bytes.size())) != static_cast<int>(bytes.size()))
    throw std::bad_alloc();
  if (!advance()) return false;
  if (!SSL_is_init_finished(ssl_)) return true;
  std::array<char, std::size_t{16} * 1024> piece;
  for (;;) {
    ERR_clear_error();
    std::size_t n = 0;
    const auto result = SSL_read_ex(ssl_, piece.data(), piece.size(), &n);
    if (result != 1) return goes_on(result);
    plain.append(piece.data(), n);
  }
}

bool carried::send(std::string_view plain) {
  if (!error_.empty()) return false;
  if (!SSL_is_init_finished(ssl_)) {
    waiting_ += plain;
    return true;
  }
  while (!plain.empty()) {
    ERR_clear_error();
    std::size_t n = 0;
    const auto result = SSL_write_ex(ssl_, plain.data(), plain.size(), &n);
    if (result != 1) return goes_on(result);
    plain.remove_prefix(n);
  }
  return true;
}

std::string carried::output() {
  auto* from = SSL_get_wbio(ssl_);
  std::string out(BIO_ctrl_pending(from), '\0');
  if (!out.empty()) BIO_read(from, out.data(), static_cast<int>(out.size()));
  return out;
}

} // namespace troupe::net::tls
