#pragma once
#include "policies/api/json.hpp"
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// What was seen of a cluster, and whether all of it can be true together. Every function that takes something in
/// answers what is wrong with it: a sentence, or nothing.
namespace troupe::policies::chaos {

using revision = std::int64_t;

/// One change of one key of the store, as a watch of everything told it.
struct change {
  revision at = 0;
  std::string key;
  std::shared_ptr<const std::string> value; ///< null: the key is gone
  std::uint32_t shard = 0;
};

/// The history of one shard as its members tell it. Every member must tell the same one, in order, without a gap.
/// Lease renewals in a window of the store are kept apart, because a member may omit them.
class store_history {
public:
  store_history() = default;
  /// Starts with the keys that a restored or rolled back shard has at revision `at`.
  store_history(std::vector<change> contents, revision at);
  /// Returns the changes of all shards, for reading. They keep their order for each type, because a shard continues
  /// above the revisions of a type that moves into it.
  [[nodiscard]] static store_history merge(std::span<const store_history> shards);

  /// A shard skips revisions when a type moves into it. Allows that for revisions up to `last`.
  void allow_gaps(revision last) { gaps_until_ = last; }
  /// The next change that member `who` tells.
  [[nodiscard]] std::string told(std::uint64_t who, const change& c);
  /// The member can't tell what is up to that revision any more: it was compacted. Another one must have told it.
  [[nodiscard]] std::string skipped(std::uint64_t who, revision upto);
  /// The last revision that a member has told completely; 0 before the first.
  [[nodiscard]] revision told_by(std::uint64_t who) const;
  [[nodiscard]] const std::vector<change>& all() const noexcept { return all_; }
  /// The history says nothing about earlier revisions.
  [[nodiscard]] revision first_revision() const noexcept { return first_revision_; }
  /// What the key was as of the end.
  [[nodiscard]] const change* last(const std::string& key) const;
  /// The keys below a prefix that are there as of the end, in their order.
  [[nodiscard]] std::vector<const change*> below(const std::string& prefix) const;
  /// The same as of revision `r`.
  [[nodiscard]] std::vector<const change*> below(const std::string& prefix, revision r) const;
  /// The last change of the key before that revision.
  [[nodiscard]] const change* before(const std::string& key, revision r) const;
  /// The change of the key at that revision.
  [[nodiscard]] const change* at(const std::string& key, revision r) const;
  [[nodiscard]] bool has_renewal(const std::string& key, revision r) const;
  /// Whether a renewal window has reserved the revision.
  [[nodiscard]] bool is_reserved(revision r) const;

private:
  void append(const change& c);
  [[nodiscard]] std::size_t told_count(std::uint64_t who) const;

  std::size_t initial_ = 0; ///< How many of `all_` no member tells, because the history started with them
  revision first_revision_ = 1, gaps_until_ = 0;
  std::vector<std::pair<revision, revision>> windows_; ///< The first and last reserved revision of each
  std::map<revision, change> renewals_;
  std::vector<change> all_;
  std::map<std::uint64_t, std::size_t> upto_; ///< how many of `all_` each member has told
  std::map<std::string, std::vector<std::size_t>> by_key_;
};

/// Writes that were acknowledged must be in the history, at the revision of their answer, with what they wrote; writes
/// that were refused must not.
class write_ledger {
public:
  /// `after`: the write was asked for on condition that this is the key's last change; 0: on none.
  void acknowledged(std::string key, revision at, std::string token, revision after = 0) {
    done_.push_back({std::move(key), at, std::move(token), after});
  }
  void refused(std::string key, std::string token) { not_done_.push_back({std::move(key), 0, std::move(token), 0}); }
  [[nodiscard]] std::string verify(const store_history& h) const;
  [[nodiscard]] std::size_t size() const noexcept { return done_.size(); }

private:
  struct entry {
    std::string key;
    revision at;
    std::string token; ///< a JSON string, without its quotes, that only this write has put there
    revision after;
  };
  [[nodiscard]] std::string verify_refused(const store_history& h) const;
  std::vector<entry> done_, not_done_;
};

/// At most one leader a term.
class leader_record {
public:
  [[nodiscard]] std::string leads(std::uint64_t term, std::uint64_t who);
  [[nodiscard]] std::size_t terms() const noexcept { return by_term_.size(); }

private:
  std::map<std::uint64_t, std::uint64_t> by_term_;
};

/// A pod is bound to one node, once, and its name is not another's while it is there.
class binding_record {
public:
  /// A stored pod changed; null: it is gone.
  [[nodiscard]] std::string changed(const std::string& key, const std::string* pod);
  [[nodiscard]] std::size_t bound() const noexcept { return bound_; }

private:
  struct pod_state {
    std::string uid, node;
  };
  std::map<std::string, pod_state> pods_;
  std::size_t bound_ = 0;
};

/// What one client's watch of a type through the API told, from list to list: it has to be the store's history of the
/// type, each change once and in its order, and up to its end.
class watch_record {
public:
  /// A list gave the state as of that revision.
  void listed(revision at) { stretches_.push_back({at, at, {}}); }
  /// One change with the object as it came; null for a removal. Answers what is wrong already.
  [[nodiscard]] std::string told(revision at, std::string name, const api::json::object* now);
  /// After this one the watch goes on elsewhere; 0: with a list.
  [[nodiscard]] revision seen() const noexcept { return stretches_.empty() ? 0 : stretches_.back().seen; }
  /// Describes the first skipped, altered or invented change. `prefix` is that of the type's keys. Lease renewals in a
  /// window may be missing.
  [[nodiscard]] std::string verify(const store_history& h, const std::string& prefix) const;
  /// Describes the newest change if the watch has not reached it yet.
  [[nodiscard]] std::string lag(const store_history& h, const std::string& prefix) const;

private:
  struct event {
    revision at;
    std::string name, content; ///< empty: removed
  };
  struct stretch {
    revision from, seen;
    std::vector<event> events;
  };
  /// `changes` are all those of the type. `prefix_size` is the length of their common prefix.
  static std::string verify(const stretch& s, std::span<const change* const> changes, std::size_t prefix_size);
  std::vector<stretch> stretches_;
};

} // namespace troupe::policies::chaos
