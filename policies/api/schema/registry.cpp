#include "policies/api/schema/registry.hpp"
#include "policies/api/schema/custom_schema.hpp"
#include "policies/api/schema/descriptor.hpp"
#include "policies/api/schema/embedded_tables.hpp"
#include "policies/api/schema/fingerprint.hpp"
#include "policies/api/schema/type_loader.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <iterator>
#include <map>
#include <tuple>
#include <unordered_map>

namespace troupe::policies::schema {

namespace {

const type_tables_loaded& builtin_types() {
  static const type_tables_loaded all;
  return all;
}

std::string key(std::string_view group, std::string_view version, std::string_view name) {
  std::string out;
  out.reserve(group.size() + version.size() + name.size() + 2);
  return out.append(group).append(1, '/').append(version).append(1, '/').append(name);
}

/// Kinds of meta/v1 that every group version has.
constexpr std::string_view common_kinds[] = {"DeleteOptions", "CreateOptions", "UpdateOptions", "PatchOptions",
                                             "GetOptions",    "ListOptions",   "WatchEvent"};

} // namespace

struct registry::tables {
  const type_tables_loaded& types = builtin_types();
  std::vector<descriptor> descriptors;
  std::vector<remote_group> remote;
  std::int64_t revision;
  bool complete;
  std::unordered_map<std::string, const descriptor*> by_plural;
  std::unordered_map<std::string, const descriptor*> by_kind;
  std::unordered_map<api::group_resource, const descriptor*> by_storage;
  std::vector<group_version> versions;
  std::string print;

  tables(std::vector<descriptor> builtin, extensions more)
      : descriptors(std::move(builtin)), remote(std::move(more.remote)), revision(more.revision),
        complete(more.complete) {
    std::ranges::sort(more.custom, {}, [](auto& d) { return std::tie(d.resource.resource, d.gvk); });
    // A descriptor that does not come from a CRD replaces the built-in one of its kind.
    for (const auto& added : more.custom)
      if (!added.custom) std::erase_if(descriptors, [&](const auto& d) { return d.gvk == added.gvk; });
    std::ranges::move(more.custom, std::back_inserter(descriptors));
    auto hash = schema::fingerprint(tables_checksum());
    for (auto& d : descriptors) {
      if (d.custom) hash = schema::fingerprint(d.custom->identity(), hash);
      if (find_remote(d.gvk.group, d.gvk.version)) d.served = false;
      // Clients prefer v1, so they would bypass a Metrics Server that registers only v1beta1.
      if (d.gvk.group == "metrics.k8s.io" && find_remote(d.gvk.group, "v1beta1")) d.served = false;
      by_plural.emplace(key(d.gvk.group, d.gvk.version, d.resource.resource), &d);
      by_kind.emplace(key(d.gvk.group, d.gvk.version, d.gvk.kind), &d);
      if (d.storage_version) by_storage.emplace(d.resource, &d);
    }
    for (auto& r : remote)
      hash = schema::fingerprint(r.resources ? "+" : "-", schema::fingerprint(r.service->name(), hash));
    print = fmt::format("{:016x}", hash);
    versions = in_discovery_order(descriptors, remote);
  }

  [[nodiscard]] const remote_group* find_remote(std::string_view group, std::string_view version) const noexcept {
    auto found = std::ranges::find_if(remote, [&](auto& r) { return r.group() == group && r.version() == version; });
    return found == remote.end() ? nullptr : &*found;
  }
};

registry::registry(std::unique_ptr<tables> t) : tables_(std::move(t)) {}
registry::~registry() = default;

const registry_ptr& registry::shared_builtin() {
  static const registry_ptr all(
      new registry(std::make_unique<tables>(load_descriptors(resource_table(), builtin_types()), extensions{})));
  return all;
}

registry_ptr registry::extended(extensions more) {
  return registry_ptr(new registry(std::make_unique<tables>(builtin().tables_->descriptors, std::move(more))));
}

const descriptor* registry::find(std::string_view group, std::string_view version,
                                 std::string_view plural) const noexcept {
  auto found = tables_->by_plural.find(key(group, version, plural));
  return found == tables_->by_plural.end() ? nullptr : found->second;
}

const descriptor* registry::find(const api::group_version_kind& gvk) const noexcept {
  auto found = tables_->by_kind.find(key(gvk.group, gvk.version, gvk.kind));
  return found == tables_->by_kind.end() ? nullptr : found->second;
}

const descriptor* registry::find_stored(const api::group_resource& storage) const noexcept {
  auto found = tables_->by_storage.find(storage);
  return found == tables_->by_storage.end() ? nullptr : found->second;
}

const remote_group* registry::remote(std::string_view group, std::string_view version) const noexcept {
  return tables_->find_remote(group, version);
}

std::int64_t registry::revision() const noexcept { return tables_->revision; }
bool registry::complete() const noexcept { return tables_->complete; }
std::span<const descriptor> registry::all() const noexcept { return tables_->descriptors; }
std::span<const registry::group_version> registry::group_versions() const noexcept { return tables_->versions; }
std::span<const type_info> registry::types() const noexcept { return tables_->types.all(); }
std::string_view registry::fingerprint() const noexcept { return tables_->print; }

const type_info* registry::type(const api::group_version_kind& gvk) const noexcept {
  if (auto* found = tables_->types.by_kind(key(gvk.group, gvk.version, gvk.kind))) return found;
  if (std::find(std::begin(common_kinds), std::end(common_kinds), gvk.kind) == std::end(common_kinds)) return nullptr;
  auto served = [&](auto& v) { return v.group == gvk.group && v.version == gvk.version; };
  const bool meta = gvk.group == "meta.k8s.io" && gvk.version == "v1";
  if (!meta && std::none_of(tables_->versions.begin(), tables_->versions.end(), served)) return nullptr;
  return tables_->types.by_name("io.k8s.apimachinery.pkg.apis.meta.v1." + gvk.kind);
}

const type_info* registry::type(std::string_view name) const noexcept { return tables_->types.by_name(name); }

std::size_t registry::bytes() const noexcept { return tables_->types.bytes(); }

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
