#include "actors/store/etcd/worker.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/store/etcd/members.hpp"
#include "actors/store/etcd/requests.hpp"
#include "actors/store/etcd/responses.hpp"
#include "actors/store/etcd/sessions.hpp"
#include "actors/store/interface/group.hpp"
#include <algorithm>
#include <caf/sec.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::etcd {

using namespace net::etcd;

namespace {
constexpr std::int64_t shortest_lease_seconds = 2; ///< etcd's: one and a half election timeouts, rounded up
constexpr std::int64_t longest_lease_seconds = 9'000'000'000;
constexpr auto status_interval = std::chrono::seconds(1);
constexpr auto spoken_version = "3.4.0"; ///< of the API: clients choose what they ask for by it

void fill_from(const keyspace& in, const mvcc::range_response& r, const range_call& c) {
  fill(in, c->request, r, c->response);
}
void fill_from(const keyspace& in, const mvcc::txn_response& r, const put_call& c) {
  fill(in, std::get<mvcc::put_response>(r.responses.at(0)), r.header_revision, c->response);
}
void fill_from(const keyspace& in, const mvcc::txn_response& r, const delete_range_call& c) {
  fill(in, std::get<mvcc::delete_range_response>(r.responses.at(0)), r.header_revision, c->response);
}
void fill_from(const keyspace& in, const mvcc::txn_response& r, const txn_call& c) {
  fill(in, c->request, r, c->response);
}

/// Ends the call with the answer, if that is what the message holds.
template <class Answer, class Call>
void finish_with(const identity& who, const keyspace& in, const caf::message& m, const Call& c) {
  if (m.match_elements<shared<Answer>>()) {
    auto& answer = *m.get_as<shared<Answer>>(0);
    fill_from(in, answer, c);
    stamp(who, answer.header_revision, *c->response.mutable_header());
    return c->finish({});
  }
  if (m.match_elements<caf::error>()) return c->finish(to_status(m.get_as<caf::error>(0)));
  c->finish(server_stopped());
}

struct finisher {
  const identity& who;
  const keyspace& in;
  const caf::message& answer;
  void operator()(const range_call& c) const { finish_with<mvcc::range_response>(who, in, answer, c); }
  void operator()(const put_call& c) const { finish_with<mvcc::txn_response>(who, in, answer, c); }
  void operator()(const delete_range_call& c) const {
    finish_with<mvcc::txn_response>(who, in, answer, c);
  }
  void operator()(const txn_call& c) const { finish_with<mvcc::txn_response>(who, in, answer, c); }
  template <class Call> void operator()(const Call&) const {} // Never gathered.
};

template <class Group> auto tag_of() {
  if constexpr (std::is_same_v<Group, store::write_group>) return write_atom::value;
  else return list_atom::value;
}

} // namespace

worker::worker(pointer self, store::local_store_actor store, environment_ptr environment, worker_config config)
    : self_(self), store_(std::move(store)), environment_(std::move(environment)), config_(std::move(config)),
      who_{config_.cluster_id, config_.member_id, 0} {}

void worker::take(const incoming& m) {
  std::visit([this](auto& c) { handle(c); }, m.call);
  flush();
}

void worker::take(const arrived& m) {
  for (auto& c : m.queue->take())
    std::visit([this](auto& each) { handle(each); }, c);
  flush();
}

/// The header tells the term, which the store's answers do not.
void worker::tick() {
  store::client(self_->core(), store_, config_.request_timeout).status()
      .then([this](const store::store_status& s) { measured(s); }, [](caf::error&) {});
  self_->after("read_status", status_interval, [this] { tick(); });
}

void worker::measured(const store::store_status& s) {
  who_.term = s.term;
  if (config_.quota->measured(s.database_bytes))
    spdlog::warn("etcd: space_alarm raised={} bytes={}", config_.quota->alarm(), s.database_bytes);
}

template <class Call> store::client worker::store_for(const Call& c) const {
  return {self_->core(), store_, std::min(c->left(), config_.request_timeout)};
}

template <class Call> void worker::finish(const Call& c, mvcc::revision at) {
  stamp(who_, at, *c->response.mutable_header());
  c->finish({});
}

namespace {

/// False: nobody waits for the answer any more.
template <class Call> bool wanted(const Call& c) {
  if (c->cancelled())
    c->finish({code::cancelled, "context canceled"});
  else if (c->left() <= std::chrono::milliseconds(0))
    c->finish({code::deadline_exceeded, "context deadline exceeded"});
  else
    return true;
  return false;
}

template <class Call> auto fail_call(const Call& c) {
  return [c](caf::error& error) { c->finish(to_status(error)); };
}

} // namespace

/// Those of one key are gathered; one of many keys would let the others wait for it.
void worker::handle(const range_call& c) {
  if (!wanted(c)) return;
  auto request = to_range(c->request, config_.keys);
  if (c->request.range_end().empty()) {
    reads_.requests.push_back(share(std::move(request)));
    readers_.emplace_back(c);
    return;
  }
  const auto respond = [this, c](const shared<mvcc::range_response>& found) { answered(c, caf::make_message(found)); };
  store_for(c).range(std::move(request)).then(respond, fail_call(c));
}

