#include "tools/chaos/live/leaders.hpp"
#include "tools/chaos/live/live_run.hpp"

namespace troupe::tools::chaos::live {

namespace {

constexpr std::uint64_t ask_every_ms = 500;
constexpr std::chrono::milliseconds patience{2'000};

} // namespace

std::vector<leader> leaders_in(const api::json::object& status) {
  std::vector<leader> out;
  using items = api::list_view<api::view>;
  for (const auto node : items(api::find(status, {"nodes"})))
    for (const auto shard : items(api::find(node.document(), {"shards"}))) {
      const auto number = [&](std::string_view key) {
        return static_cast<std::uint64_t>(api::int_at(shard.document(), {key}));
      };
      if (number("shard") == 0 && api::bool_at(shard.document(), {"leading"}))
        out.push_back({number("term"), number("self"), std::string(api::string_at(node.document(), {"name"}))});
    }
  return out;
}

/// Terms that are shorter than the time between two questions are not seen.
void live_run::ask_who_leads() {
  request what{.path = "/troupe/v1/inspect/store", .limit = patience};
  servers_->call(any_server(), std::move(what), [this](const reply& r) {
    for (auto& l : leaders_in(r.body)) {
      hold("leaders", leaders_.leads(l.term, l.node));
      if (l.term <= newest_term_) continue;
      newest_term_ = l.term;
      report_.leaders.emplace_back(now_ms(), l.name);
    }
    report_.terms = leaders_.terms();
    at(now_ms() + ask_every_ms, [this] { ask_who_leads(); });
  });
}

} // namespace troupe::tools::chaos::live
