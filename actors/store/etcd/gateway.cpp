#include "actors/store/etcd/gateway.hpp"
#include "actors/framework/base/caller_thread.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/store/etcd/responses.hpp"

namespace troupe::actors::etcd {

gateway::gateway(const std::vector<worker_actor>& workers) {
  for (auto& f : workers) {
    auto& added = lanes_.emplace_back(f, std::make_shared<call_queue>());
    f->attach_functor([q = added.waiting] { q->close(); });
  }
}

const gateway::lane& gateway::next() {
  return lanes_[turn_.fetch_add(1, std::memory_order_relaxed) % lanes_.size()];
}

void gateway::take(net::etcd::any_call c) {
  auto& to = next();
  const bool alone = std::visit([](auto& each) { return each->alone(); }, c);
  if (!to.waiting->push(std::move(c))) return;
  if (!alone) return actors::notify(to.worker, drain_atom::value, arrived{to.waiting});
  caller_thread here(to.worker->home_system());
  here.send(to.worker, drain_atom::value, arrived{to.waiting});
}
void gateway::open(std::shared_ptr<net::etcd::watch_stream> s) {
  actors::notify(next().worker, open_atom::value, opened{std::move(s)});
}
void gateway::open(std::shared_ptr<net::etcd::keepalive_stream> s) {
  actors::notify(next().worker, open_atom::value, opened{std::move(s)});
}
void gateway::open(std::shared_ptr<net::etcd::snapshot_stream> s) {
  actors::notify(next().worker, open_atom::value, opened{std::move(s)});
}

void entrance::lead_to(std::shared_ptr<net::etcd::handler> to) { to_.store(std::move(to)); }

/// A call that is dropped fails by itself.
void entrance::take(net::etcd::any_call c) {
  if (auto to = to_.load()) to->take(std::move(c));
}

template <class Stream> void entrance::pass_on(std::shared_ptr<Stream> s) {
  if (auto to = to_.load()) return to->open(std::move(s));
  s->finish(server_stopped());
}

void entrance::open(std::shared_ptr<net::etcd::watch_stream> s) { pass_on(std::move(s)); }
void entrance::open(std::shared_ptr<net::etcd::keepalive_stream> s) { pass_on(std::move(s)); }
void entrance::open(std::shared_ptr<net::etcd::snapshot_stream> s) { pass_on(std::move(s)); }

} // namespace troupe::actors::etcd
