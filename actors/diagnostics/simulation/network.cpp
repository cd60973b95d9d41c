#include "actors/diagnostics/simulation/network.hpp"
#include "actors/framework/base/send.hpp"
#include "net/certificates/certificate.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/scribe.hpp>

namespace troupe::actors::simulation {

bool tls_verifier::accepts(const std::string& trusted, const std::string& certificate, api::time_point now,
                           net::certificates::purpose use) {
  const auto [result, is_new] =
      results_.try_emplace({certificate, trusted, std::chrono::floor<std::chrono::hours>(now)});
  if (is_new) result->second = net::certificates::verify(certificate, trusted, use, now).has_value();
  return result->second;
}

bool tls_verifier::accepts_api_server(const std::string& trusted, const cluster::pki& server, api::time_point now) {
  return trusted.empty() || accepts(trusted, server.server.certificate_pem, now, net::certificates::purpose::server) ||
         (!server.ring.cross_certificates.empty() &&
          net::certificates::is_successor(server.authority.certificate_pem, policies::trust::certificates_in(trusted),
                                          server.ring.cross_certificates));
}

const net::certificates::certificate_facts& tls_verifier::facts_of(const std::string& certificate) {
  if (!facts_.contains(certificate)) facts_[certificate] = net::certificates::inspect(certificate).value();
  return facts_.at(certificate);
}

using caf::io::connection_handle;
using std::chrono::microseconds;

namespace {
constexpr auto connect_limit = caf::timespan{std::chrono::seconds(3)};
/// As Linux has them: until a packet is sent again, at first and at most; and until the first of a connection is.
constexpr auto resend_min = caf::timespan{std::chrono::milliseconds(200)},
               resend_max = caf::timespan{std::chrono::seconds(120)}, redial = caf::timespan{std::chrono::seconds(1)};
/// Whoever has waited for longer has given up.
constexpr int tries_max = 8, lost_percent_max = 95;
} // namespace

/// One end of a wire as the actors of a link hold it.
class network::wire_channel final : public net::link::channel {
public:
  wire_channel(network& n, std::shared_ptr<wire> w, int side) : network_(n), wire_(std::move(w)), side_(side) {
    const auto& s = n.tls_.facts_of(wire_->ends[1 - side].certificate);
    peer_ = {s.common_name, s.organizations, s.dns_names};
  }
  const net::link::peer_subject& peer() const noexcept override { return peer_; }
  std::string address() const override { return wire_->ends[1 - side_].process->address + ":6440"; }
  error_or<int> attach(net::link::judge j, std::function<void()> closed) override {
    auto& mine = wire_->ends[side_];
    if (!mine.open) return failure("the connection is closed");
    mine.handle = ++network_.handles_;
    auto handle = connection_handle::from_int(mine.handle);
    auto& mpx = *mine.process->multiplexer;
    // CAF's timeout replaces the endpoint's here. CAF does not initialize a client's `last_seen`, so it would close
    // the connection at its next heartbeat unless the server had responded by then.
    const auto basp = mpx.system().middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP"));
    static_cast<caf::io::basp_broker*>(caf::actor_cast<caf::abstract_actor*>(basp))->set_context(handle);
    mine.scribe = &mpx.impl_ptr(handle);
    mine.written = &mpx.output_buffer(handle);
    mine.given_up = &mpx.stopped_reading(handle);
    mine.filter = std::make_unique<net::link::basp_filter>(std::move(j));
    mine.closed = std::move(closed);
    return mine.handle;
  }
  void close() override { network_.shut(*wire_, side_); }

private:
  network& network_;
  std::shared_ptr<wire> wire_;
  int side_;
  net::link::peer_subject peer_;
};

network::~network() = default;

bool network::alive(const process_ptr& p) const {
  auto found = processes_.find(p->node);
  return found != processes_.end() && found->second == p;
}

network::moment network::delay() {
  return microseconds(chance_.between(quality_.delay_min_us, std::max(quality_.delay_min_us, quality_.delay_max_us)));
}

void network::after(moment d, std::function<void()> what) { later_.emplace(now_ + d, std::move(what)); }

void network::up(const process_ptr& p) {
  p->address = address_of(p->node);
  addresses_[p->node] = p->address;
  processes_[p->node] = p;
}

std::string network::address_of(std::uint64_t node) const {
  const auto found = addresses_.find(node);
  return found == addresses_.end() ? "192.0.2." + std::to_string(node) : found->second;
}

std::uint64_t network::host_at(const std::string& address) const {
  const auto found = std::ranges::find_if(addresses_, [&](const auto& each) { return each.second == address; });
  return found == addresses_.end() ? 0 : found->first;
}

void network::set_address(std::uint64_t node, std::string address) {
  const auto holder = host_at(address);
  if (holder == node) return;
  if (holder != 0) move_host(holder, address_of(node));
  move_host(node, std::move(address));
}

void network::move_host(std::uint64_t node, std::string address) {
  if (const auto found = processes_.find(node); found != processes_.end()) found->second->address = address;
  addresses_[node] = std::move(address);
  for (const auto& other : addresses_)
    reset(node, other.first);
}

void network::multicast(std::uint64_t from, const std::string& datagram) {
  if (!processes_.contains(from)) return;
  for (const auto& each : processes_) {
    if (each.first == from || is_cut(from, each.first) || sent_again(from, each.first, resend_min).count() > 0)
      continue;
    after(delay(), [this, to = each.second, datagram] {
      if (!alive(to) || to->paused) return;
      if (auto m = to->minder()) actors::notify(m, link::lan_hint_atom::value, std::string(datagram));
    });
  }
}

void network::dial(std::uint64_t from, const std::string& address, std::uint64_t wanted) {
  if (!processes_.contains(from)) return; // The actors of a killed process still handle their queued messages.
  auto who = processes_.at(from);
  const auto to = host_at(address);
  // There and back for TCP, there and back for TLS.
  const moment late = to == 0 ? connect_limit : sent_again(from, to, redial) + sent_again(to, from, redial);
  after(delay() * 4 + std::min(late, connect_limit),
        [this, who, to, wanted, lost = late >= connect_limit] { answer_dial(who, to, wanted, lost); });
}

void network::lose(std::uint64_t from, std::uint64_t to, int percent) {
  auto& sum = bad_[{from, to}];
  sum += percent;
  if (sum <= 0) bad_.erase({from, to});
}

network::moment network::sent_again(std::uint64_t from, std::uint64_t to, moment timeout) {
  moment sum{0};
  auto bad = bad_.find({from, to});
  if (bad == bad_.end()) return sum;
  const auto percent = static_cast<std::uint32_t>(std::min(bad->second, lost_percent_max));
  for (int n = 0; n < tries_max && chance_.percent(percent); ++n)
    sum += policies::queueing::backoff_delay(timeout, resend_max, n);
  return sum;
}

void network::answer_dial(const process_ptr& from, std::uint64_t to, std::uint64_t wanted, bool lost) {
  if (!alive(from)) return;
  auto refuse = [this, from, wanted](const char* why) {
    if (!alive(from)) return;
    if (auto m = from->minder()) actors::notify(m, link::dial_error_atom::value, std::string(why), wanted);
  };
  if (lost) return refuse("timed out");
  auto target = processes_.find(to);
  if (is_cut(from->node, to) || is_cut(to, from->node) || (target != processes_.end() && target->second->paused))
    return after(connect_limit, [refuse] { refuse("timed out"); });
  auto minder = target == processes_.end() ? link::links_actor{} : target->second->minder();
  if (!minder) return refuse("connection refused");
  const auto trusts = [this](const process_ptr& a, const process_ptr& b) {
    return tls_.accepts(a->keys->authority_pem, b->keys->node.certificate_pem, a->now());
  };
  if (!trusts(from, target->second) || !trusts(target->second, from)) return refuse("certificate verify failed");
  ++connections_;
  auto w = std::make_shared<wire>();
  w->ends[0].process = from;
  w->ends[1].process = target->second;
  for (auto& each : w->ends)
    each.certificate = each.process->keys->node.certificate_pem;
  wires_.push_back(w);
  note(from->node * 1'000 + to);
  if (auto m = from->minder())
    actors::notify(m, open_atom::value, net::link::channel_ptr(std::make_shared<wire_channel>(*this, w, 0)), wanted);
  actors::notify(minder, open_atom::value, net::link::channel_ptr(std::make_shared<wire_channel>(*this, w, 1)),
                 std::uint64_t{0});
}

void network::close_untrusted(const process_ptr& process) {
  after({}, [this, process] {
    if (!alive(process)) return;
    for (const auto& w : wires_)
      for (int side : {0, 1})
        if (w->ends[side].process == process &&
            !tls_.accepts(process->keys->authority_pem, w->ends[1 - side].certificate, process->now()))
          shut(*w, side);
  });
}

void network::call(const process_ptr& from, const cluster::cluster_request& request,
                   const std::function<void(const error_or<cluster::cluster_response>&)>& done) {
  const auto address = request.server.host == "127.0.0.1" ? from->address : request.server.host;
  const auto found = std::ranges::find_if(processes_, [&](const auto& p) { return p.second->address == address; });
  if (found == processes_.end()) return done(failure("connection refused"));
  const auto to = found->second;
  const auto respond = [=, this](const error_or<cluster::cluster_response>& result) {
    const auto resent = sent_again(to->node, from->node, resend_min);
    after(delay() + resent, [=, this] {
      if (alive(from) && !to->paused && !is_cut(to->node, from->node)) done(result);
    });
  };
  const auto late = sent_again(from->node, to->node, redial);
  // The request follows the handshakes of TCP and TLS.
  after(from == to ? moment{} : delay() * 5 + late, [=, this] {
    if (!alive(from) || to->paused || is_cut(from->node, to->node) || is_cut(to->node, from->node)) return;
    if (!alive(to) || !to->serve) return respond(failure("connection refused"));
    const auto& [trusted, own] = request.credentials;
    if (!tls_.accepts_api_server(trusted, *to->keys, from->now())) return respond(failure("certificate verify failed"));
    join::question received{request.method, request.path, request.body};
    received.address = from->address;
    if (own && tls_.accepts(to->keys->authority_pem, own->certificate_pem, to->now())) {
      const auto& facts = tls_.facts_of(own->certificate_pem);
      received.node = policies::cluster::identity_of({facts.common_name, facts.organizations, facts.dns_names});
    }
    to->serve(std::move(received), [respond](const join::answer* response) {
      if (response)
        respond(cluster::cluster_response{response->code, response->body});
      else
        respond(failure("connection closed"));
    });
  });
}

void network::send(wire& w, int to, std::vector<char> bytes) {
  auto& target = w.ends[to];
  auto late = sent_again(w.ends[1 - to].process->node, target.process->node, resend_min);
  constexpr std::int64_t window_bytes = 256 << 10;
  const auto lag = std::max(link_delays_[w.ends[0].process->node], link_delays_[w.ends[1].process->node]);
  target.last = std::max(target.last, now_ + delay() + late + lag) + (lag / window_bytes * std::ssize(bytes));
  if (lost_ > 0 && !bytes.empty() && chance_.below(1'000) < lost_) {
    // TLS closes a connection with a gap, and links rely on that because they offer each role once. The delay still
    // exposes both ends to the loss.
    const auto damaged = std::ranges::find(wires_, &w, [](const auto& each) { return each.get(); });
    if (damaged != wires_.end())
      after(std::chrono::seconds(10), [this, weak = std::weak_ptr(*damaged)] {
        if (const auto open = weak.lock()) shut(*open, 0), shut(*open, 1);
      });
    return;
  }
  target.arriving.push_back({target.last, std::move(bytes)});
  auto n = target.arriving.size();
  if (swapped_ > 0 && n > 1 && chance_.below(1'000) < swapped_ && !target.arriving[n - 1].bytes.empty())
    std::swap(target.arriving[n - 1].bytes, target.arriving[n - 2].bytes);
}

/// The end on this side is gone: its broker and its links actor are told, and the other side will be.
void network::shut(wire& w, int side) {
  auto& mine = w.ends[side];
  if (!std::exchange(mine.open, false)) return;
  mine.arriving.clear();
  send(w, 1 - side, {});
  if (!alive(mine.process)) return;
  if (mine.handle != 0) {
    auto handle = connection_handle::from_int(mine.handle);
    auto& mpx = *mine.process->multiplexer;
    if (auto scribe = mpx.impl_ptr(handle); scribe && !mpx.stopped_reading(handle))
      scribe->io_failure(&mpx, caf::io::network::operation::read);
  }
  if (auto closed = std::exchange(mine.closed, nullptr)) closed();
}

void network::down(std::uint64_t node, bool silent) {
  auto found = processes_.find(node);
  if (found == processes_.end()) return;
  auto gone = found->second;
  processes_.erase(found);
  for (auto& w : wires_)
    for (int side : {0, 1}) {
      auto& mine = w->ends[side];
      if (mine.process != gone) continue;
      mine.arriving.clear();
      mine.closed = nullptr;
      mine.filter = nullptr;
      if (std::exchange(mine.open, false) && !silent) send(*w, 1 - side, {});
    }
}

void network::reset(std::uint64_t a, std::uint64_t b) {
  auto all = wires_;
  for (auto& w : all) {
    auto x = w->ends[0].process->node, y = w->ends[1].process->node;
    if ((x == a && y == b) || (x == b && y == a)) shut(*w, 0), shut(*w, 1);
  }
}

/// Takes what the process has written at its end of the wire. True if there was anything.
bool network::collect(wire& w, int side) {
  auto& mine = w.ends[side];
  if (!mine.open || mine.handle == 0 || !*mine.scribe) return false;
  bool any = !mine.written->empty();
  if (any) {
    auto bytes = std::exchange(*mine.written, {});
    auto* from = reinterpret_cast<const unsigned char*>(bytes.data());
    if (mine.filter->outbound({from, bytes.size()}))
      send(w, 1 - side, std::move(bytes));
    else
      shut(w, side);
  }
  if (!mine.open || !*mine.given_up) return any;
  shut(w, side); // The broker gave up.
  return true;
}

bool network::collect(moment now) {
  now_ = now;
  bool any = false;
  for (std::size_t i = 0; i < wires_.size(); ++i)
    for (int side : {0, 1})
      any |= collect(*wires_[i], side);
  std::erase_if(wires_, [](auto& w) {
    return !w->ends[0].open && !w->ends[1].open && w->ends[0].arriving.empty() && w->ends[1].arriving.empty();
  });
  return any;
}

void network::arrive(wire& w, int side, packet p) {
  auto& mine = w.ends[side];
  note(mine.process->node * 1'000'003 + p.bytes.size());
  note(static_cast<std::uint64_t>(now_.count()));
  if (p.bytes.empty()) return shut(w, side);
  std::vector<unsigned char> clean;
  auto* from = reinterpret_cast<const unsigned char*>(p.bytes.data());
  if (!mine.filter->inbound({from, p.bytes.size()}, clean)) return shut(w, side);
  if (clean.empty()) return;
  auto handle = connection_handle::from_int(mine.handle);
  auto& mpx = *mine.process->multiplexer;
  auto& arrived = mpx.virtual_network_buffer(handle);
  auto* bytes = reinterpret_cast<const char*>(clean.data());
  arrived.insert(arrived.end(), bytes, bytes + clean.size());
  mpx.read_data(handle);
}

bool network::held_up(const wire& w, int side) const {
  auto& mine = w.ends[side];
  if (is_cut(w.ends[1 - side].process->node, mine.process->node)) return true;
  // Bytes wait for whoever is to read them, the end of the connection is seen without.
  return alive(mine.process) && (mine.process->paused || (mine.open && mine.handle == 0));
}

network::moment network::next() const {
  auto next = later_.empty() ? never : later_.begin()->first;
  for (auto& w : wires_)
    for (int side : {0, 1}) {
      auto& arriving = w->ends[side].arriving;
      if (!arriving.empty() && arriving.front().at < next && !held_up(*w, side)) next = arriving.front().at;
    }
  return next;
}

void network::deliver(moment now) {
  now_ = now;
  while (!later_.empty() && later_.begin()->first <= now)
    later_.extract(later_.begin()).mapped()();
  for (std::size_t i = 0; i < wires_.size(); ++i) {
    auto w = wires_[i];
    for (int side : {0, 1}) {
      auto& mine = w->ends[side];
      while (!mine.arriving.empty() && mine.arriving.front().at <= now && !held_up(*w, side)) {
        if (!alive(mine.process)) { // A host that runs again resets what it does not know; one that is off is silent.
          mine.arriving.clear();
          if (processes_.contains(mine.process->node) && w->ends[1 - side].open) send(*w, 1 - side, {});
          break;
        }
        auto p = std::move(mine.arriving.front());
        mine.arriving.pop_front();
        if (mine.open) arrive(*w, side, std::move(p));
      }
    }
  }
}

} // namespace troupe::actors::simulation
