#include "policies/diagnostics/chaos/history.hpp"
#include "policies/api/json.hpp"
#include "policies/store/interface/lease_renewal.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <limits>
#include <unordered_set>

namespace troupe::policies::chaos {

namespace json = api::json;

namespace {

/// What must be the same however the object came.
std::string content_of(const json::object& o) {
  auto* data = api::find(o, {"data"});
  auto* finalizers = api::find(o, {"metadata", "finalizers"});
  return fmt::format("{} {} {}", api::string_at(o, {"metadata", "uid"}), data ? json::serialize(*data) : "",
                     finalizers ? json::serialize(*finalizers) : "");
}

/// `content` is empty for a removal. An encrypted value matches any other content.
bool has_content(const change& c, const std::string& content) {
  if (!c.value || content.empty()) return !c.value && content.empty();
  const auto value = api::parse_or_null(*c.value);
  return value.is_object() ? content == content_of(value.get_object()) : c.key.starts_with("/registry/secrets/");
}

bool same(const change& a, const change& b) {
  if (a.at != b.at || a.key != b.key || bool(a.value) != bool(b.value)) return false;
  return !a.value || *a.value == *b.value;
}

bool opens_renewal_window(const change& c) { return c.value && c.key.starts_with(cluster::renewal_window_prefix); }

std::vector<const change*> changes_below(const store_history& h, const std::string& prefix) {
  std::vector<const change*> out;
  for (const auto& c : h.all())
    if (c.key.starts_with(prefix)) out.push_back(&c);
  return out;
}

} // namespace

store_history::store_history(std::vector<change> contents, revision at) : first_revision_(at) {
  // The key of an open window stays last, because the renewals follow it.
  std::ranges::stable_sort(contents, {}, [](const change& c) { return std::pair(opens_renewal_window(c), c.at); });
  if (contents.empty() || !opens_renewal_window(contents.back())) contents.push_back({at, {}, nullptr});
  for (const auto& c : contents) append(c);
  initial_ = all_.size();
}

store_history store_history::merge(std::span<const store_history> shards) {
  std::vector<change> changes;
  store_history out;
  for (const auto& shard : shards) changes.insert(changes.end(), shard.all_.begin(), shard.all_.end());
  std::ranges::stable_sort(changes, {}, &change::at);
  for (const auto& c : changes) out.append(c);
  out.windows_.clear(); // A write ends only the window of its own shard.
  for (const auto& shard : shards)
    out.windows_.insert(out.windows_.end(), shard.windows_.begin(), shard.windows_.end());
  return out;
}

void store_history::append(const change& c) {
  if (!all_.empty() && opens_renewal_window(all_.back())) windows_.back().second = c.at - 1;
  if (opens_renewal_window(c)) windows_.emplace_back(c.at + 1, std::numeric_limits<revision>::max());
  by_key_[c.key].push_back(all_.size());
  all_.push_back(c);
}

std::size_t store_history::told_count(std::uint64_t who) const {
  const auto found = upto_.find(who);
  return found == upto_.end() ? initial_ : found->second;
}

std::string store_history::told(std::uint64_t who, const change& c) {
  auto& n = upto_.try_emplace(who, initial_).first->second;
  const bool is_in_window = n > 0 && opens_renewal_window(all_[n - 1]);
  if (is_in_window && c.value && c.key.starts_with(cluster::lease_objects_prefix)) {
    const bool is_reserved = c.at > all_[n - 1].at && (n == all_.size() || c.at < all_[n].at);
    if (!is_reserved || !same(renewals_.try_emplace(c.at, c).first->second, c))
      return fmt::format("member {} reused revision {} for {}", who, c.at, c.key);
    const auto* durable = this->before(c.key, c.at);
    if (durable && durable->value && *durable->value == *c.value) return {}; // A recovery can keep the content.
    if (durable && durable->value && cluster::plain_renewal(*durable->value, *c.value)) return {};
    return fmt::format("revision {} of {} is in a renewal window, but is not a plain renewal", c.at, c.key);
  }
  if (n < all_.size()) {
    auto& known = all_[n];
    if (!same(known, c))
      return fmt::format("member {} reported revision {} of {} where another member reported revision {} of {}{}", who,
                         c.at, c.key, known.at, known.key,
                         known.at == c.at && known.key == c.key ? ", with a different value" : "");
    ++n;
    return {};
  }
  auto before = all_.empty() ? c.at : all_.back().at;
  if (c.at < before) return fmt::format("member {} reported revision {} after revision {}", who, c.at, before);
  if (!renewals_.empty() && c.at <= renewals_.rbegin()->first)
    return fmt::format("member {} reused revision {} for {}", who, c.at, c.key);
  if (c.at > before + 1 && !is_in_window && c.at - 1 > gaps_until_)
    return fmt::format("member {} reported revision {} after revision {}: a gap", who, c.at, before);
  append(c);
  n = all_.size();
  return {};
}

std::string store_history::skipped(std::uint64_t who, revision upto) {
  const auto last = all_.empty() ? 0 : all_.back().at;
  if (std::max(last, gaps_until_) < upto && (all_.empty() || !opens_renewal_window(all_.back())))
    return fmt::format("member {} has compacted revision {}, but the highest reported revision is {}", who, upto, last);
  auto behind = std::partition_point(all_.begin(), all_.end(), [upto](auto& c) { return c.at <= upto; });
  upto_[who] = std::max(told_count(who), static_cast<std::size_t>(behind - all_.begin()));
  return {};
}

revision store_history::told_by(std::uint64_t who) const {
  const auto count = told_count(who);
  return count == 0 ? 0 : all_[count - 1].at;
}

const change* store_history::last(const std::string& key) const {
  auto found = by_key_.find(key);
  return found == by_key_.end() ? nullptr : &all_[found->second.back()];
}

std::vector<const change*> store_history::below(const std::string& prefix) const {
  std::vector<const change*> out;
  for (auto i = by_key_.lower_bound(prefix); i != by_key_.end() && i->first.starts_with(prefix); ++i)
    if (auto* c = &all_[i->second.back()]; c->value) out.push_back(c);
  return out;
}

std::vector<const change*> store_history::below(const std::string& prefix, revision r) const {
  std::vector<const change*> out;
  for (auto i = by_key_.lower_bound(prefix); i != by_key_.end() && i->first.starts_with(prefix); ++i)
    if (auto* c = before(i->first, r + 1); c && c->value) out.push_back(c);
  return out;
}

const change* store_history::before(const std::string& key, revision r) const {
  auto found = by_key_.find(key);
  if (found == by_key_.end()) return nullptr;
  auto at = std::lower_bound(found->second.begin(), found->second.end(), r,
                             [this](std::size_t i, revision x) { return all_[i].at < x; });
  return at == found->second.begin() ? nullptr : &all_[*std::prev(at)];
}

const change* store_history::at(const std::string& key, revision r) const {
  auto found = by_key_.find(key);
  if (found == by_key_.end()) return nullptr;
  auto at = std::lower_bound(found->second.begin(), found->second.end(), r,
                             [this](std::size_t i, revision x) { return all_[i].at < x; });
  return at == found->second.end() || all_[*at].at != r ? nullptr : &all_[*at];
}

bool store_history::has_renewal(const std::string& key, revision r) const {
  const auto found = renewals_.find(r);
  return found != renewals_.end() && found->second.key == key;
}

bool store_history::is_reserved(revision r) const {
  return std::ranges::any_of(windows_, [r](const auto& window) { return window.first <= r && r <= window.second; });
}

std::string write_ledger::verify(const store_history& h) const {
  for (auto& e : done_) {
    auto* c = h.at(e.key, e.at);
    if (!c)
      return fmt::format("the write of {} that was acknowledged at revision {} of {} is lost", e.token, e.at, e.key);
    if (!c->value || c->value->find(e.token) == std::string::npos)
      return fmt::format("revision {} of {} differs from the acknowledged write: it does not contain {}", e.at, e.key,
                         e.token);
    if (auto* before = e.after ? h.before(e.key, e.at) : nullptr; before && before->at != e.after)
      return fmt::format("the write of {} required {} to be at revision {}, but it was at {}", e.token,
                         e.key, e.after, before->at);
  }
  return verify_refused(h);
}

/// One look at each value, however many writes were refused.
std::string write_ledger::verify_refused(const store_history& h) const {
  std::map<std::string_view, std::unordered_set<std::string_view>> tokens; // by key
  for (auto& e : not_done_) tokens[e.key].insert(e.token);
  for (auto& c : h.all()) {
    auto refused = c.value ? tokens.find(c.key) : tokens.end();
    if (refused == tokens.end()) continue;
    for (std::string_view rest = *c.value; !rest.empty();) {
      auto end = std::min(rest.find('"'), rest.size());
      if (auto text = rest.substr(0, end); refused->second.contains(text))
        return fmt::format("the write of {} to {} was rejected, but is stored at revision {}", text, c.key, c.at);
      rest.remove_prefix(std::min(end + 1, rest.size()));
    }
  }
  return {};
}

std::string leader_record::leads(std::uint64_t term, std::uint64_t who) {
  auto [at, fresh] = by_term_.try_emplace(term, who);
  if (at->second == who) return {};
  return fmt::format("members {} and {} were both leaders in term {}", at->second, who, term);
}

std::string binding_record::changed(const std::string& key, const std::string* pod) {
  if (!pod) {
    pods_.erase(key);
    return {};
  }
  auto value = api::parse_or_null(*pod);
  if (!value.is_object()) return fmt::format("the stored value of {} is not an object", key);
  auto& o = value.get_object();
  auto uid = std::string(api::string_at(o, {"metadata", "uid"}));
  auto where = std::string(api::string_at(o, {"spec", "nodeName"}));
  auto [at, fresh] = pods_.try_emplace(key, pod_state{uid, where});
  if (fresh) {
    bound_ += !where.empty();
    return {};
  }
  auto& known = at->second;
  if (known.uid != uid) return fmt::format("{} was replaced by another pod without being deleted", key);
  if (!known.node.empty() && known.node != where)
    return fmt::format("{} was bound to {} and then to {}", key, known.node, where.empty() ? "none" : where);
  bound_ += known.node.empty() && !where.empty();
  known.node = where;
  return {};
}

std::string watch_record::told(revision at, std::string name, const json::object* now) {
  if (stretches_.empty()) listed(0);
  auto& s = stretches_.back();
  auto before = std::exchange(s.seen, std::max(s.seen, at));
  s.events.push_back({at, std::move(name), now ? content_of(*now) : std::string()});
  // Changes of one transaction have one revision.
  return at < before ? fmt::format("revision {} was delivered after {}", at, before) : std::string();
}

std::string watch_record::verify(const store_history& h, const std::string& prefix) const {
  const auto changes = changes_below(h, prefix);
  for (auto s : stretches_) {
    if (prefix == cluster::lease_objects_prefix)
      std::erase_if(s.events, [&](const event& e) {
        return h.is_reserved(e.at) && std::ranges::find(changes, e.at, &change::at) == changes.end();
      });
    if (auto violation = verify(s, changes, prefix.size()); !violation.empty()) return violation;
  }
  return {};
}

std::string watch_record::lag(const store_history& h, const std::string& prefix) const {
  const auto changes = changes_below(h, prefix);
  if (stretches_.empty() || changes.empty() || seen() >= changes.back()->at) return {};
  return fmt::format("nothing was delivered after revision {}, but revision {} exists", seen(), changes.back()->at);
}

std::string watch_record::verify(const stretch& s, std::span<const change* const> changes, std::size_t prefix_size) {
  const auto describe = [&](std::size_t i, std::string_view problem) {
    return fmt::format("revision {} of {} {}", changes[i]->at, changes[i]->key.substr(prefix_size), problem);
  };
  const auto first_after = [&](revision r) {
    return static_cast<std::size_t>(std::ranges::upper_bound(changes, r, {}, &change::at) - changes.begin());
  };
  auto next = first_after(s.from);
  for (const auto& e : s.events) {
    const auto is_event = [&](const change* c) { return c->at == e.at && c->key.ends_with("/" + e.name); };
    const auto found = static_cast<std::size_t>(std::ranges::find_if(changes.subspan(next), is_event) -
                                                changes.subspan(next).begin()) + next;
    if (found == changes.size() && (next == found || changes[next]->at >= e.at))
      return fmt::format("revision {} was delivered, but does not exist", e.at);
    if (found > next) return describe(next, "was not delivered");
    if (!has_content(*changes[found], e.content))
      return describe(found, "was delivered with different content");
    next = found + 1;
  }
  return next < first_after(s.seen) ? describe(next, "was not delivered") : std::string();
}

} // namespace troupe::policies::chaos
