#include "net/curl/transfer.hpp"
#include "net/curl/url.hpp"
#include "net/http/message.hpp"
#include "policies/text/strings.hpp"
#include <cstdio>
#include <cstdlib>
#include <fmt/format.h>
#include <netdb.h>
#include <openssl/ssl.h>
#include <system_error>
#include <utility>

namespace troupe::net::curl {

namespace {

constexpr std::size_t head_bytes_max = 256 << 10;

std::string environment_variable(const char* name) {
  const auto* value = std::getenv(name);
  return value ? value : "";
}

/// Gives libcurl's context for a new connection our trust store and client certificate. Sharing the store saves
/// parsing the CA bundle for each connection, which takes tens of milliseconds for the system's.
CURLcode apply_trust(CURL*, void* target, void* source) noexcept {
  auto *to = static_cast<SSL_CTX*>(target), *from = static_cast<SSL_CTX*>(source);
  if (SSL_CTX_set1_verify_cert_store(to, SSL_CTX_get_cert_store(from)) != 1) return CURLE_SSL_CACERT_BADFILE;
  auto* certificate = SSL_CTX_get0_certificate(from);
  if (!certificate) return CURLE_OK;
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(from, static_cast<void*>(&chain));
  const bool used = SSL_CTX_use_cert_and_key(to, certificate, SSL_CTX_get0_privatekey(from), chain, 1) == 1;
  return used ? CURLE_OK : CURLE_SSL_CERTPROBLEM;
}

/// Go begins the text of a system error with a lower-case letter.
std::string system_error_text(long number) {
  auto out = std::generic_category().message(static_cast<int>(number));
  if (!out.empty()) out[0] = text::to_lower(out[0]);
  return out;
}

} // namespace

multi_handle make_multi(long idle_connections_max) {
  static const auto initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  multi_handle out(initialized == CURLE_OK ? curl_multi_init() : nullptr, curl_multi_cleanup);
  if (!out) throw std::bad_alloc();
  curl_multi_setopt(out.get(), CURLMOPT_MAXCONNECTS, idle_connections_max);
  return out;
}

transfer::transfer(CURLM* multi, CURLSH* cache, request what, tls::context trust, std::size_t body_max)
    : multi_(multi), request_(std::move(what)), trust_(std::move(trust)), body_max_(body_max),
      proxy_(proxy_for(request_.url, environment_variable)) {
  auto code = easy_ ? add_headers() : CURLE_OUT_OF_MEMORY;
  if (code == CURLE_OK) code = configure(cache);
  if (code == CURLE_OK) code = configure_content();
  if (code == CURLE_OK && curl_multi_add_handle(multi_, easy_.get()) != CURLM_OK) code = CURLE_FAILED_INIT;
  if (code != CURLE_OK) outcome = tl::unexpected(error_for(code));
}

transfer::~transfer() {
  if (easy_) curl_multi_remove_handle(multi_, easy_.get());
}

CURLcode transfer::add_headers() {
  const auto append = [this](const std::string& line) {
    auto* longer = curl_slist_append(fields_.get(), line.c_str());
    if (!fields_) fields_.reset(longer);
    return longer != nullptr;
  };
  for (const auto [name, value] : request_.fields) {
    // For libcurl "Name:" removes a header and "Name;" sends an empty one.
    const auto line = value.empty() ? fmt::format("{};", name) : fmt::format("{}: {}", name, value);
    if (line.find_first_of(std::string_view("\r\n\0", 3)) != std::string::npos) {
      std::snprintf(detail_.data(), detail_.size(), "invalid header field value");
      return CURLE_BAD_FUNCTION_ARGUMENT;
    }
    if (!append(line)) return CURLE_OUT_OF_MEMORY;
  }
  // "Expect: 100-continue" costs a round trip, which pays off only if it lets the server reject a large upload early.
  return request_.stream || append("Expect:") ? CURLE_OK : CURLE_OUT_OF_MEMORY;
}

CURLcode transfer::configure(CURLSH* cache) {
  auto code = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = curl_easy_setopt(easy_.get(), option, value);
  };
  set(CURLOPT_PRIVATE, this);
  set(CURLOPT_ERRORBUFFER, detail_.data());
  set(CURLOPT_SHARE, cache);
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L); // Otherwise aborting a transfer blocks until its name lookup returns.

  set(CURLOPT_URL, text_of(request_.url).c_str());
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_PATH_AS_IS, 1L);
  set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set(CURLOPT_USERAGENT, "troupe");
  set(CURLOPT_HTTPHEADER, fields_.get());
  set(CURLOPT_CUSTOMREQUEST, request_.method.c_str());
  if (request_.method == "HEAD") set(CURLOPT_NOBODY, 1L);

  set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(request_.connect_timeout.count()));
  set(CURLOPT_HAPPY_EYEBALLS_TIMEOUT_MS, 300L);
  set(CURLOPT_DNS_CACHE_TIMEOUT, 0L);
  set(CURLOPT_TCP_KEEPALIVE, 1L);
  set(CURLOPT_OPENSOCKETFUNCTION, &on_socket);
  set(CURLOPT_OPENSOCKETDATA, this);
  // Empty strings keep libcurl from reading the proxy variables itself.
  set(CURLOPT_PROXY, proxy_.c_str());
  set(CURLOPT_NOPROXY, "");
  if (proxy_.starts_with("http://")) set(CURLOPT_PROXYPORT, 80L); // A port in the URL has precedence.
  set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);

  // As in Go, an HTTPS proxy is verified with the same settings as the server.
  const bool verify = SSL_CTX_get_verify_mode(trust_.native()) != SSL_VERIFY_NONE;
  for (const auto option : {CURLOPT_SSL_VERIFYPEER, CURLOPT_PROXY_SSL_VERIFYPEER})
    set(option, verify ? 1L : 0L);
  for (const auto option : {CURLOPT_SSL_VERIFYHOST, CURLOPT_PROXY_SSL_VERIFYHOST})
    set(option, trust_.verifies_name() ? 2L : 0L);
  for (const auto option : {CURLOPT_CAINFO, CURLOPT_CAPATH, CURLOPT_PROXY_CAINFO, CURLOPT_PROXY_CAPATH})
    set(option, static_cast<const char*>(nullptr));
  for (const auto option : {CURLOPT_SSLVERSION, CURLOPT_PROXY_SSLVERSION})
    set(option, long{CURL_SSLVERSION_TLSv1_2});
  set(CURLOPT_SSL_SESSIONID_CACHE, 0L); // A resumed session would skip the verification.
  set(CURLOPT_SSL_CTX_FUNCTION, &apply_trust);
  set(CURLOPT_SSL_CTX_DATA, trust_.native());

  set(CURLOPT_HEADERFUNCTION, &on_header);
  set(CURLOPT_HEADERDATA, this);
  set(CURLOPT_WRITEFUNCTION, &on_body);
  set(CURLOPT_WRITEDATA, this);
  set(CURLOPT_BUFFERSIZE, 64L << 10);
  return code;
}

