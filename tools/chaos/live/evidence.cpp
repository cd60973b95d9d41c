#include "tools/chaos/live/evidence.hpp"
#include "policies/diagnostics/chaos/objects.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <optional>

namespace troupe::tools::chaos::live {

std::size_t watch_record::begin(std::string who, revision from) {
  spans_.push_back({std::move(who), from, from, {}});
  return spans_.size() - 1;
}

std::string watch_record::told(std::size_t number, const policies::chaos::change& c, std::uint64_t now_ms) {
  auto& s = spans_[number];
  if (c.at <= s.upto)
    return fmt::format("{} delivered revision {} of {} after revision {}", s.who, c.at, c.key, s.upto);
  s.upto = c.at;
  s.told.emplace_back(c.at, c.key);
  auto [at, fresh] = all_.try_emplace({c.at, c.key}, entry{c, now_ms});
  auto& known = at->second.what.value;
  if (!fresh && (bool(known) != bool(c.value) || (known && *known != *c.value)))
    return fmt::format("{} delivered a state of {} at revision {} that differs from an earlier server's", s.who, c.key,
                       c.at);
  return {};
}

std::string watch_record::reached(std::size_t number, revision upto) {
  auto& s = spans_[number];
  if (upto < s.upto)
    return fmt::format("{} delivered a bookmark at revision {} after revision {}", s.who, upto, s.upto);
  s.upto = upto;
  return {};
}

std::string watch_record::verify() const {
  for (auto& s : spans_) {
    auto at = s.told.begin();
    for (auto& [key, e] : all_) {
      if (key.first <= s.from || key.first > s.upto) continue;
      if (at == s.told.end() || *at != key)
        return fmt::format("{}, started at revision {}, did not deliver revision {} of {}", s.who, s.from, key.first,
                           key.second);
      ++at;
    }
  }
  return {};
}

std::vector<const watch_record::stretch*> watch_record::in_order() const {
  std::vector<const stretch*> sorted;
  for (auto& s : spans_)
    sorted.push_back(&s);
  std::sort(sorted.begin(), sorted.end(), [](auto* a, auto* b) { return a->from < b->from; });
  return sorted;
}

watch_record::revision watch_record::told_from(revision from) const {
  for (auto* s : in_order()) {
    if (s->from > from) break;
    from = std::max(from, s->upto);
  }
  return from;
}

std::optional<std::pair<watch_record::revision, watch_record::revision>> watch_record::gap(revision from) const {
  auto sorted = in_order();
  if (sorted.empty()) return std::nullopt;
  auto told = told_from(std::max(from, sorted.front()->from));
  for (auto* s : sorted)
    if (s->from > told) return std::pair(told, s->from);
  return std::nullopt;
}

namespace json = api::json;

std::string key_of(std::string_view type, const json::object& object) {
  return fmt::format("/registry/{}/{}/{}", type, api::string_at(object, {"metadata", "namespace"}),
                     api::string_at(object, {"metadata", "name"}));
}

state_at state_of(std::string_view type, const json::object& list) {
  state_at out;
  for (auto& item : api::list_at(list, {"items"}))
    if (auto* o = item.if_object())
      out.emplace(key_of(type, *o), std::make_shared<const std::string>(json::serialize(*o)));
  return out;
}

std::vector<policies::chaos::change> changes_at(policies::chaos::revision at, const state_at& before,
                                                const state_at& now) {
  std::vector<policies::chaos::change> out;
  for (auto& [key, value] : before)
    if (!now.contains(key)) out.push_back({at, key, nullptr});
  for (auto& [key, value] : now)
    if (auto was = before.find(key); was == before.end() || *was->second != *value) out.push_back({at, key, value});
  return out;
}

namespace chaos = policies::chaos;

namespace {

/// How long a request may be under way.
constexpr std::uint64_t late_ms = 30'000;

void add(std::vector<finding>& to, const char* check, std::string wrong) {
  if (!wrong.empty()) to.push_back({check, std::move(wrong)});
}

std::optional<json::object> parsed(const std::string* text) {
  if (!text) return {};
  auto value = json::parse(*text);
  return std::move(value.get_object());
}

void find_lost_updates(const watch_record& record, const chaos::store_history& history, std::vector<finding>& out) {
  for (auto& [key, e] : record.all()) {
    auto* before = history.before(e.what.key, e.what.at);
    if (e.what.key.find("/register-") == e.what.key.npos || !before) continue;
    auto was = parsed(before->value.get()), now = parsed(e.what.value.get());
    if (!was || !now) continue;
    if (auto wrong = chaos::lost_update(*was, *now); !wrong.empty()) add(out, "writes", e.what.key + ": " + wrong);
  }
}

} // namespace

error_or<std::vector<finding>> judge_writes(const watch_record& record, watch_record::revision upto,
                                            const std::vector<written>& acknowledged,
                                            const std::vector<written>& refused) {
  std::vector<finding> out;
  if (record.all().empty()) return out;
  auto first = record.all().begin()->first.first;
  if (!record.covers(first, upto))
    return failure("no API server delivered all events, because each had already discarded some");
  // Revisions of other types are there, too; what they changed does not matter.
  chaos::store_history history;
  auto next = first;
  for (auto& [key, e] : record.all()) {
    for (; next < key.first; ++next) add(out, "writes", history.told(0, {next, {}, nullptr}));
    add(out, "writes", history.told(0, e.what));
    next = key.first + 1;
  }
  add(out, "writes", verify_writes(history, acknowledged, refused));
  find_lost_updates(record, history, out);
  return out;
}

std::vector<finding> judge_finalizers(const watch_record& record,
                                      const std::map<std::string, std::uint64_t>& released_ms) {
  std::vector<finding> out;
  for (auto& [key, e] : record.all()) {
    auto guarded = released_ms.find(e.what.key);
    if (e.what.value || guarded == released_ms.end()) continue;
    // Whoever told it later than it happened makes this weaker, never wrong.
    if (guarded->second == 0 || e.seen_ms < guarded->second)
      add(out, "finalizers", e.what.key + " was deleted while it still had a finalizer");
  }
  return out;
}

objects_verdict judge_objects(const std::vector<watch_record>& records) {
  // The types share one order of revisions.
  std::map<std::pair<std::int64_t, std::string>, std::pair<std::size_t, const watch_record::entry*>> all;
  for (auto type : {pods_type, deployments_type, replica_sets_type})
    for (auto& [key, e] : records[type].all()) all[key] = {type, &e};
  objects_verdict out;
  chaos::binding_record bindings;
  chaos::owner_record owners;
  chaos::surge_record surges;
  surges.late(late_ms);
  std::map<std::string, json::object> last;
  std::uint64_t time = 0;
  for (auto& [at, what] : all) {
    auto& [type, e] = what;
    time = std::max(time, e->seen_ms);
    auto now = parsed(e->what.value.get());
    auto was = last.find(e->what.key);
    auto* object = now ? &*now : nullptr;
    if (type == pods_type) add(out.wrong, "bindings", bindings.changed(e->what.key, e->what.value.get()));
    if (type != deployments_type) add(out.wrong, "owners", owners.changed(e->what.key, object));
    if (type == replica_sets_type) add(out.wrong, "surge", surges.replica_set_changed(e->what.key, object));
    if (type == deployments_type)
      add(out.wrong, "surge", surges.deployment_changed(was == last.end() ? nullptr : &was->second, object, time));
    if (now) last[e->what.key] = std::move(*now);
    else last.erase(e->what.key);
  }
  out.bound = bindings.bound();
  return out;
}

} // namespace troupe::tools::chaos::live
