#include "net/process/fd.hpp"
#include "net/spdy/session.hpp"
#include "tools/kubectl/verbs.hpp"
#include <arpa/inet.h>
#include <csignal>
#include <cstring>
#include <netdb.h>
#include <poll.h>
#include <sys/eventfd.h>

namespace troupe::tools::kubectl {

namespace {

struct forwarded_port {
  net::process::fd listener;
  std::int64_t local, remote;
};

std::int64_t port_number(const std::string& text) {
  const auto number = parse_integer(text).value_or(-1);
  if (number < 0 || number > 65535) fail("error parsing port {}", quote(text));
  return number;
}

/// The number on the pod, of a number or name of the pod or the Service.
std::int64_t pod_port(const item& named, const item& pod, std::string port) {
  if (named.type.kind == "Service") {
    const auto entry = named["spec.ports"].item_with(parse_integer(port) ? "port" : "name", port);
    if (!entry) fail("Service {} does not have a service port {}", named.name, port);
    port = entry[named["spec.clusterIP"] == "None" ? "port" : "targetPort"].text();
  }
  if (parse_integer(port)) return port_number(port);
  for (const auto container : pod["spec.containers"].items())
    if (const auto entry = container["ports"].item_with("name", port)) return entry["containerPort"].number();
  fail("Pod '{}' does not have a named port '{}'", pod.name, port);
}

/// Fills in the port that the kernel has chosen for 0. No descriptor if that address cannot be had.
net::process::fd listen_on(const std::string& address, std::int64_t& port) {
  const addrinfo hints{.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (getaddrinfo(address.c_str(), std::to_string(port).c_str(), &hints, &found) != 0)
    fail("{} is not a valid IP", address);
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> own(found, freeaddrinfo);
  net::process::fd out(socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int yes = 1;
  setsockopt(out.number(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  if (found->ai_family == AF_INET6) setsockopt(out.number(), IPPROTO_IPV6, IPV6_V6ONLY, &yes, sizeof yes);
  if (bind(out.number(), found->ai_addr, found->ai_addrlen) != 0 || listen(out.number(), SOMAXCONN) != 0) return {};
  sockaddr_in6 bound{}; // Both families have the port in the same place.
  socklen_t size = sizeof bound;
  getsockname(out.number(), reinterpret_cast<sockaddr*>(&bound), &size);
  port = ntohs(bound.sin6_port);
  return out;
}

/// The local connections and their streams. The command's thread reads the sockets, the I/O thread writes them.
class port_forwarder {
public:
  port_forwarder(connection& server, net::http::byte_stream_ptr stream)
      : server_(server), link_(net::spdy::session::open(std::move(stream), net::spdy::role::client)) {
    link_->on_drained([this] { wake(); });
    link_->start({.on_stream = [this](auto id, const auto&) { link_->reset(id, net::spdy::reset_status::cancel); },
                  .on_reply = [this](auto id, const auto&) { change(id, [](client& each) { each.reading = true; }); },
                  .on_data = [this](auto id, std::string_view bytes) { deliver(id, bytes); },
                  .on_end = [this](auto id) { finish(id); },
                  .on_reset = [this](auto id) { finish(id); },
                  .on_close =
                      [this] {
                        lost_ = true;
                        wake();
                      }});
  }
  ~port_forwarder() { server_.close(); }
  port_forwarder(const port_forwarder&) = delete;

  [[noreturn]] void serve(const std::vector<forwarded_port>& ports) {
    constexpr std::size_t pending_max = 1 << 20;
    while (!lost_) {
      std::vector<pollfd> watched;
      std::vector<std::shared_ptr<client>> readers;
      if (const std::lock_guard lock(mutex_); link_->pending() < pending_max)
        for (const auto& [id, each] : clients_)
          if (each->reading) readers.push_back(each);
      for (const auto& each : readers)
        watched.push_back({each->socket.number(), POLLIN, 0});
      for (const auto& each : ports)
        watched.push_back({each.listener.number(), POLLIN, 0});
      watched.push_back({wake_.number(), POLLIN, 0});
      poll(watched.data(), watched.size(), -1);
      eventfd_t ignored = 0;
      eventfd_read(wake_.number(), &ignored);
      for (std::size_t i = 0; i < readers.size(); ++i)
        if (watched[i].revents != 0) pass_on(*readers[i]);
      for (std::size_t i = 0; i < ports.size(); ++i)
        if (watched[readers.size() + i].revents != 0) admit(ports[i]);
    }
    fail("lost connection to pod");
  }

private:
  struct client {
    net::process::fd socket;
    net::spdy::stream_id data = 0;
    std::atomic<bool> reading{false}; ///< only after the reply: servers drop what comes earlier
  };

  void wake() { eventfd_write(wake_.number(), 1); }

  void admit(const forwarded_port& port) {
    auto next = std::make_shared<client>();
    next->socket.reset(accept4(port.listener.number(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!next->socket) return;
    say("Handling connection for {}\n", port.local);
    const auto request = std::to_string(requests_++);
    const auto fields = [&](const char* type) {
      return net::spdy::header_list{
          {"streamtype", type}, {"port", std::to_string(port.remote)}, {"requestid", request}};
    };
    const std::lock_guard lock(mutex_);
    link_->end(link_->open_stream(fields("error")));
    next->data = link_->open_stream(fields("data"));
    clients_[next->data] = next;
  }

  void pass_on(client& from) {
    char buffer[32768];
    const auto got = ::read(from.socket.number(), buffer, sizeof buffer);
    if (got > 0)
      link_->write(from.data, {buffer, static_cast<std::size_t>(got)});
    else if (from.reading.exchange(false))
      link_->end(from.data);
  }

  void change(net::spdy::stream_id id, const std::function<void(client&)>& how) {
    std::unique_lock lock(mutex_);
    const auto found = clients_.contains(id) ? clients_[id] : nullptr;
    lock.unlock();
    if (found) how(*found);
    wake();
  }

  void deliver(net::spdy::stream_id id, std::string_view bytes) {
    constexpr net::spdy::stream_id pair = 4; // Of each two streams of a client, the first is for errors.
    if (id % pair == 1 && !bytes.empty()) return remark("error: an error occurred forwarding: {}\n", printable(bytes));
    bool gone = false;
    change(id, [&](client& to) { gone = !write_all(to.socket.number(), bytes); });
    if (!gone) return;
    link_->reset(id, net::spdy::reset_status::cancel);
    finish(id);
  }

  void finish(net::spdy::stream_id id) {
    change(id, [&](client& each) {
      if (each.reading.exchange(false)) link_->end(id);
    });
    const std::lock_guard lock(mutex_);
    clients_.erase(id);
    wake();
  }

  connection& server_;
  std::shared_ptr<net::spdy::session> link_;
  net::process::fd wake_{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::mutex mutex_;
  std::map<net::spdy::stream_id, std::shared_ptr<client>> clients_;
  std::atomic<bool> lost_{false};
  std::uint64_t requests_ = 0;
};

void run_port_forward(session& s) {
  const auto& operands = s.flags.operands;
  if (operands.size() < 2) s.misuse("TYPE/NAME and list of ports are required for port-forward");
  const auto named = one_item(s, operands[0]), pod = pods_of(s, named)[0];
  if (pod["status.phase"] != "Running")
    fail("unable to forward port because pod is not running. Current status={}", pod["status.phase"]);
  words addresses;
  for (const auto& each : split(or_else(join(s.flags.all("address"), ","), "localhost"), ','))
    for (const auto& address : split(each == "localhost" ? "127.0.0.1,::1" : each, ','))
      addresses.push_back(address);
  auto answer = s.server().upgrade(
      "POST", pod.path("portforward"),
      {{"Connection", "Upgrade"}, {"Upgrade", "SPDY/3.1"}, {"X-Stream-Protocol-Version", "portforward.k8s.io"}});
  std::vector<forwarded_port> ports;
  for (const auto& word : words(operands.begin() + 1, operands.end())) {
    const auto [first, second] = cut(word, ":");
    const auto remote = pod_port(named, pod, has(word, ":") ? second : first);
    auto local = first.empty() ? 0 : has(word, ":") || parse_integer(first) ? port_number(first) : remote;
    const auto before = ports.size();
    for (const auto& address : addresses)
      if (auto listener = listen_on(address, local)) {
        say("Forwarding from {}:{} -> {}\n", has(address, ":") ? "[" + address + "]" : address, local, remote);
        ports.push_back({std::move(listener), local, remote});
      }
    if (ports.size() == before) remark("Unable to listen on port {}\n", local);
  }
  if (ports.empty()) fail("unable to listen on any of the requested ports");
  std::signal(SIGPIPE, SIG_IGN);              // A client that has left is no reason to end.
  std::signal(SIGINT, [](int) { _exit(0); }); // The usual way to end it.
  port_forwarder(s.server(), answer.stream).serve(ports);
}

} // namespace

void add_port_forward(commands& to) {
  to.push_back({"port-forward", "POD | TYPE/NAME [LOCAL:]REMOTE...", "Forward local ports to a pod",
                "web-1 8080\nsvc/web 8080:80\ndeploy/web :http", "address pod-running-timeout", run_port_forward});
}

} // namespace troupe::tools::kubectl