template <class Call> void worker::change(const Call& c) {
  if (c->request.ByteSizeLong() > config_.request_bytes_max) return c->finish(request_too_large());
  if (!wanted(c)) return;
  writes_.requests.push_back(share(to_txn(c->request, config_.keys)));
  writers_.emplace_back(c);
}

void worker::handle(const put_call& c) {
  if (!config_.quota->admit(c->request.ByteSizeLong())) return c->finish(no_space());
  change(c);
}
void worker::handle(const delete_range_call& c) { change(c); }

void worker::handle(const txn_call& c) {
  if (c->request.ByteSizeLong() > config_.request_bytes_max) return c->finish(request_too_large());
  if (auto no = refusal(c->request, config_.operations_max)) return c->finish(std::move(*no));
  if (net::etcd::adds_data(c->request) && !config_.quota->admit(c->request.ByteSizeLong()))
    return c->finish(no_space());
  change(c);
}

template <class Call, class Fill> void worker::command(const Call& c, store::command_request r, Fill fill) {
  const auto respond = [this, c, fill](const shared<store::command_response>& result) {
    fill(*result);
    finish(c, result->header_revision);
  };
  if (wanted(c)) store_for(c).execute(std::move(r)).then(respond, fail_call(c));
}

void worker::handle(const compact_call& c) {
  command(c, store::compact_request{c->request.revision()}, [](auto&) {});
}

void worker::handle(const lease_grant_call& c) {
  auto ttl = c->request.ttl();
  if (ttl > longest_lease_seconds) return c->finish(to_status(mvcc::errc::invalid_lease));
  if (!config_.quota->admit(c->request.ByteSizeLong())) return c->finish(no_space());
  command(c, mvcc::lease_grant_request{c->request.id(), std::max(ttl, shortest_lease_seconds)}, [c](auto& a) {
    c->response.set_id(a.lease);
    c->response.set_ttl(a.ttl_seconds);
  });
}

void worker::handle(const lease_revoke_call& c) {
  command(c, store::lease_revoke{c->request.id()}, [](auto&) {});
}

/// To etcd a lease that does not exist is one with no time left.
void worker::handle(const lease_time_to_live_call& c) {
  auto id = c->request.id();
  auto known = [this, c, id](const shared<store::command_response>& a) {
    c->response.set_id(id);
    c->response.set_ttl(a->ttl_seconds);
    c->response.set_grantedttl(a->granted_seconds);
    for (auto& key : a->keys)
      if (config_.keys.contains(key)) c->response.add_keys(std::string(config_.keys.outside(key)));
    finish(c, a->header_revision);
  };
  auto unknown = [this, c, id](caf::error& e) {
    auto s = to_status(e);
    if (s != to_status(mvcc::errc::lease_not_found)) return c->finish(std::move(s));
    c->response.set_id(id);
    c->response.set_ttl(-1);
    finish(c, 0);
  };
  store_for(c).execute(store::lease_query{id, c->request.keys()}).then(known, unknown);
}

void worker::handle(const lease_leases_call& c) {
  command(c, store::lease_list{}, [c](auto& a) {
    for (auto& [id, ttl] : a.leases)
      c->response.add_leases()->set_id(id);
  });
}

/// Unless the client requires a linearizable read, this works without a leader, so that it can find other members.
task<> worker::list_members(member_list_call c) {
  try {
    if (!wanted(c)) co_return;
    const auto records = co_await store_for(c).range(node_records_range(c->request.linearizable()));
    if (!wanted(c)) co_return;
    // After a linearizable read, this member has applied all earlier changes of the membership.
    const auto group = co_await store_for(c).status();
    fill_members(group, *records, c->response);
    finish(c, records->header_revision);
  } catch (const request_error& error) {
    c->finish(to_status(error.cause()));
  }
}

void worker::handle(const member_list_call& c) {
  if (config_.clustered) return start_task(list_members(c));
  auto& member = *c->response.add_members();
  member.set_id(config_.member_id);
  member.set_name(config_.name);
  for (auto& url : config_.client_urls)
    member.add_clienturls(url);
  finish(c, 0);
}

/// The only alarm is that of missing space: a damaged or failing disk ends the store instead. It comes and goes with
/// the size of the store, so that disarming it changes nothing.
void worker::handle(const alarm_call& c) {
  if (c->request.action() == pb::AlarmRequest::ACTIVATE) return c->finish(alarms_raise_themselves());
  const auto respond = [this, c](const store::store_status& s) {
    measured(s);
    auto matches = c->request.alarm() == pb::NONE || c->request.alarm() == pb::NOSPACE;
    if (matches && config_.quota->alarm() && c->request.action() == pb::AlarmRequest::GET) {
      auto& alarm = *c->response.add_alarms();
      alarm.set_memberid(config_.member_id);
      alarm.set_alarm(pb::NOSPACE);
    }
    finish(c, s.revision);
  };
  if (wanted(c)) store_for(c).status().then(respond, fail_call(c));
}

