#include "policies/kubelet/node/node_options.hpp"
#include "policies/api/quantity.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::node {

namespace {

/// The value is empty if there is no "=".
std::pair<std::string, std::string> split_assignment(std::string_view item) {
  const auto equals = item.find('=');
  return {std::string(item.substr(0, equals)), std::string(equals == item.npos ? "" : item.substr(equals + 1))};
}

/// Labels and taints have the same rules for keys and values. Empty if both are valid.
std::string key_value_error(const std::string& key, const std::string& value) {
  if (auto errors = validation::is_qualified_name(key); !errors.empty())
    return fmt::format("invalid key \"{}\": {}", key, errors.front());
  if (auto errors = validation::is_label_value(value); !errors.empty())
    return fmt::format("invalid value \"{}\": {}", value, errors.front());
  return {};
}

} // namespace

std::vector<std::string> list_items(std::string_view list) {
  std::vector<std::string> out;
  for (const auto part : text::split(list, ','))
    if (const auto item = text::trim(part, " "); !item.empty()) out.emplace_back(item);
  return out;
}

error_or<std::map<std::string, std::string>> parse_node_labels(std::string_view list) {
  constexpr std::string_view automatic[] = {"kubernetes.io/hostname", "kubernetes.io/arch", "kubernetes.io/os",
                                            "beta.kubernetes.io/arch", "beta.kubernetes.io/os"};
  std::map<std::string, std::string> out;
  for (const auto& item : list_items(list)) {
    if (item.find('=') == item.npos) return failure(fmt::format("\"{}\" is not KEY=VALUE", item));
    const auto [key, value] = split_assignment(item);
    if (auto error = key_value_error(key, value); !error.empty()) return tl::unexpected(std::move(error));
    if (validation::contains(automatic, key))
      return failure(fmt::format("the label {} is set automatically and cannot be changed", key));
    out[key] = value;
  }
  return out;
}

error_or<std::vector<std::string>> parse_node_taints(std::string_view list) {
  constexpr std::string_view effects[] = {"NoSchedule", "PreferNoSchedule", "NoExecute"};
  auto out = list_items(list);
  std::set<std::pair<std::string, std::string>> seen;
  for (const auto& item : out) {
    const auto colon = item.rfind(':');
    const auto effect = colon == item.npos ? std::string() : item.substr(colon + 1);
    if (!validation::contains(effects, effect))
      return failure(fmt::format("\"{}\" must end in :NoSchedule, :PreferNoSchedule or :NoExecute", item));
    const auto [key, value] = split_assignment(item.substr(0, colon));
    if (auto error = key_value_error(key, value); !error.empty()) return tl::unexpected(std::move(error));
    if (!seen.emplace(key, effect).second) return failure(fmt::format("the taint {}:{} is given twice", key, effect));
  }
  std::ranges::sort(out);
  return out;
}

error_or<reserved_resources> parse_reserved(std::string_view list) {
  std::map<std::string, api::quantity> sums{{"cpu", {}}, {"memory", {}}, {"ephemeral-storage", {}}};
  for (const auto& item : list_items(list)) {
    const auto [name, text] = split_assignment(item);
    if (!sums.contains(name))
      return failure(fmt::format("cannot reserve \"{}\"; use cpu, memory or ephemeral-storage", name));
    const auto amount = api::quantity::parse(text);
    if (!amount || amount->negative())
      return failure(fmt::format("\"{}\" needs a non-negative quantity, as in cpu=500m or memory=1Gi", item));
    sums[name] += *amount;
  }
  return reserved_resources{sums["cpu"].milli(), sums["memory"].value(), sums["ephemeral-storage"].value()};
}

} // namespace troupe::policies::node
