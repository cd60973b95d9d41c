#include "actors/cluster/link/transport.hpp"
#include "actors/framework/base/send.hpp"
#include "policies/cluster/file_repair.hpp"
#include <fmt/format.h>

namespace troupe::actors::link {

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
