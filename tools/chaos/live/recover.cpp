#include "tools/chaos/live/live_run.hpp"
#include "tools/chaos/live/watched_types.hpp"
#include <fmt/format.h>

// What no watch has told, because the servers that would have told it were gone: read from the store's past.
namespace troupe::tools::chaos::live {

namespace {

constexpr std::uint64_t ask_again_ms = 300;
constexpr int too_old = 410;

} // namespace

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
    if (r.code == too_old) {
      // Whoever needs it will say that it is missing.
      forgotten_[p.type] = p.upto;
      return past_.reset();
    }
    if (!r.ok()) return at(now_ms() + ask_again_ms, [this] { list_past(); });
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
