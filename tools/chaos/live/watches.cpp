#include "tools/chaos/live/evidence.hpp"
#include "tools/chaos/live/live_run.hpp"
#include <algorithm>
#include <fmt/format.h>

// Watches of a few types through every API server, which resume where they ended.
namespace troupe::tools::chaos::live {

namespace {

constexpr std::uint64_t reopen_ms = 300;
/// A server ends its watches itself; one that is silent for longer does not answer any more.
constexpr std::uint64_t watch_seconds = 8, silent_ms = 12'000;

} // namespace

void live_run::watch_all() {
  records_.resize(std::size(watched_types));
  forgotten_.resize(std::size(watched_types));
  for (std::size_t type = 0; type < std::size(watched_types); ++type)
    for (std::size_t server = 0; server < servers_->size(); ++server) {
      auto& w = watchers_.emplace_back(std::make_unique<watcher>());
      w->type = type;
      w->server = server;
    }
}

void live_run::attend() {
  recover();
  for (auto& w : watchers_) {
    auto age = now_ms() - w->since_ms;
    if (w->open && age < silent_ms) continue;
    if (!w->open && w->since_ms > 0 && age < reopen_ms) continue;
    if (w->cancel) std::exchange(w->cancel, nullptr)();
    ++w->life;
    w->since_ms = now_ms();
    w->open = true;
    if (w->span) resume(*w);
    else list_for(*w);
  }
}

void live_run::list_for(watcher& w) {
  request what{.path = std::string(watched_types[w.type].path) + "?limit=1"};
  servers_->call(w.server, std::move(what), [this, &w, life = w.life](const reply& r) {
    if (life != w.life) return;
    w.open = false;
    if (!r.ok()) return;
    auto who = fmt::format("the watch of {} through {}", watched_types[w.type].name, nodes_[w.server].name);
    w.span = records_[w.type].begin(who, revision_of(r.body));
    w.since_ms = 0;
  });
}

void live_run::resume(watcher& w) {
  auto path = fmt::format("{}?watch=1&allowWatchBookmarks=true&timeoutSeconds={}&resourceVersion={}",
                          watched_types[w.type].path, watch_seconds, records_[w.type].upto(*w.span));
  auto line = [this, &w, life = w.life](json::object event) {
    if (life == w.life) told(w, std::move(event));
  };
  auto end = [this, &w, life = w.life](int status) {
    if (life != w.life) return;
    w.open = false;
    if (status == 410) w.span.reset();
  };
  w.cancel = servers_->watch(w.server, path, line, end);
}

void live_run::told(watcher& w, json::object event) {
  auto kind = api::string_at(event, {"type"});
  auto* o = api::object_at(event, {"object"});
  if (!o || !w.span) return;
  auto& record = records_[w.type];
  if (kind == "ERROR") {
    // What is too old is told no more: the next watch begins with a list.
    if (api::int_at(*o, {"code"}) == 410) w.span.reset();
    return;
  }
  auto revision = revision_of(*o);
  if (kind == "BOOKMARK") return hold("watches", record.reached(*w.span, revision));
  ++report_.watched;
  policies::chaos::change c{revision, key_of(watched_types[w.type].name, *o), nullptr};
  if (kind != "DELETED") c.value = std::make_shared<const std::string>(json::serialize(*o));
  hold("watches", record.told(*w.span, c, now_ms()));
}

bool live_run::all_watched(std::int64_t upto) const {
  return std::all_of(watchers_.begin(), watchers_.end(), [&](auto& w) {
    return w->span && (w->type != config_maps_type || records_[w->type].upto(*w->span) >= upto);
  });
}

// What no watch has told, because the servers that would have told it were gone: read from the store's past.

std::optional<live_run::past> live_run::next_gap() const {
  for (std::size_t type = 0; type < records_.size(); ++type)
    if (auto gap = records_[type].gap(forgotten_[type])) return past{type, 0, gap->first, gap->second, {}};
  return std::nullopt;
}

void live_run::recover() {
  if (past_) return;
  past_ = next_gap();
  if (!past_) return;
  auto who = fmt::format("the replay of {}", watched_types[past_->type].name);
  past_->span = records_[past_->type].begin(std::move(who), past_->next);
  list_past();
}

void live_run::list_past() {
  auto path = fmt::format("{}?resourceVersion={}&resourceVersionMatch=Exact", watched_types[past_->type].path,
                          past_->next);
  servers_->call(any_server(), {.path = std::move(path)}, [this](const reply& r) {
    auto& p = *past_;
    if (r.code == 410) {
      // Whoever needs it will say that it is missing.
      forgotten_[p.type] = p.upto;
      return past_.reset();
    }
    if (!r.ok()) return at(now_ms() + reopen_ms, [this] { list_past(); });
    auto state = state_of(watched_types[p.type].name, r.body);
    auto& record = records_[p.type];
    if (p.before)
      for (auto& c : changes_at(p.next, *p.before, state)) hold("watches", record.told(p.span, c, now_ms()));
    if (p.next > record.upto(p.span)) hold("watches", record.reached(p.span, p.next));
    p.before = std::move(state);
    if (p.next++ < p.upto) list_past();
    else past_.reset();
  });
}

} // namespace troupe::tools::chaos::live
