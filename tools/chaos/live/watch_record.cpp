#include "tools/chaos/live/watch_record.hpp"
#include <algorithm>
#include <fmt/format.h>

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

} // namespace troupe::tools::chaos::live
