#include "actors/framework/base/inspect.hpp"
#include "actors/store/etcd/responses.hpp"
#include "actors/store/etcd/sessions.hpp"
#include "actors/store/interface/error.hpp"
#include "actors/store/interface/quorum_probe.hpp"
#include "actors/store/member/slab.hpp"
#include <boost/unordered/unordered_flat_set.hpp>
#include <caf/send.hpp>
#include <deque>

namespace troupe::actors::etcd {

namespace {
constexpr std::size_t answers_waiting_max = 64; ///< before the next request is read
constexpr std::uint32_t batches_ahead = 2;      ///< of a watch, on the way to the client
constexpr std::int64_t no_watch = -1;
const std::string from_key(1, '\0');
} // namespace

/// All watches of one stream. A batch of the store is paid for with credit only when its last byte has gone out, so a
/// client that does not read makes its watches fall behind in the store instead of filling memory here; and no further
/// request is read while many answers wait.
class watches {
public:
  using pointer = stateful<watch_session_state, watch_session_actor::base>*;
  watches(pointer self, session_dependencies with, std::shared_ptr<net::etcd::watch_stream> stream);
  ~watches();

  void received(const pb::WatchRequest& r);
  void event(const store::event_batch& batch);
  void written();
  /// Asks for the revision of the watches that were quiet since the last time and want to be told.
  void tick();
  /// Ends the stream if the member has lost the quorum.
  void probe_quorum();
  [[nodiscard]] api::json::object describe() const;

private:
  using serial = std::uint64_t; ///< id of a watch in the store; unlike the client's id never used again
  using slot = std::uint32_t;
  static constexpr slot none = ~slot(0);
  /// Small on purpose: a stream may have a hundred thousand.
  struct watch {
    std::int64_t id = 0;      ///< the client's
    std::uint32_t opened = 0; ///< upper half of the serial, counted from 1; 0: no watch is in this place
    bool fragment : 1 = false, notify : 1 = false;
    bool quiet : 1 = true;     ///< since the last tick
    bool notified : 1 = false; ///< the next progress is for the client
    bool asked : 1 = false;    ///< for its revision, on behalf of the stream
  };
  struct id_hash {
    using is_transparent = void;
    const store::slab<watch>* watches;
    std::size_t operator()(std::int64_t id) const noexcept {
      return static_cast<std::size_t>(id) * 0x9e3779b97f4a7c15U;
    }
    std::size_t operator()(slot at) const noexcept { return (*this)((*watches)[at].id); }
  };
  struct id_equal {
    using is_transparent = void;
    const store::slab<watch>* watches;
    bool operator()(slot a, slot b) const noexcept { return a == b; }
    bool operator()(std::int64_t id, slot at) const noexcept { return (*watches)[at].id == id; }
    bool operator()(slot at, std::int64_t id) const noexcept { return (*this)(id, at); }
  };
  struct outgoing {
    pb::WatchResponse message;
    serial paid_by = 0; ///< the watch that gets a credit back
  };

  void create(const pb::WatchCreateRequest& r);
  void refuse(const char* reason);
  task<> open_at_revision(pb::WatchCreateRequest request, std::int64_t id);
  void open(const pb::WatchCreateRequest& r, std::int64_t id, mvcc::revision current);
  void created(std::int64_t id, mvcc::revision current);
  void cancel(std::int64_t id);
  void progress();
  void told(watch& w, mvcc::revision at);
  void finish_progress();
  void forget(slot at);
  [[nodiscard]] serial serial_of(slot at) const noexcept { return serial(watches_[at].opened) << 32 | at; }
  /// Where the watch is; none if it is gone.
  [[nodiscard]] slot find(serial s) const noexcept;
  /// Reads the newest revision for the header of the message, and then queues it.
  task<> push_with_revision(pb::WatchResponse message);
  void read_next();
  void push(pb::WatchResponse message, serial paid_by = 0);
  void flush();
  void fail(const caf::error& e);

