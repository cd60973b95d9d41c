#include "tools/local_cluster/uplink.hpp"
#include "net/process/process.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/strings.hpp"
#include "tools/chaos/live/layout.hpp"
#include <array>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace troupe::tools::local_cluster {

namespace {

namespace process = net::process;

/// The directory is private to the supervisor's mount namespace.
constexpr std::string_view control_socket = "/run/netns/slirp4netns.sock";

void publish(const published_port& port) {
  const auto node_address = chaos::live::address_of(static_cast<std::uint64_t>(port.node));
  const auto request =
      api::json::serialize(api::json::object{{"execute", "add_hostfwd"},
                                             {"arguments", api::json::object{{"proto", port.protocol},
                                                                             {"host_addr", port.address},
                                                                             {"host_port", port.host_port},
                                                                             {"guest_addr", node_address},
                                                                             {"guest_port", port.node_port}}}});
  const process::fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un address{.sun_family = AF_UNIX};
  control_socket.copy(address.sun_path, sizeof address.sun_path - 1);
  if (::connect(socket.number(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::send(socket.number(), request.data(), request.size(), MSG_NOSIGNAL) < 0 ||
      ::shutdown(socket.number(), SHUT_WR) != 0)
    throw command_error(fmt::format("cannot reach slirp4netns: {}", std::strerror(errno)));
  if (read_to_end(socket).find("\"return\"") == std::string::npos)
    throw command_error(
        fmt::format("cannot listen on {}:{}/{}: the port is in use, or the address is not on this machine",
                    port.address, port.host_port, port.protocol));
}

} // namespace

process::child start_uplink(const std::string& bridge, const std::vector<published_port>& ports) {
  auto ready = make_pipe();
  auto child =
      unwrap(process::start({.argv = {"slirp4netns", "--cidr=10.77.0.0/16", "--disable-host-loopback", "--ready-fd=3",
                                      process::command_line::option("--api-socket=", control_socket),
                                      "--netns-type=path", "/run/netns/" + bridge, "tap0"},
                             .files = {{STDERR_FILENO, 2}, {ready.writing.number(), 3}}}));
  ready.writing.reset();
  if (char byte = 0; ::read(ready.reading.number(), &byte, 1) != 1) throw command_error("slirp4netns did not start");
  run_or_throw({"ip", "-n", bridge, "link", "set", "tap0", "master", "br0", "up"});
  for (const auto& port : ports)
    if (port.protocol == "udp") publish(port);
  return child;
}

void run_or_throw(const std::vector<std::string>& command, std::chrono::milliseconds timeout) {
  if (const auto result = process::run({.argv = process::command_line::trusted(command), .limit = timeout});
      !result.ok())
    throw command_error(fmt::format("{}: {}", text::join(command, " "), error_of(result)));
}

pipe_ends make_pipe() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0)
    throw command_error(fmt::format("cannot create a pipe: {}", std::strerror(errno)));
  return {process::fd(ends[0]), process::fd(ends[1])};
}

std::string read_to_end(const process::fd& from) {
  std::string out;
  std::array<char, 4096> buffer{};
  for (;;) {
    const auto size = ::read(from.number(), buffer.data(), buffer.size());
    if (size > 0)
      out.append(buffer.data(), static_cast<std::size_t>(size));
    else if (size == 0 || errno != EINTR)
      return out;
  }
}

} // namespace troupe::tools::local_cluster