CURLcode transfer::configure_content() {
  auto code = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = curl_easy_setopt(easy_.get(), option, value);
  };
  if (request_.body) {
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request_.body->size()));
    set(CURLOPT_POSTFIELDS, request_.body->data());
  } else if (request_.stream) {
    set(CURLOPT_UPLOAD, 1L);
    set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(request_.stream->size));
    set(CURLOPT_READFUNCTION, &on_upload);
    set(CURLOPT_READDATA, this);
    set(CURLOPT_FRESH_CONNECT, 1L); // The stream cannot be sent again if an idle connection turns out to be closed.
  }
  return code;
}

long transfer::info(CURLINFO which) const {
  long value = 0;
  curl_easy_getinfo(easy_.get(), which, &value);
  return value;
}

std::size_t transfer::on_header(char* line, std::size_t, std::size_t size, void* self) noexcept try {
  auto& t = *static_cast<transfer*>(self);
  t.head_bytes_ += size;
  if (t.head_bytes_ > head_bytes_max) return CURL_WRITEFUNC_ERROR;
  if (t.head) return size; // Trailers are ignored.
  const auto text = text::trim({line, size});
  if (const auto colon = text.find(':'); colon != std::string_view::npos && !text.starts_with("HTTP/"))
    t.received_.add(text.substr(0, colon), text::trim(text.substr(colon + 1)));
  if (!text.empty()) return size;
  response_head complete{static_cast<int>(t.info(CURLINFO_RESPONSE_CODE)), std::exchange(t.received_, {})};
  if (complete.status >= 200) t.head = std::move(complete);
  return size;
} catch (const std::bad_alloc&) {
  return CURL_WRITEFUNC_ERROR;
}

std::size_t transfer::on_body(char* bytes, std::size_t, std::size_t size, void* self) noexcept try {
  auto& t = *static_cast<transfer*>(self);
  if (!t.head || size > t.body_max_ - t.body.size()) return CURL_WRITEFUNC_ERROR;
  t.body.append(bytes, size);
  return size;
} catch (const std::bad_alloc&) {
  return CURL_WRITEFUNC_ERROR;
}

