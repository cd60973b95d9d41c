#include "policies/diagnostics/chaos/watches.hpp"
#include <fmt/format.h>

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
  boost::system::error_code error;
  auto value = json::parse(*c.value, error);
  return error || !value.is_object() ? "no object" : content_of(value.get_object());
}

} // namespace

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
