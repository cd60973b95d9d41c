#include "policies/api/schema/version_order.hpp"
#include <algorithm>
#include <charconv>
#include <map>
#include <tuple>

namespace troupe::policies::schema {

namespace {

/// What Kubernetes gives to groups and versions of custom resources.
constexpr std::int64_t custom_group_priority = 1000, custom_version_priority = 100;
/// Above all that an APIService may ask for.
constexpr std::int64_t builtin_priority = 1'000'000;

bool take_version_number(std::string_view& text, unsigned& out) {
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return error == std::errc{};
}

/// Maturity, major and minor number; all 0 for a name of another form.
std::tuple<int, unsigned, unsigned> rank_of_version(std::string_view text) {
  unsigned major = 0, minor = 0;
  if (!text.starts_with('v')) return {};
  text.remove_prefix(1);
  if (!take_version_number(text, major)) return {};
  if (text.empty()) return {3, major, 0};
  const bool beta = text.starts_with("beta");
  if (!beta && !text.starts_with("alpha")) return {};
  text.remove_prefix(beta ? 4 : 5);
  if (!take_version_number(text, minor) || !text.empty()) return {};
  return {beta ? 2 : 1, major, minor};
}

} // namespace

bool is_preferred(std::string_view a, std::string_view b) noexcept {
  const auto x = rank_of_version(a), y = rank_of_version(b);
  return x != y ? x > y : a < b;
}

std::vector<registry::group_version> in_discovery_order(std::span<const descriptor> types,
                                                        std::span<const remote_group> remote) {
  std::map<std::string_view, std::int64_t> groups;
  std::map<std::pair<std::string_view, std::string_view>, std::int64_t> versions;
  auto note = [&](std::string_view group, std::string_view version, std::int64_t of_group, std::int64_t of_version) {
    groups[group] = std::max(groups[group], of_group);
    versions.try_emplace({group, version}, of_version);
  };
  auto next = builtin_priority;
  for (auto& d : types) {
    if (!d.served) continue;
    --next;
    note(d.gvk.group, d.gvk.version, d.custom ? custom_group_priority : next,
         d.custom ? custom_version_priority : next);
  }
  for (auto& r : remote)
    note(r.group(), r.version(), api::int_at(r.service->spec(), {"groupPriorityMinimum"}),
         api::int_at(r.service->spec(), {"versionPriority"}));
  std::vector<registry::group_version> out;
  out.reserve(versions.size());
  for (auto& [name, priority] : versions)
    out.push_back({name.first, name.second});
  std::ranges::sort(out, [&](auto& a, auto& b) {
    if (a.group != b.group) return std::pair(-groups[a.group], a.group) < std::pair(-groups[b.group], b.group);
    const auto x = versions[{a.group, a.version}], y = versions[{b.group, b.version}];
    return x != y ? x > y : is_preferred(a.version, b.version);
  });
  return out;
}

} // namespace troupe::policies::schema
