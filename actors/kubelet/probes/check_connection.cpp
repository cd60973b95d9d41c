#include "actors/kubelet/probes/check_connection.hpp"
#include <algorithm>
#include <cerrno>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::actors::kubelet {

check_connection::~check_connection() {
  ssl_.reset();
  if (fd_ >= 0) ::close(fd_);
}

bool check_connection::wait(short events) {
  auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline_ - std::chrono::steady_clock::now()).count();
  pollfd p{fd_, events, 0};
  return left > 0 && ::poll(&p, 1, static_cast<int>(left)) > 0;
}

template <class Step> int check_connection::tls(Step step) {
  for (;;) {
    int n = step();
    if (n > 0) return n;
    auto what = SSL_get_error(ssl_.get(), n);
    if (what == SSL_ERROR_ZERO_RETURN) return 0;
    if (what == SSL_ERROR_WANT_READ ? !wait(POLLIN) : what == SSL_ERROR_WANT_WRITE ? !wait(POLLOUT) : true) return -1;
  }
}

int check_connection::open(const std::string& host, std::uint16_t port) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) return EADDRNOTAVAIL;
  std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> guard(found, &::freeaddrinfo);
  // "localhost" has two addresses, and many servers listen on only one.
  int problem = EADDRNOTAVAIL;
  for (const auto* address = found; address && problem != 0 && problem != ETIMEDOUT; address = address->ai_next)
    problem = connect_to(*address);
  return problem;
}

int check_connection::connect_to(const addrinfo& address) {
  if (fd_ >= 0) ::close(fd_);
  fd_ = ::socket(address.ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd_ < 0) return errno;
  if (::connect(fd_, address.ai_addr, address.ai_addrlen) == 0) return 0;
  if (errno != EINPROGRESS) return errno;
  if (!wait(POLLOUT)) return ETIMEDOUT;
  int problem = 0;
  socklen_t size = sizeof problem;
  ::getsockopt(fd_, SOL_SOCKET, SO_ERROR, &problem, &size);
  return problem;
}

bool check_connection::start_tls(const std::string& host, std::string_view alpn) {
  context_.reset(SSL_CTX_new(TLS_client_method()));
  if (!context_) return false;
  SSL_CTX_set_verify(context_.get(), SSL_VERIFY_NONE, nullptr);
  ssl_.reset(SSL_new(context_.get()));
  SSL_set_fd(ssl_.get(), fd_);
  SSL_set_tlsext_host_name(ssl_.get(), host.c_str());
  if (!alpn.empty()) {
    std::string offer(1, static_cast<char>(alpn.size()));
    offer += alpn;
    const auto* bytes = reinterpret_cast<const unsigned char*>(offer.data());
    if (SSL_set_alpn_protos(ssl_.get(), bytes, static_cast<unsigned>(offer.size())) != 0) return false;
  }
  return tls([this] { return SSL_connect(ssl_.get()); }) > 0;
}

bool check_connection::write(std::string_view bytes) {
  while (!bytes.empty()) {
    auto n = ssl_ ? tls([&] { return SSL_write(ssl_.get(), bytes.data(), static_cast<int>(bytes.size())); })
                  : static_cast<int>(::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL));
    if (n > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(n));
    } else if (ssl_ || errno != EAGAIN || !wait(POLLOUT)) {
      return false;
    }
  }
  return true;
}

int check_connection::read(char* into, int size) {
  if (ssl_) return std::max(tls([&] { return SSL_read(ssl_.get(), into, size); }), -1);
  for (;;) {
    auto n = ::recv(fd_, into, static_cast<std::size_t>(size), 0);
    if (n >= 0) return static_cast<int>(n);
    if (errno == EINTR) continue;
    if (errno != EAGAIN || !wait(POLLIN)) return -1;
  }
}

} // namespace troupe::actors::kubelet
