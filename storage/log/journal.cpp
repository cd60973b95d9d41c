#include "storage/log/journal.hpp"
#include "storage/engine/checksum.hpp"
#include "storage/engine/directory.hpp"
#include "storage/engine/disk_reserve.hpp"
#include "storage/log/journal_file.hpp"
#include "storage/raft/encoding.hpp"
#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fmt/format.h>
#include <utility>

// A crash can leave the last write incomplete. That write was never acknowledged, so it is discarded. Any other
// inconsistency is corruption:
//
// - Only the last frame of the newest journal file can be incomplete. A bad frame is corruption if it is in an older
//   file, or if a later frame says that its position was durable.
// - The journal must not end before its watermark. The watermark is written after each sync, but is not synced itself.
//   After a power failure, it can lag by the kernel's writeback interval, and does not protect the writes of that
//   interval.
// - The log must have no gaps, reach its commit index and match the state.

namespace troupe::storage::log {

namespace fs = std::filesystem;

namespace {

constexpr std::string_view suffix = ".journal";

engine::failure damaged(std::string detail) {
  return engine::failure(engine::error{engine::errc::damaged, "raft log: " + std::move(detail)});
}

/// The files by number, without what a crash has left of a beginning.
engine::result<std::vector<std::uint32_t>> list_files(const std::string& path) {
  std::vector<std::uint32_t> out;
  std::error_code error;
  fs::create_directories(path, error);
  for (auto& entry : fs::directory_iterator(path, error)) {
    auto name = entry.path().filename().string();
    std::uint32_t number = 0;
    auto [end, wrong] = std::from_chars(name.data(), name.data() + name.size(), number, 16);
    if (wrong == std::errc{} && std::string_view(end) == suffix) out.push_back(number);
    else if (name.ends_with(".new")) fs::remove(entry.path(), error);
    else return engine::failure(engine::error{engine::errc::foreign, entry.path().string()});
  }
  if (error) return engine::failure(engine::error{engine::errc::io, fmt::format("{}: {}", path, error.message())});
  std::sort(out.begin(), out.end());
  return out;
}

} // namespace

std::string journal::name_of(std::uint32_t number) const { return fmt::format("{}/{:08x}{}", path_, number, suffix); }

engine::result<void> journal::load() {
  auto found = list_files(path_);
  if (!found) return tl::unexpected(found.error());
  // Removals may have become durable in any order: what lies before a gap was no longer needed.
  auto first = found->end();
  while (first != found->begin() && (first == found->end() || *std::prev(first) + 1 == *first)) --first;
  for (auto n = first; n != found->end(); ++n)
    if (auto ok = load_file(*n, std::next(n) == found->end()); !ok) return ok;
  if (auto ok = check(); !ok) return ok;
  std::error_code error;
  for (auto n = found->begin(); n != first && !error; ++n) fs::remove(name_of(*n), error);
  if (error) return engine::failure(engine::error{engine::errc::io, fmt::format("{}: {}", path_, error.message())});
  // The same holds for the names as for the newest file.
  return number_ > 0 ? engine::sync_directory(path_) : engine::result<void>();
}

engine::result<void> journal::load_file(std::uint32_t number, bool newest) {
  auto name = name_of(number);
  auto file = journal_file::open(name);
  if (!file) return tl::unexpected(file.error());
  auto bytes = (*file)->read_all();
  if (!bytes) return tl::unexpected(bytes.error());
  auto head = decode_preamble(*bytes);
  if (!head || head->number != number) return damaged(name + " has no valid header");
  frame_reader in(*bytes, head->salt);
  std::size_t synced = 0;
  for (bool first = true; auto f = in.next(); first = false) {
    synced = f->synced;
    auto changes = decode_changes(f->payload, number, f->payload_at);
    if (!changes) return damaged(fmt::format("{} cannot be decoded at offset {}", name, f->payload_at));
    auto* from = std::get_if<origin>(&changes->front());
    if (first != (from != nullptr) || (first && number_ > 0 && from->end_before != end_))
      return damaged(fmt::format("{} does not continue from the end of the previous file", name));
    for (auto& c : *changes)
      if (!index_.take(c))
        return damaged(fmt::format("{} has an inconsistent record at offset {}", name, f->payload_at));
  }
  auto rest = in.rest();
  if (in.end() == preamble_bytes || rest == tail::damaged || (rest == tail::torn && !newest))
    return damaged(fmt::format("{} can't be read after offset {}", name, in.end()));
  if (newest)
    if (auto ok = watermark_.check({number, static_cast<std::uint32_t>(in.end())}); !ok) return ok;
  if (rest == tail::torn)
    if (auto ok = (*file)->clear_from(in.end()); !ok) return ok;
  // A process that died may have left what the system, but not the disk, knows; from now on others rely on it. After a
  // failed sync the system takes it for written: only what is written again is brought to the disk.
  if (newest) {
    auto whole = std::string_view(*bytes).substr(0, in.end());
    synced = std::min(synced, whole.size());
    if (auto ok = (*file)->write(synced, whole.substr(synced)); !ok) return ok;
    if (auto ok = (*file)->sync(); !ok) return ok;
  }
  number_ = number;
  salt_ = head->salt;
  end_ = synced_ = in.end();
  bytes->resize(in.end(), '\0'); // `read_all` drops the padding of the last frame.
  add_file(number, std::move(*file), *bytes);
  return {};
}

void journal::add_file(std::uint32_t number, file_ptr file, std::string_view content) {
  const std::lock_guard guard(mutex_);
  contents_[number] = {name_of(number), engine::live_file::format::checksummed, content.size(),
                       engine::crc32c(content), file->inode(), file->size()};
  files_.emplace(number, std::move(file));
}

std::vector<engine::live_file> journal::live_files() const {
  const std::lock_guard guard(mutex_);
  std::vector<engine::live_file> out;
  out.reserve(contents_.size());
  for (const auto& [number, content] : contents_) out.push_back(content);
  return out;
}

engine::result<void> journal::check() const {
  if (!index_.whole()) return damaged(fmt::format("entry {} is missing", index_.start().index.value + 1));
  if (index_.snapshot().index > index_.last()) return damaged("the log ends before its snapshot mark");
  if (index_.hard().commit > index_.last())
    return damaged(fmt::format("entry {} was committed, but the log ends at {}", index_.hard().commit.value,
                               index_.last().value));
  return {};
}

raft::log_index journal::first_index() const {
  std::lock_guard guard(mutex_);
  return index_.start().index + 1;
}
raft::log_index journal::last_index() const {
  std::lock_guard guard(mutex_);
  return index_.last();
}
raft::snapshot_meta journal::snapshot() const {
  std::lock_guard guard(mutex_);
  return index_.snapshot();
}
raft::hard_state journal::hard() const {
  std::lock_guard guard(mutex_);
  return index_.hard();
}
std::uint64_t journal::memory_bytes() const {
  const std::lock_guard guard(mutex_);
  return (index_.last() - index_.start().index) * sizeof(place);
}
bool journal::fresh() const {
  std::lock_guard guard(mutex_);
  return files_.empty();
}

tl::expected<raft::term_number, raft::log_errc> journal::term(raft::log_index index) const {
  std::lock_guard guard(mutex_);
  if (index == index_.start().index) return index_.start().term;
  if (index == index_.snapshot().index) return index_.snapshot().term;
  if (index < index_.start().index) return tl::unexpected(raft::log_errc::compacted);
  if (index > index_.last()) return tl::unexpected(raft::log_errc::unavailable);
  return index_.at(index).term;
}

tl::expected<raft::entries, raft::log_errc> journal::read(raft::log_index low, raft::log_index high,
                                                          std::size_t max_bytes) const {
  std::vector<std::pair<place, file_ptr>> wanted;
  {
    std::lock_guard guard(mutex_);
    if (low <= index_.start().index) return tl::unexpected(raft::log_errc::compacted);
    if (low >= high || high > index_.last() + 1) return tl::unexpected(raft::log_errc::unavailable);
    std::size_t bytes = 0; // Encoded entries are smaller than what counts.
    for (auto i = low; i < high && (wanted.empty() || bytes <= max_bytes); ++i) {
      auto& where = index_.at(i);
      wanted.emplace_back(where, files_.at(where.file));
      bytes += where.bytes;
    }
  }
  raft::entries out;
  std::size_t bytes = 0;
  for (auto& [where, file] : wanted) {
    auto encoded = file->read(where.at, where.bytes);
    if (!encoded || engine::crc32c(*encoded) != where.sum) return tl::unexpected(raft::log_errc::unavailable);
    auto entry = raft::decode_entry(*encoded);
    if (!entry) return tl::unexpected(raft::log_errc::unavailable);
    bytes += entry->bytes();
    if (!out.empty() && bytes > max_bytes) return out;
    out.push_back(std::move(*entry));
  }
  return out;
}

void journal::add(change c, std::string_view entry, std::string_view tail) {
  put(frame_.payload(), changes_.emplace_back(std::move(c)), entry, tail);
}

void journal::add(const record& r) {
  if (r.snapshot) add(installed{std::make_shared<const raft::snapshot_meta>(*r.snapshot)});
  for (auto& e : r.entries) add(stored_entry{e.index, {.term = e.term}}, raft::encode_header(e), e.view());
  if (r.hard) add(*r.hard);
}

engine::result<void> journal::write(std::span<const record> records) {
  frame_.begin();
  changes_.clear();
  std::size_t bytes = 256; // For the frame's header, the hard state and the padding
  for (auto& r : records) bytes += raft::total_bytes(r.entries);
  frame_.payload().reserve(bytes);
  for (auto& r : records) add(r);
  return append(std::any_of(records.begin(), records.end(), [](auto& r) { return r.must_sync; }));
}

engine::result<void> journal::compact(const raft::snapshot_meta& upto, raft::log_index keep_from) {
  keep_from = std::min(keep_from, upto.index + 1);
  if (upto.index < index_.snapshot().index || upto.index > index_.last()) return {};
  frame_.begin();
  changes_.clear();
  add(marked{std::make_shared<const raft::snapshot_meta>(upto)});
  if (keep_from > index_.start().index + 1) {
    auto below = term(keep_from - 1);
    if (!below) return damaged(fmt::format("entry {} can't be read", keep_from.value - 1));
    add(started{{*below, keep_from - 1}});
  }
  if (auto ok = append(false); !ok) return ok;
  auto ok = remove_unneeded();
  failed_ = failed_ || !ok;
  return ok;
}

engine::result<void> journal::append(bool sync) {
  if (failed_) return engine::failure(engine::error{engine::errc::closed, {}});
  if (changes_.empty()) return {};
  auto ok = write_frame(sync);
  failed_ = !ok;
  frame_.begin(); // This frees a large buffer.
  return ok;
}

engine::result<void> journal::write_frame(bool sync) {
  constexpr std::size_t padding = 8;
  auto room = frame_.place() + padding;
  if (number_ == 0 || end_ + room > files_.rbegin()->second->size() || files_.rbegin()->second->drains_reserve())
    if (auto ok = begin_file(room); !ok) return ok;
  auto& file = *files_.rbegin()->second;
  auto bytes = frame_.finish(salt_, static_cast<std::uint32_t>(synced_));
  if (auto ok = file.write(end_, bytes); !ok) return ok;
  auto at = static_cast<std::uint32_t>(std::exchange(end_, end_ + bytes.size()));
  if (sync) {
    if (auto ok = file.sync(); !ok) return ok;
    synced_ = end_;
    if (auto ok = watermark_.advance({number_, static_cast<std::uint32_t>(end_)}); !ok) return ok;
  }
  auto& content = contents_.at(number_);
  const auto checksum = engine::crc32c(bytes, content.checksum);
  std::lock_guard guard(mutex_);
  content.bytes = end_;
  content.checksum = checksum;
  for (auto& c : changes_) {
    if (auto* e = std::get_if<stored_entry>(&c)) {
      e->where.file = number_;
      e->where.at += at;
    }
    if (!index_.take(c)) return damaged("the write would leave a gap between entries");
  }
  return {};
}

/// The file before is whole and durable by then, so that only the newest one can be cut by a crash.
engine::result<void> journal::begin_file(std::size_t room) {
  if (number_ > 0 && synced_ < end_)
    if (auto ok = files_.rbegin()->second->sync(); !ok) return ok;
  preamble head{number_ + 1, std::max(chance_(), 1U)};
  frame_writer first;
  first.begin();
  for (auto& c : index_.summary(end_)) put(first.payload(), c);
  auto beginning = encode(head);
  beginning += first.finish(head.salt, 0);
  constexpr std::uint64_t largest = std::uint64_t{1} << 31;
  if (room > largest) return engine::failure(engine::error{engine::errc::invalid, "the write is larger than 2 GiB"});
  const std::uint64_t least = beginning.size() + room;
  // On a full disk the file comes from the reserve, which has to last.
  const bool ample = engine::current_disk_level() == engine::disk_level::ample;
  auto bytes = std::max(ample ? file_bytes_ : file_bytes_ / 16, least);
  auto file = journal_file::create(name_of(head.number), beginning, bytes);
  // On a disk that is nearly full a smaller one does, too: perhaps the next cut of the log makes room.
  while (!file && file.error().code == engine::errc::no_space && bytes > least) {
    bytes = std::max(bytes / 4, least);
    file = journal_file::create(name_of(head.number), beginning, bytes);
  }
  if (!file) return tl::unexpected(file.error());
  add_file(head.number, std::move(*file), beginning);
  number_ = head.number;
  salt_ = head.salt;
  end_ = synced_ = beginning.size();
  return remove_unneeded();
}

engine::result<void> journal::remove_unneeded() {
  auto oldest = index_.oldest_file().value_or(number_);
  if (files_.begin()->first >= oldest) return {};
  // That their entries are gone must outlive them.
  if (synced_ < end_)
    if (auto ok = files_.rbegin()->second->sync(); !ok) return ok;
  synced_ = end_;
  std::error_code error;
  while (files_.begin()->first < oldest && !error) {
    const auto number = files_.begin()->first;
    { // The scrubber must never find that a listed file is missing.
      const std::lock_guard guard(mutex_);
      files_.erase(number);
      contents_.erase(number);
    }
    fs::remove(name_of(number), error);
  }
  if (error) return engine::failure(engine::error{engine::errc::io, fmt::format("{}: {}", path_, error.message())});
  return {};
}

engine::result<std::unique_ptr<raft_log>> open_journal(const std::string& path, chance_source chance,
                                                       std::uint64_t file_bytes, std::string watermark_file) {
  auto self = std::make_unique<journal>(path, std::move(chance), file_bytes, std::move(watermark_file));
  if (auto ok = self->load(); !ok) return tl::unexpected(ok.error());
  return self;
}

engine::result<void> copy(const raft_log& from, raft_log& to) {
  constexpr std::size_t piece = 4 << 20;
  auto next = from.first_index(), end = from.last_index() + 1;
  auto before = from.term(next - 1);
  if (!before) return damaged(fmt::format("entry {} can't be read", next.value - 1));
  record r;
  r.snapshot = raft::snapshot_meta{next - 1, *before, from.snapshot().members};
  if (auto ok = to.write({&r, 1}); !ok) return ok;
  while (next < end) {
    auto some = from.read(next, end, piece);
    if (!some) return damaged(fmt::format("entry {} can't be read", next.value));
    next = some->back().index + 1;
    r = {};
    r.entries = std::move(*some);
    if (auto ok = to.write({&r, 1}); !ok) return ok;
  }
  if (auto ok = to.compact(from.snapshot(), from.first_index()); !ok) return ok;
  r = {};
  r.hard = from.hard();
  r.must_sync = true;
  return to.write({&r, 1});
}

} // namespace troupe::storage::log
