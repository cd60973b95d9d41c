#pragma once
#include "policies/api/resource.hpp"
#include "policies/apiserver/validation/fields.hpp"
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

} // namespace troupe::policies::warnings
