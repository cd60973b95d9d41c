#pragma once
#include "policies/api/object.hpp"
#include "policies/api/schema/descriptor.hpp"
#include <memory>
#include <span>
#include <string_view>
#include <vector>

namespace troupe::policies::schema {

class registry;
using registry_ptr = std::shared_ptr<const registry>;
/// A descriptor with the registry that has it.
using descriptor_ptr = std::shared_ptr<const descriptor>;

/// A version of a group that another server answers for.
struct remote_group {
  api::object_ptr service; ///< the APIService
  /// Its APIResourceList; null while the server does not answer.
  std::shared_ptr<const json::object> resources;
  [[nodiscard]] std::string_view group() const noexcept { return api::string_at(service->spec(), {"group"}); }
  [[nodiscard]] std::string_view version() const noexcept { return api::string_at(service->spec(), {"version"}); }
};

/// What a cluster has added to the built-in types.
struct extensions {
  std::vector<descriptor> custom;
  std::vector<remote_group> remote; ///< these go before all types of the same group and version
  std::int64_t revision = 0;        ///< up to which the definitions of custom resources are in it
  bool complete = true;             ///< false: the server has just started, and has not read them yet
};

/// All resource types and API types that a server has at one time. Immutable; read from all threads.
class registry {
public:
  /// The types that every server has. Built from the embedded tables at the first call, in a few milliseconds.
  [[nodiscard]] static const registry& builtin() { return *shared_builtin(); }
  [[nodiscard]] static const registry_ptr& shared_builtin();
  /// The built-in types and behind them others.
  [[nodiscard]] static registry_ptr extended(extensions more);

  /// Null pointer if not served. `group` is empty for the core group.
  [[nodiscard]] const descriptor* find(std::string_view group, std::string_view version,
                                       std::string_view plural) const noexcept;
  [[nodiscard]] const descriptor* find(const api::group_version_kind& gvk) const noexcept;
  /// The descriptor of the version in which objects of the type are stored.
  [[nodiscard]] const descriptor* find_stored(const api::group_resource& storage) const noexcept;
  /// The same as `find`, for who goes on with the type while the registry may be replaced.
  [[nodiscard]] static descriptor_ptr hold(const registry_ptr& types, std::string_view group, std::string_view version,
                                           std::string_view plural) {
    return {types, types->find(group, version, plural)};
  }
  /// The built-in ones in discovery order, then the others by plural.
  [[nodiscard]] std::span<const descriptor> all() const noexcept;
  /// Null pointer for what this server answers itself.
  [[nodiscard]] const remote_group* remote(std::string_view group, std::string_view version) const noexcept;
  /// See `extensions`.
  [[nodiscard]] std::int64_t revision() const noexcept;
  [[nodiscard]] bool complete() const noexcept;

  struct group_version {
    std::string_view group, version;
  };
  /// Served group versions in discovery order; the first of a group is the preferred one.
  [[nodiscard]] std::span<const group_version> group_versions() const noexcept;

  /// Type of a built-in kind, also of those that are no resource (Scale, Eviction, DeleteOptions, Status); null if
  /// unknown. DeleteOptions and its siblings are known in every served group version.
  [[nodiscard]] const type_info* type(const api::group_version_kind& gvk) const noexcept;
  /// By full name: "io.k8s.api.core.v1.PodSpec".
  [[nodiscard]] const type_info* type(std::string_view name) const noexcept;
  /// All built-in types.
  [[nodiscard]] std::span<const type_info> types() const noexcept;
  /// Changes whenever the types change: base of ETags and of OpenAPI hashes. 16 hexadecimal digits.
  [[nodiscard]] std::string_view fingerprint() const noexcept;

  /// Heap bytes of the type tables.
  [[nodiscard]] std::size_t bytes() const noexcept;

  registry(const registry&) = delete;
  registry& operator=(const registry&) = delete;
  ~registry();

private:
  struct tables;
  explicit registry(std::unique_ptr<tables> t);
  std::unique_ptr<tables> tables_;
};

/// Whether clients prefer version `a` to `b`: v2 before v1, stable before beta before alpha, other names last.
[[nodiscard]] bool is_preferred(std::string_view a, std::string_view b) noexcept;

/// The served group versions, group after group: the built-in groups as they are given, then the others by priority
/// and name.
[[nodiscard]] std::vector<registry::group_version> in_discovery_order(std::span<const descriptor> types,
                                                                      std::span<const remote_group> remote);

} // namespace troupe::policies::schema
