#pragma once
#include "policies/api/resource.hpp"
#include "policies/apiserver/validation/fields.hpp"
#include "policies/apiserver/validation/report.hpp"
#include <absl/functional/function_ref.h>
#include <string>
#include <string_view>
#include <vector>

/// What the answer to a request tells the client beside its result, in Kubernetes' words (release 1.36). Each text
/// becomes a `Warning` header.
namespace troupe::policies::warnings {

using texts = std::vector<std::string>;

namespace json = api::json;

/// An object that is written, and what was there before; null on create.
struct change {
  const json::object& body;
  const json::object* old;

  [[nodiscard]] bool creates() const { return !old; }
  /// Warnings about a template are repeated only when something else than metadata or status has changed.
  [[nodiscard]] bool respecified() const {
    return !old || api::int_at(body, {"metadata", "generation"}) != api::int_at(*old, {"metadata", "generation"});
  }
  [[nodiscard]] const json::object& spec() const { return validation::spec_of(body); }
  [[nodiscard]] bool annotated(std::string_view key) const { return api::find(body, {"metadata", "annotations", key}); }
};

/// What is said of the objects of one kind; null: nothing.
using rule = void (*)(texts& out, const change& c);

/// About an object that is written for the first time. `body` is defaulted and valid.
[[nodiscard]] texts on_create(rule kind, const api::json::object& body);
/// About a new version of `old`, written through the main resource.
[[nodiscard]] texts on_update(rule kind, const api::json::object& body, const api::json::object& old);
/// About a new status.
[[nodiscard]] texts about_status(const api::group_version_kind& kind, const api::json::object& body);
/// About the type itself, whatever the request wants of it: its version is deprecated. Empty for nearly all.
[[nodiscard]] std::string_view on_use(const api::group_version_kind& kind) noexcept;

/// Takes owner references out that are there twice, and says so; empty if there are none.
[[nodiscard]] std::string drop_double_owners(api::json::object& body);

// Parts of objects that several kinds have.

using validation::field_path, validation::objects_in, validation::strings_in;

/// Where the members of an object begin.
inline constexpr field_path top;

/// Adds "path.to.field: text".
void say(texts& out, const field_path& at, std::string_view text);

/// A pod, or the template of one at `at`.
void about_pod(texts& out, const field_path& at, const json::object& pod);
/// `volumes` of a pod at `at`.
void about_volumes(texts& out, const field_path& at, const json::array& volumes);
/// Files of one volume that hide each other.
void about_volume_paths(texts& out, const json::object& volume);
/// Ports of all containers of the pod; `spec_at` is its spec.
void about_ports(texts& out, const field_path& spec_at, const json::object& spec);
/// The spec of a volume claim.
void about_claim(texts& out, const field_path& at, const json::object& spec);
/// A NodeSelectorTerm.
enum class term_values { taken, checked };
void about_node_term(texts& out, const field_path& at, const json::object& term, term_values values);
/// Addresses that are valid but not written as they should be.
void about_ip(texts& out, const field_path& at, std::string_view ip);
void about_ips(texts& out, const field_path& at, const json::array* ips);
void about_cidr(texts& out, const field_path& at, std::string_view cidr);
/// Memory or disk space that is no whole number of bytes.
void about_bytes(texts& out, const field_path& at, const json::object* amounts, std::string_view name);
/// What to use in place of a label of nodes; empty if nothing is wrong with it.
[[nodiscard]] std::string_view label_advice(std::string_view key) noexcept;
/// Names that pods inherit should be DNS labels.
void about_name(texts& out, const json::object& body, std::string_view use);

/// Calls `act(path, container)` for all containers of a pod's spec.
inline void for_each_container(const field_path& spec_at, const json::object& spec,
                               absl::FunctionRef<void(const field_path&, const json::object&)> act) {
  for (std::string_view list : {"initContainers", "containers", "ephemeralContainers"})
    for (const auto& [at, container] : objects_in(spec_at, spec, list))
      act(at, container);
}

} // namespace troupe::policies::warnings
