#include "policies/apiserver/managed_fields/owners.hpp"
#include "policies/apiserver/managed_fields/merge.hpp"
#include <algorithm>

namespace troupe::policies::managed_fields {

namespace {

/// What a write changes, in all versions that owners have.
class version_differences {
public:
  version_differences(const kind_rules& kind, const versioned& live, const json::value& next)
      : kind_(kind), live_(live), next_(next) {}

  /// Null where the version is not known any more.
  const differences* in(const std::string& version) {
    auto [at, fresh] = all_.try_emplace(version);
    if (fresh && version == live_.version) {
      at->second = ownable_differences(live_.body, next_, version);
    } else if (fresh) {
      const auto before = kind_.convert(live_, version), after = kind_.convert({next_, live_.version}, version);
      if (before && after) at->second = ownable_differences(*before, *after, version);
    }
    const auto& known = at->second;
    return known ? &*known : nullptr;
  }

private:
  [[nodiscard]] differences ownable_differences(const json::value& before, const json::value& after,
                                                const std::string& version) const {
    auto found = compare(before, after, kind_.shape_in(version));
    return {kind_.ownable(std::move(found.changed), version), kind_.ownable(std::move(found.removed), version)};
  }

  const kind_rules& kind_;
  const versioned& live_;
  const json::value& next_;
  std::map<std::string, std::optional<differences>> all_;
};

/// Takes from all others what the write changes or removes; returns what they owned of the changed fields.
conflicts take_from_others(version_differences& changes, owners& managers, const std::string& manager) {
  conflicts out;
  for (auto at = managers.begin(); at != managers.end();) {
    auto& [name, have] = *at;
    if (name != manager) {
      auto* found = changes.in(have.version);
      if (found) {
        if (auto lost = common(have.fields, found->changed); !lost.empty()) {
          have.fields = without(have.fields, lost);
          out.emplace(name, std::move(lost));
        }
        if (!found->removed.empty()) have.fields = without(have.fields, found->removed);
      }
      if (!found) have.fields = {};
    }
    at = have.fields.empty() ? managers.erase(at) : std::next(at);
  }
  return out;
}

void settle(const kind_rules& kind, const versioned& live, owners& managers) {
  std::map<std::string_view, bool> known{{live.version, true}}; // A conversion copies the whole object.
  for (auto& [name, have] : managers) {
    auto [version, fresh] = known.try_emplace(have.version);
    if (fresh) version->second = kind.convert(live, have.version).has_value();
    if (version->second) have.fields = settled(std::move(have.fields), kind.shape_in(have.version));
  }
}

/// What nobody owns that the applier named last time goes.
class pruning {
public:
  pruning(const kind_rules& kind, const owners& managers, const owned& last)
      : kind_(kind), managers_(managers), last_(last) {}

  std::optional<json::value> run(const versioned& merged) {
    auto whole = kind_.convert(merged, last_.version);
    if (!whole) return std::nullopt;
    auto type = kind_.shape_in(last_.version);
    versioned full{std::move(*whole), last_.version};
    versioned pruned{removed(full.body, with_records(last_.fields, type), type), last_.version};
    add_owned(full, pruned);
    auto left = kind_.convert(pruned, last_.version), all = kind_.convert(full, last_.version);
    if (!left || !all) return std::nullopt;
    // Only what was the applier's: other fields may have gone along with those around them.
    auto gone = without(named_in(*all, type), named_in(*left, type));
    versioned out{removed(*all, common(gone, with_records(last_.fields, type)), type), last_.version};
    return kind_.convert(out, merged.version);
  }

private:
  static field_set named_in(const json::value& body, const shape& type) {
    return with_records(fields_of(body, type), type);
  }

  void add_owned(versioned& full, versioned& pruned) const {
    std::map<std::string, std::vector<field_set>> by_version;
    for (auto& [name, have] : managers_)
      by_version[have.version].push_back(have.fields);
    auto add = [&](const std::string& version, const field_set& fields) {
      auto all = kind_.convert(full, version), left = kind_.convert(pruned, version);
      if (!all || !left) return;
      auto type = kind_.shape_in(version);
      auto kept = joined(named_in(*left, type), with_records(fields, type));
      pruned = {removed(*all, without(named_in(*all, type), kept), type), version};
      full = {std::move(*all), version};
    };
    // In the version of the last apply first: a conversion may need what was taken out.
    if (auto first = by_version.extract(last_.version)) add(first.key(), joined(first.mapped()));
    for (auto& [version, fields] : by_version)
      add(version, joined(fields));
  }

  const kind_rules& kind_;
  const owners& managers_;
  const owned& last_;
};

bool is_subset(const field_set& part, const field_set& whole) {
  auto other = whole.nodes.begin();
  return std::ranges::all_of(part.nodes, [&](const field_node& node) {
    other = std::ranges::find(other, whole.nodes.end(), node.element, &field_node::element);
    return other != whole.nodes.end() && (other->member || !node.member) && is_subset(node.below, other->below);
  });
}

/// Whether the applier still sets every field of its last apply, so that there is nothing to prune.
bool keeps_all_fields(const owned& last, const owned& next) {
  return last.fields.empty() || (last.version == next.version && is_subset(last.fields, next.fields));
}

} // namespace

tl::expected<applied, conflicts> apply(const kind_rules& kind, const versioned& live, const json::value& config,
                                       owners managers, const std::string& manager, bool force) {
  settle(kind, live, managers);
  const auto type = kind.shape_in(live.version);
  applied out{merged(live.body, config, type)};
  auto& own = managers[manager];
  const auto last = std::exchange(own, {kind.ownable(fields_of(config, type), live.version), live.version, true});
  if (!keeps_all_fields(last, own))
    if (auto pruned = pruning(kind, managers, last).run({out.body, live.version})) {
      out.body = std::move(*pruned);
      restore_empty(out.body, config, type);
    }
  version_differences changes(kind, live, out.body);
  auto lost = take_from_others(changes, managers, manager);
  if (!force && !lost.empty()) return tl::unexpected(std::move(lost));
  out.same = text::equal_json(out.body, live.body);
  out.managers = std::move(managers);
  return out;
}

owners updated(const kind_rules& kind, const versioned& live, const json::value& next, owners managers,
               const std::string& manager) {
  settle(kind, live, managers);
  version_differences changes(kind, live, next);
  take_from_others(changes, managers, manager);
  auto* found = changes.in(live.version);
  if (!found) return managers;
  auto& own = managers[manager];
  own = {kind.ownable(joined(without(own.fields, found->removed), found->changed), live.version), live.version, false};
  if (own.fields.empty()) managers.erase(manager);
  return managers;
}

field_set settled(field_set all, const shape& type) {
  for (auto& node : all.nodes) {
    if (node.below.empty()) continue;
    const auto inner = node.element[0] == 'f' ? type.member(std::string_view(node.element).substr(2)) : type.item();
    node.member = node.member || inner.atomic;
    node.below = inner.atomic ? field_set{} : settled(std::move(node.below), inner);
  }
  return all;
}

} // namespace troupe::policies::managed_fields
