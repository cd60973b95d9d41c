#include "policies/api/quantity.hpp"
#include "policies/api/resource_amounts.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include "policies/kubelet/pod/resources.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <fmt/format.h>
#include <tuple>

namespace troupe::policies::node {

namespace {

constexpr std::chrono::minutes pressure_lasts{5};
constexpr std::int64_t system_critical = 2'000'000'000;

struct signal_row {
  std::string_view name, resource, condition;
};
/// By signal.
constexpr std::array<signal_row, 4> signal_rows{{{"memory.available", "memory", "MemoryPressure"},
                                                 {"nodefs.available", "ephemeral-storage", "DiskPressure"},
                                                 {"nodefs.inodesFree", "inodes", "DiskPressure"},
                                                 {"pid.available", "pids", "PIDPressure"}}};

const signal_row& row_of(signal s) { return signal_rows.at(static_cast<std::size_t>(s)); }

struct supply {
  std::int64_t available = 0, capacity = 0;
};

supply supply_of(signal s, const metrics::machine_usage& m) {
  auto of = [](std::uint64_t available, std::uint64_t capacity) {
    return supply{static_cast<std::int64_t>(available), static_cast<std::int64_t>(capacity)};
  };
  auto rest = [&](std::uint64_t used, std::uint64_t all) { return of(all > used ? all - used : 0, all); };
  switch (s) {
  case signal::memory: {
    auto out = rest(m.now.working_set_bytes, m.memory_capacity);
    if (m.pods_memory_limit > 0)
      out.available = std::min(out.available, rest(m.pods_working_set, m.pods_memory_limit).available);
    return out;
  }
  case signal::disk:
    return of(m.disk.available_bytes, m.disk.capacity_bytes);
  case signal::inodes:
    return of(m.disk.inodes_free, m.disk.inodes);
  case signal::processes:
    return rest(m.now.processes, m.processes_max);
  }
  return {};
}

/// Bytes as Kubernetes writes them: in Ki, where that loses nothing.
std::string amount_text(signal s, std::int64_t amount) {
  auto format =
      s == signal::memory || s == signal::disk ? api::quantity::format::binary_si : api::quantity::format::decimal_si;
  return api::quantity::from_units(amount, format).text();
}

std::int64_t requested(const container_ref& c, signal s) {
  if (s == signal::memory || s == signal::disk) return c.spec.resources().requests()[row_of(s).resource].value();
  return 0;
}

} // namespace

error_or<std::vector<eviction_threshold>> parse_thresholds(std::string_view text) {
  std::vector<eviction_threshold> out;
  if (text == "none") return out;
  while (!text.empty()) {
    auto part = text::take_until(text, ',');
    auto less = part.find('<');
    if (less == std::string_view::npos)
      return failure(fmt::format("\"{}\" has no \"<\": write it as memory.available<100Mi", part));
    auto name = part.substr(0, less), value = part.substr(less + 1);
    // The node keeps its images where it keeps its pods.
    if (name == "imagefs.available") name = "nodefs.available";
    if (name == "imagefs.inodesFree") name = "nodefs.inodesFree";
    const auto* row = std::find_if(signal_rows.begin(), signal_rows.end(), [&](auto& r) { return r.name == name; });
    if (row == signal_rows.end())
      return failure(fmt::format("\"{}\" is not one of memory.available, nodefs.available, nodefs.inodesFree or "
                                 "pid.available",
                                 name));
    eviction_threshold t{.what = static_cast<signal>(row - signal_rows.begin()), .text = std::string(value)};
    if (value.ends_with('%')) {
      t.share = true;
      const auto* end = &value.back();
      double percent = 0;
      auto [rest, ec] = std::from_chars(&value.front(), end, percent);
      if (ec != std::errc{} || rest != end || std::isnan(percent) || percent < 0 || percent > 100)
        return failure(fmt::format("\"{}\" is not a percentage from 0% to 100%", value));
      if (percent == 100) continue; // This disables the threshold, as in Kubernetes.
      t.amount = std::llround(percent * 10'000);
    } else if (auto amount = api::quantity::parse(value); amount && !amount->negative()) {
      t.amount = amount->value();
    } else {
      return failure(fmt::format("\"{}\" is not a quantity such as 100Mi or 5%", value));
    }
    out.push_back(std::move(t));
  }
  std::stable_sort(out.begin(), out.end(), [](auto& a, auto& b) { return a.what < b.what; });
  return out;
}

std::vector<shortage> shortages(const std::vector<eviction_threshold>& thresholds,
                                const metrics::machine_usage& machine) {
  std::vector<shortage> out;
  for (auto& t : thresholds) {
    auto s = supply_of(t.what, machine);
    // What the machine does not tell is not short.
    if (s.capacity > 0 && s.available < t.of(s.capacity))
      out.push_back(
          {t.what, t.share ? amount_text(t.what, t.of(s.capacity)) : t.text, amount_text(t.what, s.available)});
  }
  return out;
}

std::string shortage::text() const {
  return fmt::format("Attempting to reclaim {}: {} is {}, and --eviction-hard requires {}", row_of(what).resource,
                     row_of(what).name, available, threshold);
}

void node_pressure::see(const std::vector<shortage>& now_short, api::time_point now) {
  for (auto& s : now_short)
    seen_[row_of(s.what).condition] = {now, s};
  std::erase_if(seen_, [&](auto& each) { return now - each.second.at >= pressure_lasts; });
}

std::vector<shortage> node_pressure::begun_since(const node_pressure& before) const {
  std::vector<shortage> out;
  for (auto& [condition, last] : seen_)
    if (!before.seen_.contains(condition)) out.push_back(last.cause);
  return out;
}

std::optional<refusal> node_pressure::refuse(corev1::pod pod) const {
  if (seen_.empty() || is_critical(pod)) return std::nullopt;
  if (memory() && seen_.size() == 1) {
    if (qos_of(pod) != qos_class::best_effort) return std::nullopt;
    for (auto t : pod.spec().tolerations()) {
      auto key = t.key(), effect = t.effect();
      bool any = key.empty() && t.operator_() == "Exists";
      if ((any || key == "node.kubernetes.io/memory-pressure") && (effect.empty() || effect == "NoSchedule"))
        return std::nullopt;
    }
  }
  std::string names;
  for (auto& [condition, since] : seen_)
    names.append(names.empty() ? "" : " ").append(condition);
  return refusal{"Evicted", fmt::format("The node had condition: [{}]. ", names)};
}

bool is_critical(corev1::pod pod) {
  return is_static(pod) || pod.annotations().contains("kubernetes.io/config.mirror") ||
         pod.spec().priority().value_or(0) >= system_critical;
}

std::optional<victim> choose_victim(const shortage& s, std::vector<pod_use> pods) {
  using rank = std::tuple<bool, std::int64_t, std::int64_t>; // The smallest goes first.
  auto rank_of = [&](const pod_use& p) {
    std::int64_t used = p.others;
    for (auto& [name, bytes] : p.containers)
      used += bytes;
    const auto requests =
        scheduling::pod_requests(corev1::pod(*p.pod).spec(), scheduling::missing_requests::count_as_zero);
    const auto wanted = s.what == signal::memory ? requests.memory
                        : s.what == signal::disk ? requests.ephemeral_storage
                                                 : 0;
    return rank{used <= wanted, corev1::pod(*p.pod).spec().priority().value_or(0), wanted - used};
  };
  std::erase_if(pods, [](auto& p) { return is_critical(*p.pod); });
  auto found = std::min_element(pods.begin(), pods.end(), [&](auto& a, auto& b) { return rank_of(a) < rank_of(b); });
  if (found == pods.end()) return std::nullopt;
  auto resource = row_of(s.what).resource;
  auto text = fmt::format("The node was low on resource: {}. Threshold quantity: {}, available: {}. ", resource,
                          s.threshold, s.available);
  if (s.what == signal::memory || s.what == signal::disk)
    for (auto& c : containers_of(*found->pod)) {
      auto used = found->containers.find(c.name());
      auto wanted = requested(c, s.what);
      if (used != found->containers.end() && used->second > wanted)
        text += fmt::format("Container {} was using {}, request is {}, has larger consumption of {}. ", c.name(),
                            amount_text(s.what, used->second), amount_text(s.what, wanted), resource);
    }
  return victim{found->pod, std::move(text)};
}

} // namespace troupe::policies::node