  pointer self_;
  session_dependencies with_;
  std::shared_ptr<net::etcd::watch_stream> stream_;
  store::slab<watch> watches_;
  boost::unordered_flat_set<slot, id_hash, id_equal> ids_;
  std::uint32_t opened_ = 0;
  std::int64_t next_id_ = 0; ///< offered to a watch without an id of its own
  std::deque<outgoing> queue_;
  bool writing_ = false;
  bool want_read_ = false; ///< postponed
  /// Of a progress request: how many watches have not told their revision yet, and the lowest of those told.
  std::size_t asked_ = 0;
  mvcc::revision lowest_ = 0;
  bool asking_ = false;
  store::quorum_probe quorum_;
};

watches::watches(pointer self, session_dependencies with, std::shared_ptr<net::etcd::watch_stream> stream)
    : self_(self), with_(std::move(with)), stream_(std::move(stream)),
      ids_(0, id_hash{&watches_}, id_equal{&watches_}) {}

watches::~watches() { stream_->finish(server_stopped()); }

watches::slot watches::find(serial s) const noexcept {
  auto at = static_cast<slot>(s);
  return s != 0 && at < watches_.end() && watches_[at].opened == s >> 32 ? at : none;
}

void watches::received(const pb::WatchRequest& r) {
  switch (r.request_union_case()) {
    case pb::WatchRequest::kCreateRequest: return create(r.create_request()); // Reads on when it is open.
    case pb::WatchRequest::kCancelRequest: cancel(r.cancel_request().watch_id()); break;
    case pb::WatchRequest::kProgressRequest: progress(); break;
    default: break;
  }
  read_next();
}

task<> watches::push_with_revision(pb::WatchResponse message) {
  const auto member = co_await with_.store_client(self_->core()).status().or_error();
  if (!member) co_return fail(member.error());
  stamp(with_.who, member->revision, *message.mutable_header());
  const bool ends_creation = message.created();
  push(std::move(message));
  if (ends_creation) read_next();
}

void watches::create(const pb::WatchCreateRequest& r) {
  auto key = r.key().empty() ? from_key : r.key();
  if (!r.range_end().empty() && r.range_end() != from_key && key >= r.range_end())
    return refuse("mvcc: watcher range is empty");
  auto id = r.watch_id();
  if (id == 0) {
    while (ids_.contains(next_id_)) ++next_id_;
    id = next_id_++;
  } else if (ids_.contains(id)) {
    return refuse("mvcc: duplicate watch ID provided on the WatchStream");
  }
  if (r.start_revision() <= 0) return open(r, id, 0);
  start_task(open_at_revision(r, id));
}

task<> watches::open_at_revision(pb::WatchCreateRequest request, std::int64_t id) {
  const auto member = co_await with_.store_client(self_->core()).status().or_error();
  if (!member) co_return fail(member.error());
  open(request, id, member->revision);
}

void watches::refuse(const char* reason) {
  pb::WatchResponse out;
  out.set_watch_id(no_watch);
  out.set_created(true);
  out.set_canceled(true);
  out.set_cancel_reason(reason);
  start_task(push_with_revision(std::move(out)));
}

void watches::open(const pb::WatchCreateRequest& r, std::int64_t id, mvcc::revision current) {
  store::watch_request w;
  auto at = watches_.add({.id = id, .opened = ++opened_, .fragment = r.fragment(), .notify = r.progress_notify()});
  ids_.insert(at);
  auto s = w.id = serial_of(at);
  w.keys = with_.config.keys.inside(r.key().empty() ? from_key : r.key(), r.range_end());
  w.from = std::max<std::int64_t>(r.start_revision(), 0);
  w.prev_kv = r.prev_kv();
  for (auto filter : r.filters()) (filter == pb::WatchCreateRequest::NOPUT ? w.no_put : w.no_removal) = true;
  w.credit = batches_ahead;
  with_.store_client(self_->core()).watch(std::move(w))
    .then([this, id, current](mvcc::revision from) { created(id, current > 0 ? current : from); },
          [this, s, id, current](caf::error& e) {
            if (code_of(e) != errc::compacted) return fail(e);
            // etcd opens such a watch, and ends it right away.
            created(id, current);
            store::event_batch last;
            last.watch = s;
            last.ended = store::event_batch::end::compacted;
            last.compact_revision = store::compact_revision_of(e);
            event(last);
          });
}

void watches::created(std::int64_t id, mvcc::revision current) {
  pb::WatchResponse out;
  stamp(with_.who, current, *out.mutable_header());
  out.set_watch_id(id);
  out.set_created(true);
  push(std::move(out));
  read_next();
}

void watches::cancel(std::int64_t id) {
  auto it = ids_.find(id);
  if (it == ids_.end()) return; // As etcd: no answer.
  self_->send(with_.store, cancel_atom::value, serial_of(*it));
  forget(*it);
  pb::WatchResponse out;
  out.set_watch_id(id);
  out.set_canceled(true);
  start_task(push_with_revision(std::move(out)));
}

void watches::forget(slot at) {
  bool asked = watches_[at].asked;
  ids_.erase(at); // While its id can still be read.
  watches_.remove(at);
  if (asked && --asked_ == 0) finish_progress();
}

/// The answer holds for all watches of the stream: it waits until each has told that it got everything so far.
void watches::progress() {
  if (asking_) return; // Its answer serves both.
  asking_ = true;
  lowest_ = 0;
  for (slot at = 0; at < watches_.end(); ++at) {
    if (watches_[at].opened == 0) continue;
    watches_[at].asked = true;
    ++asked_;
    self_->send(with_.store, credit_atom::value, serial_of(at), std::uint32_t(0));
  }
  if (asked_ == 0) finish_progress();
}

void watches::told(watch& w, mvcc::revision at) {
  if (!w.asked) return;
  w.asked = false;
  if (lowest_ == 0 || at < lowest_) lowest_ = at;
  if (--asked_ == 0) finish_progress();
}

void watches::finish_progress() {
  asking_ = false;
  pb::WatchResponse out;
  out.set_watch_id(no_watch);
  if (lowest_ <= 0) return start_task(push_with_revision(std::move(out)));
  stamp(with_.who, lowest_, *out.mutable_header());
  push(std::move(out));
}

void watches::event(const store::event_batch& batch) {
  auto s = batch.watch;
  auto at = find(s);
  if (at == none) return; // Was under way when the watch was cancelled.
  auto& w = watches_[at];
  using end = store::event_batch::end;
  if (batch.ended == end::lagging || batch.ended == end::closed) return fail(make_error(errc::storage_failed));
  pb::WatchResponse out;
  stamp(with_.who, batch.revision, *out.mutable_header());
  out.set_watch_id(w.id);
  if (batch.ended == end::compacted) {
    out.set_canceled(true);
    out.set_compact_revision(batch.compact_revision);
    push(std::move(out));
    return forget(at);
  }
  if (batch.progress) {
    self_->send(with_.store, credit_atom::value, s, std::uint32_t(1));
    bool wanted = w.notified;
    w.notified = false;
    if (wanted) push(std::move(out));
    return told(w, batch.revision);
  }
  w.quiet = false;
  for (auto& e : batch.events) fill(with_.config.keys, e, *out.add_events());
  if (!w.fragment) return push(std::move(out), s);
  auto pieces = fragments(std::move(out), with_.config.request_bytes_max);
  for (auto& piece : pieces) push(std::move(piece), &piece == &pieces.back() ? s : 0);
}

void watches::tick() {
  for (slot at = 0; at < watches_.end(); ++at) {
    auto& w = watches_[at];
    if (w.notify && w.quiet && !w.notified) {
      w.notified = true;
      self_->send(with_.store, credit_atom::value, serial_of(at), std::uint32_t(0));
    }
    w.quiet = true;
  }
  self_->after("report_progress", with_.config.progress_interval, [this] { tick(); });
}

void watches::probe_quorum() {
  quorum_.tick(self_->core(), with_.store);
  if (quorum_.lost()) {
    // etcd's clients give up after "no leader". After any other message, they resume on the next endpoint.
    stream_->finish({net::etcd::code::unavailable, "etcdserver: the member has lost the quorum"});
    return self_->quit();
  }
  self_->after("probe_quorum", store::quorum_probe::interval, [this] { probe_quorum(); });
}

void watches::read_next() {
  want_read_ = queue_.size() >= answers_waiting_max;
  if (!want_read_) stream_->read();
}

void watches::push(pb::WatchResponse message, serial paid_by) {
  queue_.push_back({std::move(message), paid_by});
  flush();
}

void watches::flush() {
  if (writing_ || queue_.empty()) return;
  writing_ = true;
  stream_->write(std::move(queue_.front().message));
}

void watches::written() {
  writing_ = false;
  if (!queue_.empty()) {
    if (auto s = queue_.front().paid_by; find(s) != none)
      self_->send(with_.store, credit_atom::value, s, std::uint32_t(1));
    queue_.pop_front();
  }
  flush();
  if (want_read_) read_next();
}

void watches::fail(const caf::error& e) {
  stream_->finish(to_status(e));
  self_->quit();
}

api::json::object watches::describe() const {
  return {{"store", with_.store.id()},
          {"watches", watches_.size()},
          {"answersWaiting", queue_.size()},
          {"writing", writing_},
          {"readingPaused", want_read_},
          {"progressAwaitedOf", asked_}};
}

watch_session_state::watch_session_state() = default;
watch_session_state::~watch_session_state() = default;

watch_session_actor::behavior_type watch_session(watches::pointer self, session_dependencies with,
                                                 std::shared_ptr<net::etcd::watch_stream> stream) {
  auto interval = with.config.progress_interval;
  attach<pb::WatchRequest>(self, with, *stream);
  self->state.core = std::make_unique<watches>(self, std::move(with), stream);
  auto* core = self->state.core.get();
  self->after("report_progress", interval, [core] { core->tick(); });
  self->after("probe_quorum", store::quorum_probe::interval, [core] { core->probe_quorum(); });
  stream->read();
  tell_state(self, [core] { return core->describe(); });
  return {[core](data_atom, const std::shared_ptr<const pb::WatchRequest>& r) { core->received(*r); },
          [core](written_atom) { core->written(); },
          [self](close_atom) { self->quit(); },
          [core](event_atom, const shared<store::event_batch>& b) { core->event(*b); }};
}

} // namespace troupe::actors::etcd
