#include "policies/diagnostics/chaos/order.hpp"
#include "policies/diagnostics/inspector/actor_names.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>
#include <cstdlib>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <utility>

namespace troupe::policies::chaos {

namespace json = api::json;

namespace {

constexpr std::size_t addresses_max = 2'000;
constexpr std::int64_t delay_ms_max = 10'000, skew_ms_max = 3'600'000;

/// These go into nftables rules, so they must be addresses or CIDRs.
bool plain(std::string_view address) { return text::parse_ip(address) || text::parse_cidr(address); }

std::string wrong_amount(const order& o) {
  const bool slow = o.what == fault_kind::slow_disk || o.what == fault_kind::slow_actor;
  if (slow && (o.amount_ms < 1 || o.amount_ms > delay_ms_max))
    return fmt::format("{} needs a delay from 1 to {} ms", text(o.what), delay_ms_max);
  if (o.what == fault_kind::skew && (o.amount_ms == 0 || o.amount_ms < -skew_ms_max || o.amount_ms > skew_ms_max))
    return fmt::format("skew needs a clock offset of at most {} ms in either direction", skew_ms_max);
  if (o.what == fault_kind::loss && (o.amount_ms < 1 || o.amount_ms > 100))
    return "loss needs a percentage from 1% to 100%";
  return {};
}

bool possible(fault_kind k) {
  constexpr fault_kind all[] = {fault_kind::crash,     fault_kind::pause,        fault_kind::cut,
                                fault_kind::one_way,   fault_kind::isolate,      fault_kind::skew,
                                fault_kind::slow_disk, fault_kind::failing_sync, fault_kind::slow_actor,
                                fault_kind::container_kill, fault_kind::loss};
  return std::find(std::begin(all), std::end(all), k) != std::end(all);
}

} // namespace

bool at_once(fault_kind k) noexcept { return k == fault_kind::crash || k == fault_kind::container_kill; }

bool of_ways(fault_kind k) noexcept {
  return k == fault_kind::cut || k == fault_kind::one_way || k == fault_kind::isolate || k == fault_kind::loss;
}

error_or<order> read_order(const json::object& document) {
  auto name = api::string_at(document, {"fault"});
  auto kind = read_fault_kind(name);
  if (!kind) return failure(fmt::format("\"{}\" is not a known fault", name));
  if (!possible(*kind)) return failure(fmt::format("a node cannot inject {} into itself", name));
  order out{.what = *kind};
  auto duration = api::int_at(document, {"forMs"});
  if (!at_once(*kind) && (duration < 1 || static_cast<std::uint64_t>(duration) > order_ms_max))
    return failure(fmt::format("a fault must last from 1 to {} ms", order_ms_max));
  out.for_ms = at_once(*kind) ? 0 : static_cast<std::uint64_t>(duration);
  out.amount_ms = api::int_at(document, {"byMs"});
  if (auto wrong = wrong_amount(out); !wrong.empty()) return failure(wrong);
  if (*kind == fault_kind::loss) out.percent = static_cast<std::uint32_t>(std::exchange(out.amount_ms, 0));
  out.actor = inspection::current_name(api::string_at(document, {"actor"}));
  if (*kind == fault_kind::slow_actor && out.actor.empty())
    return failure("slowActor needs an actor kind");
  if (!of_ways(*kind)) return out;
  for (auto& one : api::list_at(document, {"addresses"})) {
    if (!one.is_string() || !plain(one.get_string())) return failure("a cut needs IPv4 addresses");
    out.addresses.emplace_back(one.get_string());
  }
  if (out.addresses.empty() || out.addresses.size() > addresses_max)
    return failure(fmt::format("{} needs from 1 to {} addresses of other nodes", name, addresses_max));
  return out;
}

json::object document_of(const order& o) {
  json::object out{{"fault", text(o.what)}, {"forMs", o.for_ms}};
  if (o.amount_ms != 0) out["byMs"] = o.amount_ms;
  if (o.percent != 0) out["byMs"] = o.percent;
  if (!o.actor.empty()) out["actor"] = o.actor;
  if (!o.addresses.empty()) out["addresses"] = json::array(o.addresses.begin(), o.addresses.end());
  return out;
}

std::string describe(const order& o) {
  std::string out(text(o.what));
  if (!o.actor.empty()) out += " " + o.actor;
  if (!o.addresses.empty()) out += fmt::format(" from {}", fmt::join(o.addresses, " "));
  if (o.percent != 0) out += fmt::format(" of {}%", o.percent);
  if (o.amount_ms != 0)
    out += fmt::format(" by {}{}", o.amount_ms < 0 ? "-" : "",
                       duration_text(static_cast<std::uint64_t>(std::abs(o.amount_ms))));
  return at_once(o.what) ? out : out + " for " + duration_text(o.for_ms);
}

} // namespace troupe::policies::chaos
