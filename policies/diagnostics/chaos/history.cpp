#include "policies/diagnostics/chaos/history.hpp"
#include "policies/api/json.hpp"
#include "policies/store/interface/lease_renewal.hpp"
#include <algorithm>
#include <fmt/format.h>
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

std::string content_of(const change& c) {
  if (!c.value) return {};
  auto value = api::parse_or_null(*c.value);
  return !value.is_object() ? "no object" : content_of(value.get_object());
}

bool same(const change& a, const change& b) {
  if (a.at != b.at || a.key != b.key || bool(a.value) != bool(b.value)) return false;
  return !a.value || *a.value == *b.value;
}

bool opens_renewal_window(const change& c) { return c.value && c.key.starts_with(cluster::renewal_window_prefix); }

} // namespace

std::string store_history::told(std::uint64_t who, const change& c) {
  auto& n = upto_[who];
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
  if (c.at > before + 1 && !is_in_window)
    return fmt::format("member {} reported revision {} after revision {}: a gap", who, c.at, before);
  by_key_[c.key].push_back(all_.size());
  all_.push_back(c);
  n = all_.size();
  return {};
}

std::string store_history::skipped(std::uint64_t who, revision upto) {
  const auto last = all_.empty() ? 0 : all_.back().at;
  if (last < upto && (all_.empty() || !opens_renewal_window(all_.back())))
    return fmt::format("member {} has compacted revision {}, but the highest reported revision is {}", who, upto, last);
  auto behind = std::partition_point(all_.begin(), all_.end(), [upto](auto& c) { return c.at <= upto; });
  upto_[who] = std::max(upto_[who], static_cast<std::size_t>(behind - all_.begin()));
  return {};
}

revision store_history::told_by(std::uint64_t who) const {
  auto found = upto_.find(who);
  return found == upto_.end() || found->second == 0 ? 0 : all_[found->second - 1].at;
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
  std::vector<const change*> changes;
  for (auto& c : h.all())
    if (c.key.starts_with(prefix)) changes.push_back(&c);
  for (auto& s : stretches_)
    if (auto wrong = verify(s, changes, prefix.size()); !wrong.empty()) return wrong;
  if (!stretches_.empty() && !changes.empty() && seen() < changes.back()->at)
    return fmt::format("nothing was delivered after revision {}, but revision {} exists", seen(), changes.back()->at);
  return {};
}

std::string watch_record::verify(const stretch& s, const std::vector<const change*>& changes, std::size_t cut) {
  auto at = s.events.begin();
  for (auto* c : changes) {
    if (c->at <= s.from || c->at > s.seen) continue;
    if (at == s.events.end() || at->at != c->at || !c->key.ends_with("/" + at->name))
      return fmt::format("revision {} of {} was not delivered", c->at, c->key.substr(cut));
    if (at->content != content_of(*c))
      return fmt::format("revision {} of {} was delivered with different content", c->at, c->key.substr(cut));
    ++at;
  }
  return at == s.events.end() ? std::string() : fmt::format("revision {} was delivered, but does not exist", at->at);
}

} // namespace troupe::policies::chaos
