#pragma once
#include "policies/api/json.hpp"
#include "policies/api/status.hpp"
#include <string>
#include <string_view>
#include <unordered_map>

namespace troupe::policies::schema {
struct type_info;
}

namespace troupe::policies::patch {

struct merge_field;

/// What a strategic merge needs to know about the members of one object: a light handle on somebody's schema.
/// The empty handle knows nothing: objects merge member by member, lists are replaced.
struct merge_rules {
  const void* node = nullptr;
  merge_field (*lookup)(const void* node, std::string_view field) = nullptr;

  [[nodiscard]] merge_field field(std::string_view name) const;
};

/// How one member merges.
struct merge_field {
  bool merge = false;              ///< lists: by `merge_key`, or as a set of scalars where there is none
  std::string_view merge_key;
  std::string_view go_type;        ///< for error texts
  merge_rules child;               ///< of the object, or of the list's items
};

/// The rules of a type of the API. The type must outlive the handle.
[[nodiscard]] merge_rules rules_of(const schema::type_info& type) noexcept;

namespace json = boost::json;

/// The strategic merge patch of Kubernetes (apimachinery `strategicpatch`): objects merge, lists merge by the type's
/// merge key or are replaced, and the directives `$patch: replace|delete`, `$setElementOrder/<list>`,
/// `$deleteFromPrimitiveList/<list>` and `$retainKeys` are carried out.
/// Null removes; directives never reach the result.
/// 400 with Kubernetes' text for a patch that is malformed, 422 for a list of lists.
[[nodiscard]] api::result<json::value> apply_strategic_merge(const json::value& document, const json::value& patch,
                                                             const merge_rules& rules);

/// What identifies a list item: the value of its merge key, or the scalar itself where `merge_key` is empty. Values of
/// different JSON types differ. Empty for an object without the key.
[[nodiscard]] std::string item_identity(const json::value& item, std::string_view merge_key);

/// First position of each identity in a list.
using positions = std::unordered_map<std::string, std::size_t>;
[[nodiscard]] positions index_of(const json::array& list, std::string_view merge_key);

/// Orders a merged list as apimachinery does: items named in `wanted` follow its order, the others keep the order of
/// `live`, and where both were live before, their old order decides how the two sequences interleave.
[[nodiscard]] json::array ordered(json::array merged, const json::array& wanted, const json::array& live,
                                  std::string_view merge_key);

/// Whether the items of `part` appear in `whole` in the same order.
[[nodiscard]] bool follows(const json::array& part, const json::array& whole, std::string_view merge_key);

} // namespace troupe::policies::patch