/// The store reclaims space as it goes.
void worker::handle(const defragment_call& c) { finish(c, 0); }

void worker::handle(const status_call& c) {
  const auto respond = [this, c](const store::store_status& s) {
    measured(s);
    auto& out = c->response;
    out.set_version(spoken_version);
    out.set_dbsize(static_cast<std::int64_t>(s.database_bytes));
    out.set_dbsizeinuse(static_cast<std::int64_t>(s.database_bytes));
    out.set_leader(s.leader == s.self ? config_.member_id : policies::cluster::node_of(s.leader));
    out.set_raftindex(s.commit_index);
    out.set_raftterm(s.term);
    out.set_raftappliedindex(s.applied_index);
    out.set_islearner(is_learner(s));
    if (s.leader == 0) out.add_errors("etcdserver: no leader");
    // As etcd says it.
    if (config_.quota->alarm()) out.add_errors(fmt::format("memberID:{} alarm:NOSPACE ", config_.member_id));
    finish(c, s.revision);
  };
  if (wanted(c)) store_for(c).status().then(respond, fail_call(c));
}

void worker::handle(const move_leader_call& c) { start_task(move_leader(c)); }

/// As in etcd, only the leader accepts the call, and it responds when the target has become the leader.
task<> worker::move_leader(move_leader_call c) {
  if (!wanted(c)) co_return;
  const auto group = co_await store_for(c).status().or_error();
  if (!group) co_return c->finish(to_status(group.error()));
  const auto target = c->request.targetid();
  if (!group->leading) co_return c->finish(not_leader());
  if (target == config_.member_id) co_return finish(c, group->revision);
  const auto successor = store::member_on(*group, target);
  if (!config_.clustered || !is_voter(*group, successor)) co_return c->finish(bad_transferee());
  const store::command_request transfer = store::leadership_transfer{successor};
  const auto moved = co_await store_for(c).execute(transfer).or_error();
  if (moved) co_return finish(c, (*moved)->header_revision);
  if (code_of(moved.error()) == actors::errc::not_leader) co_return c->finish(not_leader());
  const bool late = code_of(moved.error()) == actors::errc::unavailable || moved.error() == caf::sec::request_timeout;
  c->finish(late ? transfer_too_slow() : to_status(moved.error()));
}

void worker::handle(const hash_call& c) {
  command(c, store::hash_query{}, [c](auto& a) { c->response.set_hash(a.hash); });
}

void worker::handle(const hash_kv_call& c) {
  command(c, store::hash_query{c->request.revision()}, [c](auto& a) {
    c->response.set_hash(a.hash);
    c->response.set_compact_revision(a.compact_revision);
  });
}

worker_state::worker_state() = default;
worker_state::~worker_state() = default;

worker_actor::behavior_type etcd_worker(stateful<worker_state, worker_actor::base>* self,
                                        store::local_store_actor store, environment_ptr environment,
                                        worker_config config) {
  self->monitor(store);
  self->set_down_handler([self](caf::down_msg& m) { self->quit(std::move(m.reason)); });
  self->state.core = std::make_unique<worker>(self, std::move(store), std::move(environment), std::move(config));
  auto* core = self->state.core.get();
  core->tick();
  tell_state(self, [core] { return core->describe(); });
  return {[core](call_atom, const incoming& m) { core->take(m); },
          [core](drain_atom, const arrived& m) { core->take(m); },
          [core](open_atom, const opened& m) { core->open(m); }};
}

api::json::object worker::describe() const {
  return {{"store", store_ ? store_.id() : 0},
          {"member", config_.member_id},
          {"clustered", config_.clustered},
          {"noSpace", config_.quota->alarm()}};
}

void worker::open(const opened& m) {
  session_dependencies with{store_, environment_, worker_actor(self_), who_, config_};
  if (auto* watch = std::get_if<0>(&m.stream))
    self_->spawn(watch_session, with, *watch);
  else if (auto* keepalive = std::get_if<1>(&m.stream))
    self_->spawn(keepalive_session, with, *keepalive);
  else
    self_->spawn(snapshot_session, with, std::get<2>(m.stream));
}

// Reads and writes of many clients go to the store in one message: what a message costs, and the clock of its timeout,
// is more than what the store does for a put.

void worker::answered(const any_call& c, const caf::message& answer) {
  std::visit(finisher{who_, config_.keys, answer}, c);
}

template <class Group> void worker::ask(Group& group, std::vector<any_call>& calls) {
  if (calls.empty()) return;
  auto all = std::make_shared<const std::vector<any_call>>(std::exchange(calls, {}));
  self_->request(store_, config_.request_timeout, tag_of<Group>(), std::exchange(group, {}))
    .then(
      [this, all](const store::group_answers& got) {
        for (std::size_t i = 0; i < all->size(); ++i) answered((*all)[i], got.answers.at(i));
      },
      [all](caf::error& e) {
        auto why = to_status(e);
        for (auto& each : *all) std::visit([&](auto& c) { c->finish(why); }, each);
      });
}

void worker::flush() {
  ask(writes_, writers_);
  ask(reads_, readers_);
}

} // namespace troupe::actors::etcd
