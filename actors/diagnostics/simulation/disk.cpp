#include "actors/diagnostics/simulation/disk.hpp"
#include "storage/raft/interfaces.hpp"
#include <fmt/format.h>

namespace troupe::actors::simulation {

namespace media = storage::engine;

namespace {

std::unique_ptr<media::engine> in_memory(std::size_t families) {
  media::options o;
  o.families.resize(families);
  return media::open_memory(o);
}

/// What a scan of a damaged file gives.
class damaged_cursor final : public media::cursor {
public:
  void seek(std::string_view) override {}
  void seek_last() override {}
  void next() override {}
  bool valid() const override { return false; }
  std::string_view key() const override { return {}; }
  std::string_view value() const override { return {}; }
  media::result<void> status() const override { return damage(); }
  static media::failure damage() { return media::failure(media::error{media::errc::damaged, "checksum mismatch"}); }
};

media::batch copy_of(const media::batch& changes) {
  media::batch out;
  for (std::size_t i = 0; i < changes.size(); ++i) {
    auto c = changes.at(i);
    if (c.what == media::batch::verb::put) out.put(c.where, c.key, c.value);
    else if (c.what == media::batch::verb::remove) out.remove(c.where, c.key);
    else out.remove_range(c.where, c.key, c.value);
  }
  return out;
}

template <class Source> media::batch contents_of(const Source& source, std::size_t families) {
  media::batch all;
  for (media::family f = 0; f < families; ++f) {
    auto at = source.scan(f, {});
    for (at->seek({}); at->valid(); at->next()) all.put(f, at->key(), at->value());
  }
  return all;
}

} // namespace

disk_engine::disk_engine(std::size_t families) : families_(families), seen_(in_memory(families)) {}

media::result<std::optional<std::string>> disk_engine::find(media::family where, std::string_view key) const {
  if (ails_ == ailment::bit_rot) return damaged_cursor::damage();
  return seen_->find(where, key);
}

std::unique_ptr<media::cursor> disk_engine::scan(media::family where, const media::scan_options& o) const {
  if (ails_ == ailment::bit_rot) return std::make_unique<damaged_cursor>();
  return seen_->scan(where, o);
}

media::result<void> disk_engine::write(const media::batch& changes, media::durability wanted) {
  auto fail = [&](media::errc why) {
    closed_ = true;
    return media::failure(media::error{why, "simulated disk"});
  };
  if (closed_) return fail(media::errc::closed);
  if (ails_ == ailment::full) return fail(media::errc::no_space);
  if (ails_ == ailment::failing_sync && wanted == media::durability::sync) {
    unseen_ = copy_of(changes); // The next start may find it.
    return fail(media::errc::io);
  }
  if (wanted == media::durability::sync && !lies_) undo_.clear();
  else undo_.push_back(undo_of(changes));
  return seen_->write(changes, wanted);
}

media::result<void> disk_engine::flush(bool) {
  if (closed_) return media::failure(media::error{media::errc::closed, "simulated disk"});
  if (!lies_) undo_.clear();
  flushed_ = sequence();
  return {};
}

media::batch disk_engine::undo_of(const media::batch& changes) const {
  media::batch out;
  for (std::size_t i = 0; i < changes.size(); ++i) {
    auto c = changes.at(i);
    if (c.what == media::batch::verb::remove_range) {
      auto at = seen_->scan(c.where, {std::string(c.key), std::string(c.value)});
      for (at->seek(c.key); at->valid(); at->next()) out.put(c.where, at->key(), at->value());
    } else if (auto before = *seen_->find(c.where, c.key)) {
      out.put(c.where, c.key, *before);
    } else {
      out.remove(c.where, c.key);
    }
  }
  return out;
}

std::shared_ptr<disk_engine> disk_engine::after_crash(std::size_t kept) const {
  auto out = std::make_shared<disk_engine>(families_);
  out->lies_ = lies_;
  (void)out->seen_->write(contents_of(*seen_, families_), media::durability::sync);
  for (auto i = undo_.size(); i > kept; --i) (void)out->seen_->write(undo_[i - 1], media::durability::sync);
  if (unseen_ && kept > undo_.size()) (void)out->seen_->write(*unseen_, media::durability::sync);
  out->flushed_ = out->sequence();
  return out;
}

member_disk::member_disk(const store::store_config& config, bool lies)
    : log_(std::make_shared<disk_engine>(storage::log::families().size())),
      state_(std::make_shared<disk_engine>(storage::mvcc::state::families().size())) {
  (void)open();
  storage::log::record first;
  first.snapshot = storage::raft::snapshot_meta{};
  if (!config.join) first.snapshot->members.voters = {{config.self}};
  first.must_sync = true;
  (void)files_->log->write({&first, 1});
  if (lies) log_->lie();
}

std::unique_ptr<member_disk> member_disk::with(std::shared_ptr<disk_engine> log, std::shared_ptr<disk_engine> state) {
  std::unique_ptr<member_disk> out(new member_disk());
  out->log_ = std::move(log);
  out->state_ = std::move(state);
  return out->open().empty() ? std::move(out) : nullptr;
}

std::unique_ptr<member_disk> member_disk::copy() const {
  if (!files_->state || files_->incoming || ails_ != ailment::none) return nullptr;
  const auto view = files_->state->snapshot();
  const auto families = storage::mvcc::state::families().size();
  auto state = std::make_shared<disk_engine>(families);
  if (!view || !state->write(contents_of(**view, families), media::durability::sync) || !state->flush(true))
    return nullptr;
  return with(log_->after_crash(log_->at_risk()), std::move(state));
}

void member_disk::ail(ailment a) {
  ails_ = a;
  log_->ail(a);
}

std::string member_disk::open() {
  files_ = std::make_shared<store::shard_files>();
  auto log = storage::log::open(log_);
  if (!log) return "the log can't be opened: " + log.error().text();
  files_->log = std::move(*log);
  auto state = storage::mvcc::state::open(state_);
  if (!state) return "the state can't be opened: " + state.error().text();
  files_->state = std::move(*state);
  auto applied = files_->state->applied_index(), last = files_->log->last_index().value,
       begin = files_->log->first_index().value;
  if (applied > last) return fmt::format("the log ends at entry {}, but entry {} was applied", last, applied);
  if (applied + 1 < begin) return fmt::format("the log starts at entry {}, but only {} was applied", begin, applied);
  return {};
}

std::string member_disk::crash(bool power, policies::chaos::chance& c) {
  // A state that came from a leader has replaced ours; it is kept whole, as on a disk that was fast.
  const bool replaced = !files_->state || state_.use_count() == 1;
  auto state = std::move(files_->state);
  auto received = std::exchange(files_->incoming, nullptr);
  files_ = nullptr;
  log_ = log_->after_crash(power || ails_ != ailment::none ? c.below(log_->at_risk() + 1) : log_->at_risk());
  // Nothing of it is on disk before a flush: the log replays it.
  if (!replaced) state_ = state_->after_crash(0);
  state = replaced ? std::move(state) : nullptr;
  auto wrong = replaced ? reopen_log(std::move(state)) : open();
  if (received && files_->log && install(std::move(received))) wrong.clear();
  log_->ail(ails_); // Not before: a process that can't even open its files is one that is not started.
  return wrong;
}

/// As the store does when it starts: a state that came from a leader is ours if the log begins behind it.
bool member_disk::install(std::shared_ptr<media::engine> received) {
  auto state = storage::mvcc::state::open(std::move(received));
  if (!state || (*state)->applied_index() != files_->log->snapshot().index.value) return false;
  if (files_->state && files_->state->applied_index() >= (*state)->applied_index()) return false;
  files_->state = std::move(*state);
  return true;
}

/// Of a member whose state is not of our disk.
std::string member_disk::reopen_log(std::unique_ptr<storage::mvcc::state> state) {
  files_ = std::make_shared<store::shard_files>();
  auto log = storage::log::open(log_);
  if (!log) return "the log can't be opened: " + log.error().text();
  files_->log = std::move(*log);
  files_->state = std::move(state);
  return files_->state ? std::string() : "the state was lost while a snapshot was being installed";
}

} // namespace troupe::actors::simulation
