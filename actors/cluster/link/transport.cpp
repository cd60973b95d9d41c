#include "actors/cluster/link/transport.hpp"
#include "actors/framework/base/send.hpp"
#include "net/asio/guard.hpp"
#include "net/asio/operations.hpp"
#include "net/discovery/multicast.hpp"
#include "policies/cluster/file_repair.hpp"
#include <fmt/format.h>

namespace troupe::actors::link {

namespace {

/// It has its own thread, so that a flood of datagrams does not delay the links.
struct lan_socket {
  ~lan_socket() {
    context.stop();
    if (thread.joinable()) thread.join();
  }

  bool is_within_rate(std::chrono::steady_clock::time_point now) {
    constexpr std::size_t per_second_max = 64;
    if (now >= period_end) {
      period_end = now + std::chrono::seconds(1);
      received = 0;
    }
    return ++received <= per_second_max;
  }

  boost::asio::io_context context;
  std::optional<net::discovery::listener> listener;
  std::thread thread;
  std::chrono::steady_clock::time_point period_end;
  std::size_t received = 0;
  reloadable<error_or<>> last_send;
};

} // namespace

error_or<std::shared_ptr<transport>> transport::open(net::link::endpoint_config config,
                                                     std::function<void(net::link::connection_ptr)> visited) {
  auto out = std::make_shared<transport>();
  auto e = net::link::endpoint::start(std::move(config), [d = out.get(), visited](net::link::connection_ptr c) {
    if (c->speaks_http()) return visited ? visited(std::move(c)) : c->close();
    if (auto m = d->minder())
      actors::notify(m, open_atom::value, net::link::channel_ptr(std::move(c)), std::uint64_t{0});
  });
  if (!e) return tl::make_unexpected(e.error());
  out->endpoint_ = std::move(*e);
  return out;
}

transport::~transport() { stop(); }

void transport::stop() {
  if (endpoint_) endpoint_->stop();
  set({});
}

void transport::dial(const std::string& address, std::uint16_t port, std::uint64_t node) {
  endpoint_->dial(address, port, [this, node](error_or<net::link::connection_ptr> c) {
    auto m = minder();
    if (!m) return;
    if (c)
      actors::notify(m, open_atom::value, net::link::channel_ptr(std::move(*c)), node);
    else
      actors::notify(m, dial_error_atom::value, c.error().message(), node);
  });
}

error_or<lan_sender> transport::join_lan(bool ipv6, const std::string& prefix) {
  const auto lan = std::make_shared<lan_socket>();
  auto* raw = lan.get();
  const auto on_datagram = [this, raw, prefix](std::string_view datagram, const std::string&,
                                               std::chrono::steady_clock::time_point now) {
    if (datagram.starts_with(prefix) && raw->is_within_rate(now))
      if (auto m = minder()) actors::notify(m, lan_hint_atom::value, std::string(datagram));
    return std::optional<std::string>();
  };
  const auto where = ipv6 ? net::discovery::ipv6_group() : net::discovery::group{};
  auto opened = net::discovery::listener::open(lan->context, where, on_datagram);
  if (!opened) return tl::make_unexpected(opened.error());
  lan->listener.emplace(std::move(*opened));
  lan->thread = std::thread([raw] { net::run_guarded("discovery", raw->context); });
  return lan_sender([lan, raw](const std::string& datagram) {
    net::post_task(lan->context, [raw, datagram] { raw->last_send.set(raw->listener.value().send(datagram)); });
    return raw->last_send.get();
  });
}

error_or<node_list> load_nodes(const std::string& file, net::certificates::disk& disk) {
  if (!disk.exists(file)) return node_list{};
  const auto text = disk.load(file);
  if (!text) return failure(fmt::format("{}: cannot {}", file, text.error().message()));
  auto out = policies::cluster::decode_nodes(*text);
  if (!out) return failure(file, out.error());
  return out;
}

error_or<> save_nodes(const std::string& file, const node_list& nodes, net::certificates::disk& disk) {
  const auto document = policies::cluster::with_checksum(api::parse_or_null(policies::cluster::encode(nodes)));
  if (const auto saved = disk.save_private(file, api::json::serialize(document) + "\n"); !saved)
    return tl::make_unexpected(saved.error().message());
  return {};
}

} // namespace troupe::actors::link