std::size_t transfer::on_upload(char* to, std::size_t, std::size_t size, void* self) noexcept try {
  auto& t = *static_cast<transfer*>(self);
  if (!t.request_.stream) return CURL_READFUNC_ABORT;
  const auto count = t.request_.stream->read(to, size);
  if (count) {
    t.streamed += *count;
    return *count;
  }
  t.upload_error_ = count.error().message();
  return CURL_READFUNC_ABORT;
} catch (const std::exception&) {
  return CURL_READFUNC_ABORT;
}

curl_socket_t transfer::on_socket(void* self, curlsocktype, curl_sockaddr* address) noexcept {
  auto& dialed = static_cast<transfer*>(self)->dialed_;
  char host[64] = {}, port[8] = {};
  ::getnameinfo(&address->addr, address->addrlen, host, sizeof host, port, sizeof port,
                NI_NUMERICHOST | NI_NUMERICSERV);
  std::snprintf(dialed.data(), dialed.size(), address->family == AF_INET6 ? "[%s]:%s" : "%s:%s", host, port);
  return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

void transfer::collect_outcomes(CURLM* multi) {
  int queued = 0;
  while (const auto* ended = curl_multi_info_read(multi, &queued)) {
    char* self = nullptr;
    curl_easy_getinfo(ended->easy_handle, CURLINFO_PRIVATE, &self);
    auto& t = *reinterpret_cast<transfer*>(self);
    const auto code = ended->data.result == CURLE_OK && !t.head ? CURLE_GOT_NOTHING : ended->data.result;
    t.outcome = code == CURLE_OK ? result<void>() : tl::unexpected(t.error_for(code));
  }
}

error transfer::error_for(CURLcode code) const {
  using kind = error::kind;
  if (!upload_error_.empty()) return {kind::other, upload_error_};
  if (const auto status = static_cast<int>(info(CURLINFO_HTTP_CONNECTCODE)); status >= 300)
    return {kind::connect, fmt::format("proxyconnect: {} {}", status, http::reason_phrase(status))};
  const std::string_view via = proxy_.empty() ? "" : "proxyconnect tcp: ", dialed = dialed_.data();
  const std::string detail = detail_[0] ? detail_.data() : curl_easy_strerror(code);
  switch (code) {
  case CURLE_COULDNT_RESOLVE_HOST:
    return {kind::connect, fmt::format("dial tcp: lookup {}: no such host", request_.url.host)};
  case CURLE_COULDNT_RESOLVE_PROXY:
  case CURLE_COULDNT_CONNECT:
    // libcurl's own message may quote the proxy's URL with its password.
    if (dialed.empty() && !proxy_.empty())
      return {kind::connect, "proxyconnect tcp: cannot resolve the proxy; check HTTPS_PROXY and HTTP_PROXY"};
    if (const auto number = info(CURLINFO_OS_ERRNO))
      return {kind::connect, fmt::format("{}dial tcp {}: connect: {}", via, dialed, system_error_text(number))};
    return {kind::connect, fmt::format("{}dial tcp {}: cannot connect", via, dialed)};
  case CURLE_OPERATION_TIMEDOUT:
    if (dialed.empty()) return {kind::connect, fmt::format("{}dial tcp: lookup: i/o timeout", via)};
    return {kind::connect, fmt::format("{}dial tcp {}: i/o timeout", via, dialed)};
  case CURLE_PEER_FAILED_VERIFICATION:
    return {kind::other, "tls: failed to verify certificate: " + detail};
  case CURLE_SSL_CONNECT_ERROR:
  case CURLE_SSL_CERTPROBLEM:
    return {kind::other, "tls: " + detail};
  case CURLE_GOT_NOTHING:
    return {kind::closed, "EOF"};
  case CURLE_PARTIAL_FILE:
    return {kind::closed, "unexpected EOF"};
  case CURLE_SEND_ERROR:
  case CURLE_RECV_ERROR:
    return {kind::closed, detail};
  case CURLE_UNSUPPORTED_PROTOCOL:
  case CURLE_WEIRD_SERVER_REPLY:
    return {kind::other, "malformed HTTP response: " + detail};
  case CURLE_WRITE_ERROR:
    return {kind::other, "the response is too large"};
  default:
    return {kind::other, detail};
  }
}

} // namespace troupe::net::curl
