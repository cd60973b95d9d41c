#include "policies/framework/capacity/pressure.hpp"
#include "policies/api/json.hpp"
#include "policies/framework/health/problems/near_memory_budget.hpp"
#include "policies/framework/health/problems/near_storage_quota.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

// A node stops following a type that keeps growing while memory is short: a replaceable server at `high`, a worker at
// `full`, and any other server at `critical` of its host or cgroup. Its API server then gets, lists and deletes such
// objects in the store. If a cluster-admin deletes one, an admission policy whose parameters do not fit is skipped with
// a warning.
//
// From `high` on, a node reads further ConfigMaps and Secrets only when a pod needs them. From `full` on, a pod waits
// for those over 64 KiB. A node notices a new cgroup limit within ten seconds, but sizes most buffers only when it
// starts.

namespace troupe::policies::capacity {

namespace {

/// Returns the number after `key` at the start of a line, or 0.
std::uint64_t number_after(std::string_view content, std::string_view key) {
  for (const auto line : text::split(content, '\n'))
    if (line.starts_with(key)) return text::leading_number<std::uint64_t>(text::trim_blanks(line.substr(key.size())));
  return 0;
}

std::uint64_t negligible_growth(const memory_reading& memory) { return memory.limit / 128; }

} // namespace

std::uint64_t threshold(resource kind, std::uint64_t limit, pressure level) {
  constexpr std::array<std::uint64_t, 4> memory_percent{0, 70, 82, 94}, storage_percent{0, 80, 100, 110};
  constexpr std::uint64_t reserve_max = std::uint64_t{32} << 20;
  const auto index = static_cast<std::size_t>(level);
  if (kind == resource::storage) return limit / 100 * storage_percent.at(index);
  // The budget also pays for the binary's code and the kernel's buffers, which are not measured.
  return (limit - std::min(limit / 8, reserve_max)) / 100 * memory_percent.at(index);
}

pressure level_of(resource kind, std::uint64_t limit, std::uint64_t used, pressure previous) {
  for (const auto level : {pressure::critical, pressure::full, pressure::high}) {
    const auto margin = level <= previous ? limit / 50 : 0;
    if (used + margin >= threshold(kind, limit, level)) return level;
  }
  return pressure::none;
}

std::int64_t memory_weight(const data_size& size) { return (size.objects * 2048) + (size.resident_bytes * 2); }

std::vector<std::string> large_namespaces(const restriction& state, const namespace_sizes& sizes) {
  constexpr std::size_t namespaces_max = 256;
  std::vector<std::pair<double, std::string_view>> weights;
  double total = 0;
  for (const auto& [ns, size] : sizes) {
    const auto weight = static_cast<double>(state.kind == resource::memory ? memory_weight(size) : size.stored_bytes);
    total += weight;
    if (!ns.empty()) weights.emplace_back(weight, ns);
  }
  std::ranges::sort(weights, std::greater<>());
  const auto used = static_cast<double>(state.used);
  const auto room = static_cast<double>(threshold(state.kind, state.limit, pressure::full)) - used;
  std::vector<std::string> out;
  for (const auto& [weight, ns] : weights)
    if (out.size() < namespaces_max && weight * used > room * total) out.emplace_back(ns);
  return out;
}

bool can_outgrow(const server_limits& host, const restriction& limit, const std::vector<server_limits>& servers,
                 std::size_t store_hosts) {
  const bool is_memory = limit.kind == resource::memory;
  if (host.is_irreplaceable || (!is_memory && !limit.follows_disk)) return false;
  std::size_t larger = 0;
  for (const auto& server : servers) {
    const auto other = std::ranges::find(server.limits, limit.kind, &restriction::kind);
    if (other == server.limits.end() || (!is_memory && !server.has_store)) continue;
    if (other->limit >= limit.limit + (limit.limit / 4)) ++larger;
  }
  // A host that is short of memory keeps its vote in the store. One with a full disk does not.
  return is_memory ? 2 * larger >= servers.size() : 2 * larger > store_hosts;
}

bool may_suspend(std::string_view type) {
  const auto group = type.substr(std::min(type.find('.'), type.size()));
  return group != ".rbac.authorization.k8s.io" && group != ".admissionregistration.k8s.io" && type != "namespaces" &&
         type != "networkpolicies.networking.k8s.io" && type != "podpeers.troupe.dev";
}

bool cache_allowance::admits(const memory_reading& memory, std::uint64_t bytes) {
  if (memory.used < memory.cache_limit || bytes < baseline_) baseline_ = bytes;
  return bytes <= baseline_ + negligible_growth(memory);
}

void cache_allowance::begin_load(const memory_reading& memory, std::uint64_t held_bytes, bool is_retry) {
  held_ = held_bytes;
  used_before_load_ = memory.used;
  retry_max_.reset();
  if (!is_retry) return;
  // A server that has no replacement must resume whenever it can. It rejects writes, so the type stops growing.
  const bool is_needed = memory.cache_limit >= threshold(resource::memory, memory.limit, pressure::critical);
  const auto available = held_bytes + memory.cache_limit, taken = memory.used + (is_needed ? 0 : memory.limit / 16);
  // A much smaller type also frees memory in its subscribers, which cannot be measured in advance.
  retry_max_ = std::max(held_bytes / 2, available - std::min(available, taken));
}

bool cache_allowance::admits_load(const memory_reading& memory, std::uint64_t loaded_bytes) {
  if (loaded_bytes <= negligible_growth(memory)) return true;
  // Objects that have changed are in memory twice until the load ends.
  const auto critical = threshold(resource::memory, memory.limit, pressure::critical);
  if (memory.used > std::max({critical, memory.cache_limit, used_before_load_}) + (memory.limit / 32)) return false;
  if (!retry_max_) return admits(memory, std::max(loaded_bytes, held_));
  baseline_ = loaded_bytes;
  return loaded_bytes <= *retry_max_;
}

std::string usage_text(const restriction& state) {
  return fmt::format("node {} uses {} MiB of its {} of {} MiB", state.node, state.used >> 20,
                     state.kind == resource::memory ? "memory budget" : "storage quota", state.limit >> 20);
}

std::string remedy_text(resource kind) {
  return kind == resource::memory ? health::near_memory_budget.fix : health::near_storage_quota.fix;
}

std::string encode_restrictions(const std::vector<restriction>& list) {
  api::json::array out;
  for (const auto& each : list)
    out.push_back(api::json::object{{"node", each.node},
                                    {"kind", static_cast<int>(each.kind)},
                                    {"level", static_cast<int>(each.level)},
                                    {"used", each.used},
                                    {"limit", each.limit},
                                    {"followsDisk", each.follows_disk ? 1 : 0},
                                    {"namespaces", text::join(each.namespaces, ",")}});
  return api::json::serialize(out);
}

std::optional<std::vector<restriction>> decode_restrictions(std::string_view encoded) {
  boost::system::error_code error;
  const auto parsed = api::json::parse(encoded, error);
  if (error || !parsed.is_array()) return std::nullopt;
  std::vector<restriction> out;
  for (const auto& item : parsed.get_array()) {
    const auto* fields = item.if_object();
    if (fields == nullptr) return std::nullopt;
    const auto number = [fields](std::string_view key) {
      return static_cast<std::uint64_t>(api::int_at(*fields, {key}));
    };
    if (number("kind") > 1 || number("level") > 3) return std::nullopt;
    out.push_back({std::string(api::string_at(*fields, {"node"})), static_cast<resource>(number("kind")),
                   static_cast<pressure>(number("level")), number("used"), number("limit")});
    out.back().follows_disk = number("followsDisk") != 0;
    for (auto names = api::string_at(*fields, {"namespaces"}); !names.empty();)
      out.back().namespaces.emplace_back(text::take_until(names, ','));
  }
  return out;
}

memory_limit detect_memory_limit(const std::function<std::string(const std::string&)>& read) {
  memory_limit out{number_after(read("/proc/meminfo"), "MemTotal:") << 10, "host"};
  const auto consider = [&out](std::uint64_t bytes) {
    constexpr auto unlimited = std::uint64_t{1} << 60;
    if (bytes > 0 && bytes < unlimited && (out.bytes == 0 || bytes < out.bytes)) out = {bytes, "cgroup"};
  };
  const auto memberships = read("/proc/self/cgroup");
  for (auto path : text::split(memberships, '\n')) {
    const bool is_v2 = text::take_until(path, ':') == "0";
    const auto controllers = text::split(text::take_until(path, ':'), ',');
    if (!path.starts_with('/') || (!is_v2 && std::ranges::count(controllers, std::string_view("memory")) == 0))
      continue;
    // In a container, the root of the mount can be the process's own cgroup, and the longer paths do not exist.
    for (path = path == "/" ? std::string_view() : path;; path = path.substr(0, path.rfind('/'))) {
      if (is_v2) {
        for (const auto* file : {"memory.max", "memory.high"})
          consider(text::leading_number<std::uint64_t>(read(fmt::format("/sys/fs/cgroup{}/{}", path, file))));
      } else if (const auto stat = read(fmt::format("/sys/fs/cgroup/memory{}/memory.stat", path)); !stat.empty()) {
        consider(number_after(stat, "hierarchical_memory_limit")); // It includes the ancestors.
        break;
      }
      if (path.empty()) break;
    }
  }
  return out;
}

std::uint64_t anonymous_memory(std::string_view status) {
  const auto anonymous = number_after(status, "RssAnon:");
  // Sandboxes such as gVisor report only the total.
  return ((anonymous > 0 ? anonymous : number_after(status, "VmRSS:")) + number_after(status, "VmSwap:")) << 10;
}

void controller_pause::observe(pressure level, std::int64_t weight, instant now) {
  constexpr unsigned doublings_max = 7;
  constexpr std::chrono::seconds shortest{5}, probation{120};
  level_ = level;
  peak_weight_ = paused_ ? std::max(peak_weight_, weight) : weight;
  if (level == pressure::critical) {
    if (paused_) return;
    paused_ = true;
    ++pauses_;
    since_ = now;
  } else if (paused_) {
    const bool shrunk = level == pressure::none && weight < peak_weight_ - (peak_weight_ / 4);
    if (!shrunk && now - since_ < shortest * (1U << std::min(pauses_, doublings_max))) return;
    paused_ = false;
    since_ = now;
  } else if (now - since_ >= probation) {
    pauses_ = 0;
  }
}

unsigned controller_pause::state_to_save() const {
  // A kill despite a recent pause shows that the data does not fit, so the administrator needs time to delete some.
  if (pauses_ > 0) return pauses_ + 3;
  return level_ > pressure::none ? 1 : 0;
}

} // namespace troupe::policies::capacity
