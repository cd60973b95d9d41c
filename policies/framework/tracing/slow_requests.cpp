#include "policies/framework/tracing/slow_requests.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <functional>

namespace troupe::policies::inspection {

namespace {

constexpr std::array request_phase_names{"queue",        "authentication", "authorization",
                                         "flow control", "processing",     "watch cache",
                                         "conversion",   "store",          "aggregated API"};

api::json::object slow_request_json(const slow_request& request, api::time_point now) {
  using std::chrono::milliseconds;
  const auto shown = [](std::string_view input) { return text::escape_controls(text::valid_utf8(input)); };
  api::json::array phases;
  std::int64_t sum = 0;
  for (const auto& [name, ns] : request.shares) {
    phases.push_back(api::json::object{{"name", shown(name)}, {"durationNs", ns}});
    sum += ns;
  }
  api::json::object out{{"atUs", request.ended.time_since_epoch().count()},
                        {"ageMs", std::max<std::int64_t>((now - request.ended) / milliseconds(1), 0)},
                        {"durationNs", sum},
                        {"verb", shown(request.verb)},
                        {"path", shown(request.path)},
                        {"user", shown(request.user)},
                        {"code", request.code}};
  out["phases"] = std::move(phases);
  if (request.trace) out["traceId"] = fmt::format("{:016x}{:016x}", request.trace.high, request.trace.low);
  if (!request.shares.empty()) {
    const auto& [name, ns] = request.shares.front();
    out["slowest"] = fmt::format("{} {}", shown(name), text::format_duration(milliseconds(ns / 1'000'000)));
  }
  return out;
}

} // namespace

void request_timing::enter(request_phase next, instant now) {
  now = std::max(now, counted_);
  std::int64_t left = std::chrono::nanoseconds(now - std::exchange(counted_, now)).count();
  auto running = std::ranges::count_if(webhooks_, [](const webhook_time& each) { return each.running > 0; });
  for (auto& each : webhooks_) {
    if (each.running <= 0) continue;
    const auto part = left / running--;
    each.ns += part;
    left -= part;
  }
  phase_ns_[static_cast<std::size_t>(std::exchange(phase_, next))] += left;
}

void request_timing::set_webhook(std::string_view name, bool running, instant now) {
  enter(phase_, now);
  auto found = std::ranges::find_if(webhooks_, [name](const webhook_time& each) { return each.name == name; });
  if (found == webhooks_.end()) found = webhooks_.insert(found, webhook_time{std::string(name)});
  found->running += running ? 1 : -1;
}

std::vector<request_timing::share> request_timing::shares() const {
  static_assert(request_phase_names.size() == std::tuple_size_v<decltype(phase_ns_)>);
  std::vector<share> out;
  for (std::size_t i = 0; i < phase_ns_.size(); ++i)
    if (phase_ns_[i] > 0) out.emplace_back(request_phase_names[i], phase_ns_[i]);
  for (const auto& each : webhooks_)
    if (each.ns > 0) out.emplace_back("webhook " + each.name, each.ns);
  std::ranges::sort(out, std::greater<>(), &share::second);
  for (; out.size() > shares_max; out.pop_back())
    out[shares_max - 1] = share("other", out[shares_max - 1].second + out.back().second);
  out.shrink_to_fit();
  return out;
}

void slow_request_log::add(slow_request request) {
  for (auto* field : {&request.verb, &request.path, &request.user})
    if (field->size() > text_bytes_max) *field = std::string(text::first_bytes(*field, text_bytes_max));
  if (entries_.size() >= entries_max) {
    const bool has_many = std::ranges::count(entries_, request.user, &slow_request::user) >= entries_per_user;
    entries_.erase(has_many ? std::ranges::find(entries_, request.user, &slow_request::user) : entries_.begin());
  }
  entries_.push_back(std::move(request));
}

api::json::array slow_request_log::to_json(api::time_point now) const {
  api::json::array out;
  for (auto entry = entries_.rbegin(); entry != entries_.rend(); ++entry)
    out.push_back(slow_request_json(*entry, now));
  return out;
}

} // namespace troupe::policies::inspection
