#include "tools/chaos/live/live_run.hpp"
#include <fmt/format.h>

// Faults that nodes carry out on themselves, as `troupe chaos inject` asks for them.
namespace troupe::tools::chaos::live {

namespace {

constexpr std::uint64_t repeat_ms = 300;

} // namespace

/// Until a server has passed it on, or its time is over. It ends by itself.
void live_run::order(node_order what, const std::string& text, std::uint64_t until_ms) {
  if (now_ms() + repeat_ms > until_ms) return skip(text + ": no API server could forward it in time");
  what.for_ms = until_ms - now_ms();
  request ask{.method = "POST", .path = order_path(what), .body = "{}", .limit = std::chrono::milliseconds(2'000)};
  // A node with a server needs no link to hear it.
  auto server = any_server();
  for (std::size_t n = 0; n < servers_->size(); ++n)
    if (nodes_[n].name == what.node && chance_.percent(70)) server = n;
  servers_->call(server, std::move(ask), [=, this](const reply& r) {
    if (r.ok() || (r.code == 0 && r.sent)) return; // What may have been heard is not said twice.
    if (r.code == 400) return skip(fmt::format("{}: {}", text, api::string_at(r.body, {"message"})));
    at(now_ms() + repeat_ms, [=, this] { order(what, text, until_ms); });
  });
}

} // namespace troupe::tools::chaos::live
