#include "net/dns/handover.hpp"
#include <array>
#include <cerrno>
#include <cstring>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

namespace troupe::net::dns {

namespace {

constexpr char sockets_request = 's', exit_request = 'q';
constexpr std::size_t pairs_max = 4;
/// This covers the time that a server takes to drain.
constexpr timeval handover_timeout{3, 0};

/// One byte with descriptors.
struct descriptor_message {
  descriptor_message() {
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }
  descriptor_message(const descriptor_message&) = delete;
  descriptor_message& operator=(const descriptor_message&) = delete;

  char byte = 0;
  iovec data{&byte, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(pairs_max * sizeof(server_sockets))> control{};
  msghdr header{};
};

tl::unexpected<error> handover_error(std::string_view action, const std::string& path) {
  return failure(error::from_errno(fmt::format("cannot {} {}", action, path), errno));
}

bool limit_waits(const process::fd& socket) {
  return ::setsockopt(socket.number(), SOL_SOCKET, SO_RCVTIMEO, &handover_timeout, sizeof handover_timeout) == 0 &&
         ::setsockopt(socket.number(), SOL_SOCKET, SO_SNDTIMEO, &handover_timeout, sizeof handover_timeout) == 0;
}

/// `attach` is bind or connect. After a failure, the result is empty and errno is set.
process::fd unix_socket_at(const std::string& path, int (*attach)(int, const sockaddr*, socklen_t)) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  errno = ENAMETOOLONG;
  if (path.copy(address.sun_path, sizeof address.sun_path - 1) != path.size()) return {};
  process::fd out(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!out || !limit_waits(out) || attach(out.number(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0)
    return {};
  return out;
}

/// Returns the connection, which is empty if no process listens.
error_or<process::fd> send_request(const std::string& path, char request) {
  auto out = unix_socket_at(path, ::connect);
  if (!out && (errno == ENOENT || errno == ECONNREFUSED)) return out;
  if (!out || ::send(out.number(), &request, 1, MSG_NOSIGNAL) != 1) return handover_error("connect to", path);
  return out;
}

/// Returns 0 if the client belongs to another user or sends nothing.
char read_request(const process::fd& client) {
  ucred peer{};
  socklen_t size = sizeof peer;
  if (::getsockopt(client.number(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0 || peer.uid != ::geteuid()) return 0;
  char request = 0;
  return limit_waits(client) && ::recv(client.number(), &request, 1, 0) == 1 ? request : char{0};
}

void send_sockets(const process::fd& client, const std::vector<server_sockets>& sockets) {
  const auto bytes = std::min(sockets.size(), pairs_max) * sizeof(server_sockets);
  descriptor_message reply;
  auto* rights = CMSG_FIRSTHDR(&reply.header);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  rights->cmsg_len = CMSG_LEN(bytes);
  std::memcpy(CMSG_DATA(rights), sockets.data(), bytes);
  reply.header.msg_controllen = CMSG_SPACE(bytes);
  ::sendmsg(client.number(), &reply.header, MSG_NOSIGNAL); // The client reports a missing response.
}

ino_t inode_at(const std::string& path) {
  struct stat file{};
  return ::stat(path.c_str(), &file) == 0 ? file.st_ino : 0;
}

} // namespace

error_or<process::fd> listen_for_handover(const std::string& path) {
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return handover_error("replace", path);
  auto out = unix_socket_at(path, ::bind);
  if (!out || ::listen(out.number(), SOMAXCONN) != 0) return handover_error("listen on", path);
  return out;
}

process::fd serve_handover(int listener, const std::string& path, const std::vector<server_sockets>& sockets,
                           std::chrono::seconds lifetime) {
  constexpr int poll_ms = 1000;
  const auto deadline = std::chrono::steady_clock::now() + lifetime;
  const auto inode = inode_at(path);
  while (std::chrono::steady_clock::now() < deadline) {
    pollfd pending{listener, POLLIN, 0};
    if (::poll(&pending, 1, poll_ms) <= 0) {
      if (inode == 0 || inode_at(path) != inode) break;
      continue;
    }
    process::fd client(::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC));
    const auto request = read_request(client);
    if (request == exit_request) return client;
    if (request == sockets_request) send_sockets(client, sockets);
  }
  return {};
}

error_or<received_sockets> request_sockets(const std::string& path) {
  const auto peer = send_request(path, sockets_request);
  if (!peer) return tl::unexpected(peer.error());
  received_sockets out;
  if (!*peer) return out;
  descriptor_message reply;
  if (::recvmsg(peer->number(), &reply.header, MSG_CMSG_CLOEXEC) < 0) return handover_error("read from", path);
  const auto* rights = CMSG_FIRSTHDR(&reply.header);
  if (rights == nullptr || rights->cmsg_type != SCM_RIGHTS) return failure("no sockets came from " + path);
  std::vector<int> numbers((rights->cmsg_len - CMSG_LEN(0)) / sizeof(int));
  std::memcpy(numbers.data(), CMSG_DATA(rights), numbers.size() * sizeof(int));
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    out.owners.emplace_back(numbers[i]);
    if (i % 2 == 1) out.pairs.push_back({numbers[i - 1], numbers[i]});
  }
  return out;
}

error_or<> end_handover(const std::string& path, bool wait_for_exit) {
  const auto peer = send_request(path, exit_request);
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return handover_error("delete", path);
  if (!peer) return tl::unexpected(peer.error());
  char byte = 0;
  if (*peer && wait_for_exit && ::recv(peer->number(), &byte, 1, 0) < 0 && errno != ECONNRESET)
    return handover_error("stop the process at", path);
  return {};
}

} // namespace troupe::net::dns
