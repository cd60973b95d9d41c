#include "net/netlink/monitor.hpp"
#include "net/asio/guard.hpp"
#include "net/netlink/request.hpp"
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::net::netlink {

error_or<process::fd> subscribe_to_changes() {
  process::fd out(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE));
  sockaddr_nl local{};
  local.nl_family = AF_NETLINK;
  local.nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_IFADDR | RTMGRP_IPV6_ROUTE;
  if (!out || ::bind(out.number(), reinterpret_cast<sockaddr*>(&local), sizeof local) != 0)
    return failure("watch the network", errno);
  return out;
}

bool take_changes(int subscription) {
  bool changed = false;
  // Each call discards the rest of its message. ENOBUFS means that the kernel has dropped notifications.
  for (char byte = 0; ::recv(subscription, &byte, 1, 0) >= 0 || errno == ENOBUFS;) changed = true;
  return changed;
}

error_or<std::unique_ptr<monitor>> monitor::start(std::function<void()> changed) {
  auto subscription = subscribe_to_changes();
  if (!subscription) return tl::unexpected(subscription.error());
  const int stop = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (stop < 0) return failure("watch the network", errno);
  return std::unique_ptr<monitor>(new monitor(subscription->release(), stop, std::move(changed)));
}

monitor::monitor(int socket, int stop, std::function<void()> changed)
  : socket_(socket), stop_(stop), changed_(std::move(changed)), thread_([this] { run(); }) {}

monitor::~monitor() {
  std::uint64_t one = 1;
  while (::write(stop_, &one, sizeof one) < 0 && errno == EINTR) {}
  thread_.join();
  ::close(socket_);
  ::close(stop_);
}

void monitor::run() {
  ::pthread_setname_np(::pthread_self(), "netlink");
  while (true) {
    std::array<pollfd, 2> wait{pollfd{socket_, POLLIN, 0}, pollfd{stop_, POLLIN, 0}};
    if (::poll(wait.data(), wait.size(), -1) < 0 && errno != EINTR) return;
    if (wait[1].revents != 0) return;
    if (wait[0].revents == 0) continue;
    take_changes(socket_);
    guarded("netlink", changed_);
  }
}

} // namespace troupe::net::netlink
