#pragma once
#include "policies/api/json.hpp"
#include "policies/framework/components.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::policies::joining {

/// A token as the store keeps it: enough to check a secret, not enough to know it.
struct token_record {
  std::string id;              ///< public: it names the token in lists
  std::string salt, hash;      ///< hash: hexadecimal SHA-256 of salt and secret, which is random and of 128 bits
  bool control_plane = false, worker = true; ///< what a node that shows it may become
  std::int64_t created = 0;    ///< Unix seconds
  std::int64_t expires = 0;    ///< Unix seconds; 0: never
  std::int64_t uses_left = -1; ///< -1: any number
  std::string description;
  /// If set, it replaces the roles. It is never a set that roles can express.
  std::optional<cluster::component_set> components{};
  /// A node may join with any subset of these.
  [[nodiscard]] cluster::component_set allowed() const {
    return components.value_or(cluster::components_of_roles(control_plane, worker));
  }
  void allow(cluster::component_set wanted);
  bool operator==(const token_record&) const = default;
};

/// Identifies the tokens that are derived from a discovery secret, also those of earlier releases.
inline constexpr std::string_view discovery_token_description = "created for 'troupe node --discover'";

inline constexpr std::string_view token_records_prefix = "/troupe/tokens/";
[[nodiscard]] std::string token_record_key(std::string_view id);
/// Ids are made by the cluster; this keeps the ones that clients send from being anything else in a key.
[[nodiscard]] bool is_token_id(std::string_view id) noexcept;

[[nodiscard]] std::string encode(const token_record& token);
/// Takes any input; the error is a sentence.
[[nodiscard]] error_or<token_record> decode_token_record(std::string_view text);
/// As people and programs see it: without salt and hash.
[[nodiscard]] api::json::object describe(const token_record& token);

/// Whether it has ended at `now`, in Unix seconds.
[[nodiscard]] bool expired(const token_record& token, std::int64_t now) noexcept;
/// Whether it has ended for so long that nobody needs to be told so any more (a day).
[[nodiscard]] bool forgotten(const token_record& token, std::int64_t now) noexcept;

/// What a new token shall be.
struct token_wish {
  bool control_plane = false, worker = true;
  std::int64_t ttl_seconds = 24 * 3600; ///< 0: no end
  std::int64_t uses = 0;                ///< 0: any number
  std::string description;
  std::optional<cluster::component_set> components{}; ///< If set, it replaces the roles.
  [[nodiscard]] cluster::component_set allowed() const {
    return components.value_or(cluster::components_of_roles(control_plane, worker));
  }
};
[[nodiscard]] std::string encode(const token_wish& wish);
/// The error is a sentence.
[[nodiscard]] error_or<token_wish> decode_token_wish(std::string_view text);

/// "control-plane,worker" in any order; the error is a sentence.
struct roles {
  bool control_plane = false, worker = false;
  bool operator==(const roles&) const = default;
};
[[nodiscard]] error_or<roles> parse_roles(std::string_view text);
[[nodiscard]] std::string to_text(roles r);
inline constexpr std::int64_t token_ttl_seconds_max = std::int64_t{10} * 366 * 24 * 3600;

} // namespace troupe::policies::joining
