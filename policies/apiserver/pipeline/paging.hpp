#pragma once
#include "policies/api/object.hpp"
#include "policies/api/schema/descriptor.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/status.hpp"
#include "policies/apiserver/interface/query.hpp"
#include "policies/apiserver/pipeline/shard_selector.hpp"
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace troupe::policies::pipeline {

/// What a `resourceVersion` of a read asks for: -1 for none (as new as anything acknowledged), 0 for "any", else the
/// revision that the answer must at least show. 400 for a text that is no number.
[[nodiscard]] api::result<std::int64_t> parse_resource_version(std::string_view text);

/// Where a page of a list ended.
struct continue_position {
  std::int64_t revision = 0;
  api::object_key last;        ///< the last object given
  /// Objects that follow it; -1: not counted. With selectors it would tell of what they leave out.
  std::int64_t remaining = -1;
};
/// The opaque `continue` text of a list, in URL-safe base64, and back; 400 for a text that is not one of ours.
[[nodiscard]] std::string encode_continue(const continue_position& position);
/// Goes on behind the same object, with what there is by then: for a list whose revision is gone. `start` is that of
/// the plan.
[[nodiscard]] std::string encode_continue_now(std::string_view start);
[[nodiscard]] api::result<continue_position> decode_continue(std::string_view token);

/// Where a list is read from (API concepts: resourceVersion, resourceVersionMatch, limit and continue).
struct list_plan {
  bool from_store = false;   ///< true: the state at exactly `revision`; false: the cache, at least at `revision`
  std::int64_t revision = -1; ///< in the store, 0 is the newest
  std::string start;         ///< key text of the last object given; empty at the beginning
  std::int64_t remaining = -1; ///< as in `continue_position`
};
/// What the request was authorized for: a list reads nothing outside of it, whatever a token says.
struct list_scope {
  bool namespaced = true;
  std::string_view ns; ///< empty: all namespaces, or none for a type that lives in none
};
/// 400 for a token that begins outside of the scope.
[[nodiscard]] api::result<list_plan> plan_list(const query_map& query, const list_scope& scope);

/// `limit`, 0 for none.
[[nodiscard]] std::int64_t limit_of(const query_map& query) noexcept;

/// `labelSelector`, `fieldSelector` and `shardSelector` of a list or watch.
class list_filter {
public:
  [[nodiscard]] static api::result<list_filter> parse(const schema::descriptor& type, const query_map& query);
  [[nodiscard]] bool matches(const schema::descriptor& type, const api::object& object) const;
  /// Whether `matches` gives the same result for a stored object, which may be partial, as for its served form.
  [[nodiscard]] bool can_match_stored(const schema::descriptor& type, const api::object& stored) const;
  [[nodiscard]] bool selects_everything() const noexcept {
    return labels_.selects_everything() && fields_.selects_everything() && shards_.selects_everything();
  }
  /// The one name that the fields select ("metadata.name=x"), or empty.
  [[nodiscard]] std::string_view name() const noexcept;

private:
  api::label_selector labels_;
  api::field_selector fields_;
  shard_selector shards_;
};

} // namespace troupe::policies::pipeline
