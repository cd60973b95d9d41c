#pragma once
#include "policies/api/json.hpp"
#include "policies/api/status.hpp"
#include <boost/json/fwd.hpp>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::patch {

namespace json = boost::json;

/// Bounds of one JSON patch; those of kube-apiserver where it has them.
struct json_patch_limits {
  std::size_t operations_max = 10'000;
  std::size_t copied_bytes_max = 3 * 1024 * 1024; ///< over all `copy` operations
  std::size_t depth_max = 128;                    ///< of the result
};

/// Applies the operations of RFC 6902 in order to a copy of the document. 400 where the patch is no list of operations,
/// 413 above `operations_max`, 422 with Kubernetes' text where an operation does not apply or a test fails.
[[nodiscard]] api::result<json::value> apply_json_patch(const json::value& document, const json::value& operations,
                                                        const json_patch_limits& limits = {});

/// Splits a JSON pointer (RFC 6901) into its tokens with `~0` and `~1` resolved; empty optional if it is malformed.
/// The empty pointer, which means the whole document, has no tokens.
[[nodiscard]] std::optional<std::vector<std::string>> parse_pointer(std::string_view text);

/// Position of an array that a token names: digits without leading zeros, or a negative number that counts from the
/// end as in the JSON patch library of Kubernetes. Empty if it is none or not below `bound`.
[[nodiscard]] std::optional<std::size_t> array_position(std::string_view token, std::size_t bound) noexcept;

/// The value that the tokens lead to, or null pointer.
[[nodiscard]] json::value* resolve(json::value& root, const std::vector<std::string>& tokens,
                                  std::size_t count) noexcept;

} // namespace troupe::policies::patch
