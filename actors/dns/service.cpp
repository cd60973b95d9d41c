#include "actors/dns/service.hpp"
#include "net/asio/address.hpp"
#include "net/asio/guard.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/route.hpp"
#include "policies/dns/dns_clients.hpp"
#include <boost/asio/post.hpp>
#include <chrono>
#include <spdlog/spdlog.h>
#include <sstream>

namespace troupe::actors::dns {

/// The host's routes. They are cached briefly, so that a flood of rejected queries stays cheap.
class client_routes {
public:
  explicit client_routes(const text::ip_address& node_address) : node_address_(node_address) {}

  [[nodiscard]] const std::vector<policies::services::client_route>& at(std::chrono::steady_clock::time_point now);

private:
  text::ip_address node_address_;
  std::vector<policies::services::client_route> routes_;
  std::chrono::steady_clock::time_point expiry_;
  std::string error_;
};

const std::vector<policies::services::client_route>& client_routes::at(std::chrono::steady_clock::time_point now) {
  if (now < expiry_) return routes_;
  expiry_ = now + std::chrono::milliseconds(100);
  const auto table = net::netlink::routes();
  const auto assigned = net::netlink::addresses();
  if (!table || !assigned) {
    const auto& error = table ? assigned.error().message() : table.error().message();
    if (std::exchange(error_, error) != error) spdlog::error("dns: routes_unreadable error={:?}", error);
    return routes_;
  }
  error_.clear();
  std::set<std::uint32_t> uplinks{0}; // Zero stands for several next hops.
  for (const auto& each : *assigned)
    if (each.ip == node_address_) uplinks.insert(each.index);
  for (const auto& route : *table)
    if (route.bits == 0) uplinks.insert(route.index);
  routes_.clear();
  for (const auto& route : *table)
    routes_.push_back({{route.to, route.bits}, route.via, uplinks.contains(route.index)});
  return routes_;
}

namespace wire = net::dns;
using policies::services::dns_outcome;

namespace {

using policies::services::dns_record;
using policies::services::dns_type;

std::vector<std::uint8_t> soa_data_of(std::string_view fields) {
  auto out = wire::name_data(text::take_until(fields, ' '));
  for (const auto octet : wire::name_data(text::take_until(fields, ' ')))
    out.push_back(octet);
  for (const auto number : text::split(fields, ' '))
    for (const unsigned shift : {24U, 16U, 8U, 0U})
      out.push_back(static_cast<std::uint8_t>(text::leading_number<std::uint32_t>(number) >> shift));
  return out;
}

wire::record to_record(const dns_record& r) {
  wire::record out{r.name, static_cast<wire::type>(r.type), 1, r.ttl, {}};
  switch (r.type) {
  case dns_type::a:
  case dns_type::aaaa:
    out.data = wire::a_data(r.address);
    break;
  case dns_type::srv:
    out.data = wire::srv_data(0, r.weight, r.port, r.target);
    break;
  case dns_type::soa:
    out.data = soa_data_of(r.target);
    break;
  case dns_type::txt:
    out.data = wire::txt_data(r.target);
    break;
  default:
    out.data = wire::name_data(r.target);
    break;
  }
  return out;
}

} // namespace

wire::message to_message(const wire::message& asked, const policies::services::dns_answer& answer,
                         const std::string& domain) {
  if (answer.outcome == dns_outcome::failed) return wire::reply_to(asked, wire::rcode::server_failure);
  if (answer.outcome == dns_outcome::refused) return wire::reply_to(asked, wire::rcode::refused);
  bool none = answer.outcome == policies::services::dns_outcome::no_name;
  auto out = wire::reply_to(asked, none ? wire::rcode::name_error : wire::rcode::no_error);
  out.authoritative = true;
  for (auto& r : answer.answers)
    out.answers.push_back(to_record(r));
  for (auto& r : answer.additionals)
    out.additionals.push_back(to_record(r));
  if (out.answers.empty())
    out.authorities.push_back(
        {domain, wire::type::soa, 1, 5, wire::soa_data("ns.dns." + domain, "hostmaster." + domain, 1, 5)});
  return out;
}

wire::upstream_list upstreams_of(std::string_view resolv_conf, const text::ip_address& except) {
  wire::upstream_list out;
  std::istringstream lines{std::string(resolv_conf)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string key, value;
    if (!(words >> key >> value) || key != "nameserver") continue;
    boost::system::error_code malformed;
    const auto address = boost::asio::ip::make_address(value, malformed);
    if (!malformed && address != net::to_asio(except)) out.push_back(address);
  }
  return out;
}

service::service(const service_config& config, std::uint64_t seed)
    : guard_(context_.get_executor()),
      forwarder_(context_, wire::forwarder_config{.upstreams = config.upstreams, .port = config.upstream_port}, seed),
      seed_(seed), look_(config.look), look_every_(config.look_every), timer_(context_),
      on_lookup_failure_(config.on_lookup_failure) {}

/// The host may get other servers at any time: with a lease, on another network, from its administrator.
void service::look_at_upstreams() {
  timer_.expires_after(look_every_);
  timer_.async_wait([this](boost::system::error_code e) {
    if (e) return;
    if (auto now = look_(); now != forwarder_.upstreams()) forwarder_.use(std::move(now));
    look_at_upstreams();
  });
}

error_or<> service::listen(const service_config& config) {
  const auto resolver = [this](const wire::message& asked, bool stream, reply done) {
    resolve(asked, stream, std::move(done));
  };
  const auto listen_locally = [&](std::uint16_t port) {
    const wire::server_config own{.address = config.address,
                                  .port = port,
                                  .free_bind = true,
                                  .paused = true,
                                  .shared = config.shared,
                                  .on_response = config.on_response};
    return wire::server::listen(context_, own, resolver).map([this](auto local) { server_ = std::move(local); });
  };
  if (config.node_address.unspecified()) return listen_locally(config.port);
  // One client address stands for all pods of a node here, because they are masqueraded.
  wire::server_config shared{.address = config.node_address,
                             .port = config.cluster_port,
                             .connections_max = 512,
                             .client_in_flight_max = 1000,
                             .client_connections_max = 128,
                             .free_bind = true,
                             .paused = true,
                             .shared = config.shared};
  const auto routes = config.external_network ? std::make_shared<client_routes>(config.node_address) : nullptr;
  shared.admits = [this, routes](const text::ip_address& client) {
    const auto clients = clients_.load();
    return clients && (clients->admits(client) ||
                       (routes && clients->admits_by_route(client, routes->at(std::chrono::steady_clock::now()))));
  };
  auto remote = wire::server::listen(context_, shared, resolver);
  if (!remote) {
    shared.port = 0;
    remote = wire::server::listen(context_, shared, resolver);
  }
  if (!remote) return tl::unexpected(remote.error());
  cluster_server_ = std::move(*remote);
  // A CNI plugin filters queries after their translation, and the policies of `plan_dns_access` allow this port.
  if (config.external_network && listen_locally(cluster_port())) return {};
  return listen_locally(config.port);
}

error_or<std::unique_ptr<service>> service::start(const service_config& config, std::uint64_t seed) {
  if (config.own_address)
    if (auto done = net::netlink::add_loopback_address(config.address); !done) return tl::unexpected(done.error());
  std::unique_ptr<service> out(new service(config, seed));
  if (auto done = out->listen(config); !done) return tl::unexpected(done.error());
  if (out->look_) out->look_at_upstreams();
  out->thread_ = std::thread([raw = out.get()] { net::run_guarded("dns", raw->context_); });
  return out;
}

service::~service() {
  context_.stop();
  if (thread_.joinable()) thread_.join();
}

void service::publish(std::shared_ptr<const policies::services::dns_index> index) {
  if (index_.exchange(std::move(index))) return;
  boost::asio::post(context_, [this] {
    server_->resume();
    if (cluster_server_) cluster_server_->resume();
  });
}

void service::drain() {
  // This thread takes over the context, so that it can inspect the servers between handlers.
  context_.stop();
  thread_.join();
  context_.restart();
  server_.value().drain();
  if (cluster_server_) cluster_server_->drain();
  const auto deadline = std::chrono::steady_clock::now() + wire::forwarder_config().timeout;
  while (!server_.value().is_drained() || (cluster_server_ && !cluster_server_->is_drained()))
    if (context_.run_one_until(deadline) == 0) return spdlog::warn("dns: stopped_with_open_queries");
}

std::vector<wire::server_sockets> service::sockets() const {
  std::vector<wire::server_sockets> out{server_.value().sockets()};
  if (cluster_server_) out.push_back(cluster_server_->sockets());
  return out;
}

void service::resolve(const wire::message& asked, bool stream, reply done) {
  auto index = index_.load();
  auto& q = asked.questions[0];
  auto answer = policies::services::answer_dns(*index, q.name, static_cast<std::uint16_t>(q.kind));
  if (answer.outcome == dns_outcome::outside) return forward(asked, answer.rewritten, stream, std::move(done));
  auto out = to_message(asked, answer, index->domain);
  if (answer.follow.empty()) return done(std::move(out));
  follow(std::move(out), asked, answer.follow, stream, std::move(done));
}

wire::forwarder& service::forwarder_for(const std::string& asked, const std::string& name) {
  const auto index = index_.load();
  const auto rule = policies::services::upstream_for(*index, asked, name);
  if (!rule) return forwarder_;
  const auto& servers = *rule->servers;
  wire::upstream_list upstreams;
  for (const auto& address : servers.addresses)
    upstreams.push_back(net::to_asio(policies::services::narrowed(address)));
  const wire::forwarder_config config{.port = servers.port};
  auto& out = custom_forwarders_.try_emplace({rule->id, servers.port}, context_, config, ++seed_).first->second;
  if (out.upstreams() != upstreams) out.use(std::move(upstreams));
  return out;
}

void service::forward(const wire::message& asked, const std::string& rewritten, bool stream, reply done) {
  if (!asked.recursion_desired) return done(wire::reply_to(asked, wire::rcode::refused));
  const auto& original = asked.questions[0];
  const wire::question renamed{rewritten, original.kind, original.klass};
  const auto& question = rewritten.empty() ? original : renamed;
  auto& forwarder = forwarder_for(original.name, question.name);
  forwarder.ask(question, stream, [asked, rewritten, done = std::move(done)](std::optional<wire::message> found) {
    auto out = wire::reply_to(asked, found ? found->code : wire::rcode::server_failure);
    if (found) {
      out.truncated = found->truncated;
      out.answers = std::move(found->answers);
      for (auto& record : out.answers)
        if (!rewritten.empty() && text::iequals(record.name, rewritten)) record.name = asked.questions[0].name;
      out.authorities = std::move(found->authorities);
      out.additionals = std::move(found->additionals);
    }
    done(std::move(out));
  });
}

void service::follow(wire::message so_far, const wire::message& asked, const std::string& name, bool stream,
                     reply done) {
  auto next = asked;
  next.questions[0].name = name;
  auto join = [this, name, recursive = asked.recursion_desired, so_far = std::move(so_far),
               done = std::move(done)](wire::message found) mutable {
    // The client still gets the CNAME record, and may resolve it elsewhere.
    const bool failed = found.code != wire::rcode::no_error && found.code != wire::rcode::name_error;
    if (failed && recursive && on_lookup_failure_) on_lookup_failure_(name);
    so_far.truncated = found.truncated;
    so_far.answers.insert(so_far.answers.end(), found.answers.begin(), found.answers.end());
    done(std::move(so_far));
  };
  auto index = index_.load();
  auto inner = policies::services::answer_dns(*index, name, static_cast<std::uint16_t>(next.questions[0].kind));
  if (inner.outcome == dns_outcome::outside)
    forward(next, inner.rewritten, stream, std::move(join));
  else // A name of the cluster that leads to a third one is left to the client, so that no circle is followed.
    join(to_message(next, inner, index->domain));
}

} // namespace troupe::actors::dns
