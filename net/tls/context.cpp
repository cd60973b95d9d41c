#include "net/tls/context.hpp"
#include "net/process/programs.hpp"
#include "net/tls/openssl.hpp"
#include <atomic>
#include <cstdlib>
#include <fmt/format.h>
#include <memory>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <unistd.h>

namespace troupe::net::tls {

namespace {

error_or<> use_identity(SSL_CTX* ctx, std::string_view certificate_pem, std::string_view key_pem) {
  const auto source = reader(certificate_pem);
  const x509_ptr leaf(PEM_read_bio_X509_AUX(source.get(), nullptr, no_passphrase, nullptr));
  if (!leaf || SSL_CTX_use_certificate(ctx, leaf.get()) != 1)
    return failure(fmt::format("cannot read the certificate: {}", take_error()));
  while (auto* next = PEM_read_bio_X509(source.get(), nullptr, no_passphrase, nullptr))
    if (SSL_CTX_add0_chain_cert(ctx, next) != 1) {
      X509_free(next);
      return failure(fmt::format("cannot use the certificate chain: {}", take_error()));
    }
  ERR_clear_error();
  const auto key = parse_private_key(key_pem);
  if (!key) return failure(fmt::format("cannot read the private key: {}", take_error()));
  if (SSL_CTX_use_PrivateKey(ctx, key.get()) != 1 || SSL_CTX_check_private_key(ctx) != 1)
    return failure(fmt::format("the private key does not match the certificate: {}", take_error()));
  return {};
}

error_or<> trust(SSL_CTX* ctx, std::string_view ca_pem, bool announce) {
  const auto source = reader(ca_pem);
  auto* store = SSL_CTX_get_cert_store(ctx);
  int count = 0;
  while (BIO_pending(source.get()) > 0) {
    const x509_ptr ca(PEM_read_bio_X509(source.get(), nullptr, no_passphrase, nullptr));
    if (!ca) continue; // Go skips a damaged block too, so that it does not hide the certificates after it.
    if (X509_STORE_add_cert(store, ca.get()) != 1 || (announce && SSL_CTX_add_client_CA(ctx, ca.get()) != 1))
      return failure(fmt::format("cannot use the CA certificate: {}", take_error()));
    ++count;
  }
  ERR_clear_error();
  if (count == 0) return failure("no CA certificate found in the PEM text");
  return {};
}

using clock_function = std::time_t (*)();
std::atomic<clock_function> verification_clock{nullptr};

int verify_chain(X509_STORE_CTX* store, void*) {
  if (const auto now = verification_clock.load()) X509_STORE_CTX_set_time(store, 0, now());
  return X509_verify_cert(store) == 1 ? 1 : 0;
}

/// Verifies as usual but lets the handshake go on: the result stays readable by SSL_get_verify_result, and an HTTP 401
/// tells the client more than a broken handshake would.
int record_only(X509_STORE_CTX* store, void*) {
  if (verify_chain(store, nullptr) != 1 && X509_STORE_CTX_get_error(store) == X509_V_OK)
    X509_STORE_CTX_set_error(store, X509_V_ERR_UNSPECIFIED);
  ERR_clear_error();
  return 1;
}

std::string wire_format(const std::vector<std::string>& protocols) {
  std::string wire;
  for (const auto& name : protocols) {
    wire += static_cast<char>(name.size());
    wire += name;
  }
  return wire;
}

int choose_protocol(SSL*, const unsigned char** out, unsigned char* size, const unsigned char* in, unsigned int in_size,
                    void* wire) {
  const auto& ours = *static_cast<const std::string*>(wire);
  const auto chosen =
      SSL_select_next_proto(const_cast<unsigned char**>(out), size, reinterpret_cast<const unsigned char*>(ours.data()),
                            static_cast<unsigned>(ours.size()), in, in_size);
  return chosen == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

int choose_if_known(SSL* ssl, const unsigned char** out, unsigned char* size, const unsigned char* in,
                    unsigned int in_size, void* wire) {
  const auto chosen = choose_protocol(ssl, out, size, in, in_size, wire);
  return chosen == SSL_TLSEXT_ERR_OK ? chosen : SSL_TLSEXT_ERR_NOACK;
}

int protocols_index() {
  static const int index =
      SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, [](void*, void* owned, CRYPTO_EX_DATA*, int, long, void*) {
        delete static_cast<std::string*>(owned);
      });
  return index;
}

void select(SSL_CTX* ctx, const std::vector<std::string>& protocols, SSL_CTX_alpn_select_cb_func choose) {
  // Connections keep the native context alive beyond our handle, and the callback's argument must live as long.
  auto wire = std::make_unique<std::string>(wire_format(protocols));
  SSL_CTX_set_alpn_select_cb(ctx, choose, wire.get());
  SSL_CTX_set_ex_data(ctx, protocols_index(), wire.release());
}

void offer(SSL_CTX* ctx, const std::vector<std::string>& protocols) {
  const auto wire = wire_format(protocols);
  if (wire.empty()) return;
  SSL_CTX_set_alpn_protos(ctx, reinterpret_cast<const unsigned char*>(wire.data()), static_cast<unsigned>(wire.size()));
}

std::shared_ptr<SSL_CTX> make(const SSL_METHOD* method) {
  std::shared_ptr<SSL_CTX> ctx(SSL_CTX_new(method), SSL_CTX_free);
  if (!ctx) return ctx;
  SSL_CTX_set_min_proto_version(ctx.get(), TLS1_2_VERSION);
  SSL_CTX_set_cert_verify_callback(ctx.get(), &verify_chain, nullptr);
  // As in Go, every trusted certificate is a trust anchor. By default OpenSSL accepts only self-signed roots.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(ctx.get()), X509_V_FLAG_PARTIAL_CHAIN);
  SSL_CTX_set_mode(ctx.get(), SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
                                  SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_options(ctx.get(), SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                                     SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_session_cache_mode(ctx.get(), SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(ctx.get(), 0);
  // One system call takes the record header and its body together.
  SSL_CTX_set_read_ahead(ctx.get(), 1);
  // AES-128 costs less than AES-256 and is what Go's servers choose first as well.
  SSL_CTX_set_ciphersuites(ctx.get(), "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
  SSL_CTX_set_cipher_list(ctx.get(), "ECDHE+AESGCM:ECDHE+CHACHA20");
  SSL_CTX_set1_groups_list(ctx.get(), "X25519:P-256:P-384");
  return ctx;
}

/// OpenSSL's own default file is the one of the distribution that built it, and may not exist on this host.
void trust_system(SSL_CTX* ctx) {
  SSL_CTX_set_default_verify_dir(ctx);
  const auto file = system_authorities_file();
  // Without the file, verification fails with the usual error. `troupe doctor` reports the cause.
  if (!file.empty() && SSL_CTX_load_verify_file(ctx, file.c_str()) != 1) ERR_clear_error();
}

} // namespace

error_or<context> context::server(const server_options& options) {
  auto ctx = make(TLS_server_method());
  if (!ctx) return failure(take_error());
  // Clients often leave without close_notify; requests carry their own length, so nothing can be cut off unseen.
  SSL_CTX_set_options(ctx.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
  if (auto ok = use_identity(ctx.get(), options.certificate_pem, options.key_pem); !ok) return failure(ok.error());
  if (!options.alpn.empty()) select(ctx.get(), options.alpn, &choose_protocol);
  if (!options.client_ca_pem.empty()) {
    if (auto ok = trust(ctx.get(), options.client_ca_pem, true); !ok) return failure(ok.error());
    const auto strict = options.require_client_certificate ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
    SSL_CTX_set_verify(ctx.get(), SSL_VERIFY_PEER | strict, nullptr);
    if (!options.require_client_certificate) SSL_CTX_set_cert_verify_callback(ctx.get(), &record_only, nullptr);
  }
  return context(std::move(ctx), options.require_client_certificate);
}

error_or<context> context::client(const client_options& options) {
  auto ctx = make(TLS_client_method());
  if (!ctx) return failure(take_error());
  if (!options.certificate_pem.empty())
    if (auto ok = use_identity(ctx.get(), options.certificate_pem, options.key_pem); !ok) return failure(ok.error());
  if (options.verify) {
    if (options.ca_pem.empty())
      trust_system(ctx.get());
    else if (auto ok = trust(ctx.get(), options.ca_pem, false); !ok)
      return failure(ok.error());
    SSL_CTX_set_verify(ctx.get(), SSL_VERIFY_PEER, nullptr);
  }
  offer(ctx.get(), options.alpn);
  return context(std::move(ctx), options.verify && !options.any_name);
}

error_or<context> context::mutual(const mutual_options& options) {
  auto ctx = make(TLS_method());
  if (auto ok = use_identity(ctx.get(), options.certificate_pem, options.key_pem); !ok) return failure(ok.error());
  if (auto ok = trust(ctx.get(), options.ca_pem, true); !ok) return failure(ok.error());
  SSL_CTX_set_min_proto_version(ctx.get(), TLS1_3_VERSION);
  SSL_CTX_clear_mode(ctx.get(), SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_verify(ctx.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  // Each is a client to some and a server to others with the same certificate.
  SSL_CTX_set_purpose(ctx.get(), X509_PURPOSE_ANY);
  if (!options.knows.empty()) select(ctx.get(), options.knows, &choose_if_known);
  offer(ctx.get(), options.offers);
  return context(std::move(ctx), false);
}

void set_verification_clock(std::time_t (*now)()) { verification_clock = now; }

std::string system_authorities_file(const std::string& root) {
  if (const char* named = std::getenv("SSL_CERT_FILE"); named != nullptr && *named != '\0') return named;
  for (const char* usual : {"/etc/ssl/certs/ca-certificates.crt",                // Debian, Ubuntu, Alpine, Arch, NixOS
                            "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", // RHEL, Fedora
                            "/etc/pki/tls/certs/ca-bundle.crt",                  // Amazon Linux, Photon OS
                            "/etc/ssl/ca-bundle.pem",                            // SUSE
                            "/etc/ssl/cert.pem"})                                // OpenWrt, Void
    if (auto path = root + usual; ::access(path.c_str(), F_OK) == 0) return path;
  return std::getenv("SSL_CERT_DIR") != nullptr ? "" : process::bundled("share/ca-certificates.crt");
}

} // namespace troupe::net::tls
