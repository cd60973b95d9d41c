#pragma once
#include "policies/text/error.hpp"
#include <ctime>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

struct ssl_ctx_st;

namespace troupe::net::tls {

struct server_options {
  std::string certificate_pem; ///< leaf first, then intermediates
  std::string key_pem;
  std::string client_ca_pem;                       ///< empty: no client certificate is asked for
  std::vector<std::string> alpn{"h2", "http/1.1"}; ///< in order of preference
  /// False as in Kubernetes' API server: the handshake succeeds without or with a wrong certificate and the identity
  /// says so. True: such a peer is refused.
  bool require_client_certificate = false;
};

struct client_options {
  std::string ca_pem;          ///< empty with `verify`: the system's trust store
  std::string certificate_pem; ///< empty: none is sent
  std::string key_pem;
  bool verify = true;
  std::vector<std::string> alpn; ///< empty: no ALPN
  bool any_name = false;         ///< with `verify`: a server of the CA is enough, whatever its certificate calls it
};

/// For programs of one kind that prove themselves to each other, whoever of them connects.
struct mutual_options {
  std::string certificate_pem, key_pem;
  std::string ca_pem;              ///< of both sides
  std::vector<std::string> knows;  ///< ALPN, as a server: a client that offers something else goes on without
  std::vector<std::string> offers; ///< ALPN, as a client
};

/// TLS settings shared by many connections: a cheap handle to a reference-counted, immutable OpenSSL context.
/// TLS 1.2 and 1.3 only; idle connections release their buffers; no session tickets.
class context {
public:
  /// The error is a sentence that names the item that could not be read.
  [[nodiscard]] static error_or<context> server(const server_options& options);
  [[nodiscard]] static error_or<context> client(const client_options& options);
  /// TLS 1.3 alone. The peer must have a certificate of the CA, with whatever name; connections keep their buffers.
  [[nodiscard]] static error_or<context> mutual(const mutual_options& options);

  [[nodiscard]] ssl_ctx_st* native() const noexcept { return ctx_.get(); }
  /// Whether a client looks at the server's name.
  [[nodiscard]] bool verifies_name() const noexcept { return verifies_name_; }

private:
  context(std::shared_ptr<ssl_ctx_st> ctx, bool verifies_name) : ctx_(std::move(ctx)), verifies_name_(verifies_name) {}
  std::shared_ptr<ssl_ctx_st> ctx_;
  bool verifies_name_ = false;
};

/// Sets the clock by which all contexts of this process verify certificates. Null restores the system's clock.
void set_verification_clock(std::time_t (*now)());

/// Returns the file with the CA certificates that this host trusts: SSL_CERT_FILE, or else the file of its
/// distribution. A host without one gets the release bundle's file, unless SSL_CERT_DIR is set. The result may be
/// empty. Tests pass the directory that stands in for the host's root.
[[nodiscard]] std::string system_authorities_file(const std::string& root = {});

} // namespace troupe::net::tls
