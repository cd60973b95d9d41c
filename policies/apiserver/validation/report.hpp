#pragma once
#include "policies/api/status.hpp"
#include "policies/apiserver/validation/field_view.hpp"
#include "policies/text/formats.hpp"
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <unordered_set>

namespace troupe::policies::validation {

/// A value as Kubernetes' error texts show it: strings quoted as Go does, other documents as JSON, `null` for what is
/// not there.
[[nodiscard]] std::string shown(std::string_view text);
[[nodiscard]] std::string shown(const json::value* value);
/// A map, sorted by key.
[[nodiscard]] std::string shown_map(const json::object* map);
/// A meta/v1 LabelSelector.
[[nodiscard]] std::string shown_selector(const json::value* selector);

/// A struct as Kubernetes' own types have it, by the name of its type: "core.v1.PodSpec".
[[nodiscard]] std::string shown_as(std::string_view type, const json::value* value);
/// Lines that differ between two such structs.
[[nodiscard]] std::string difference_of(std::string_view type, const json::value& before, const json::value& after);

/// Collects complaints in Kubernetes' words.
class report {
public:
  /// `old`: the object before an update.
  explicit report(api::field_errors& out, const json::object* old = nullptr) noexcept : out_(out), old_(old) {}

  void required(const field_path& at, std::string_view detail = {});
  void invalid(const field_path& at, std::string_view value, std::string_view detail);
  void invalid(const field_path& at, std::int64_t value, std::string_view detail);
  void invalid(const field_path& at, const json::value* value, std::string_view detail);
  /// One complaint for each message.
  void invalid(const field_path& at, std::string_view value, const messages& details);
  void invalid(const field_path& at, std::int64_t value, const messages& details);
  /// For rules that are younger than objects in the store: a value that the object already had anywhere is fine.
  void invalid_if_new(const field_path& at, std::string_view value, const messages& details);
  /// Whether the object is in the store already.
  [[nodiscard]] bool updates() const noexcept { return old_; }
  /// The object before an update, or null.
  [[nodiscard]] const json::object* before() const noexcept { return old_; }
  [[nodiscard]] bool was_there(std::string_view text) const;
  /// `value` is already in the form in which it is shown.
  void invalid_shown(const field_path& at, std::string value, std::string_view detail);
  void forbidden(const field_path& at, std::string_view detail);
  void duplicate(const field_path& at, std::string_view value);
  /// Any complaint, with a value in the form in which it is shown.
  void add_shown(api::field_error_type type, const field_path& at, std::string value, std::string_view detail);
  void duplicate_shown(const field_path& at, std::string value);
  void not_found(const field_path& at, std::string_view value);
  void not_supported(const field_path& at, std::string_view value, std::span<const std::string_view> supported);
  void not_supported(const field_path& at, std::string_view value, std::initializer_list<std::string_view> supported);
  void too_long(const field_path& at, std::size_t bytes_max);
  void too_many(const field_path& at, std::size_t actual, std::size_t count_max);

  // These show the field's own value.
  void invalid(const string_field& field, std::string_view detail) { invalid(field, *field, detail); }
  void invalid(const int_field& field, std::string_view detail) { invalid(field, *field, detail); }
  void invalid(const string_field& field, const messages& details) { invalid(field, *field, details); }
  void invalid(const int_field& field, const messages& details) { invalid(field, *field, details); }
  void duplicate(const string_field& field) { duplicate(field, *field); }
  void not_found(const string_field& field) { not_found(field, *field); }

  /// Whether further errors are only counted: the report has 1,000 of them, or 1 MiB of text. Check it before you
  /// serialize a whole list for an error about one of its items.
  [[nodiscard]] bool full() const noexcept;
  [[nodiscard]] std::size_t size() const noexcept { return out_.size() + omitted_; }
  [[nodiscard]] bool empty() const noexcept { return out_.empty(); }

private:
  api::field_errors& out_;
  const json::object* old_;
  std::size_t bytes_ = 0, omitted_ = 0;
  mutable std::unordered_set<std::string_view> old_strings_; ///< filled by the first `was_there`
};

inline constexpr std::string_view not_negative = "must be greater than or equal to 0";
inline constexpr std::string_view immutable = "field is immutable";

// Rules that many kinds share.

/// Complains "field is immutable" where the members differ; the new value is shown, as `type` if it is a struct.
void check_immutable(report& out, const field_path& at, const json::value* now, const json::value* before,
                     std::string_view type = {});
/// Required if empty, else one of `supported`.
void check_one_of(report& out, const field_path& at, std::string_view value,
                  std::initializer_list<std::string_view> supported);
/// As `check_one_of`, but a missing value is fine.
void check_optional_one_of(report& out, const field_path& at, const json::object& in, std::string_view name,
                           std::initializer_list<std::string_view> supported);
/// Unlike `check_one_of`, this reports an empty value as unsupported.
void check_supported(report& out, const field_path& at, std::string_view value,
                     std::initializer_list<std::string_view> supported);

using name_rule = messages (*)(std::string_view);
/// An empty name is a "required" error with `detail`.
void check_required_name(report& out, const field_path& at, std::string_view name, name_rule rule,
                         std::string_view detail = {});

/// Returns false, and reports an error, if the list has too many items.
bool fits(report& out, const field_path& at, const json::array* list, std::size_t count_max);
/// `expirationSeconds` of a ServiceAccount token.
void check_token_lifetime(report& out, const field_path& at, std::int64_t seconds);

// Rules for field views.
void check_not_negative(report& out, const int_field& field);
void check_immutable(report& out, const any_field& field, const any_field& old, std::string_view type = {});
void check_required(report& out, const string_field& field, std::string_view detail = {});
void check_one_of(report& out, const string_field& field, std::initializer_list<std::string_view> supported);
void check_supported(report& out, const string_field& field, std::initializer_list<std::string_view> supported);
void check_optional_one_of(report& out, const string_field& field, std::initializer_list<std::string_view> supported);
void check_format(report& out, const string_field& field, name_rule rule);
void check_required_name(report& out, const string_field& field, name_rule rule, std::string_view detail = {});
void check_name_unless_empty(report& out, const string_field& field, name_rule rule);
void check_name_if_present(report& out, const string_field& field, name_rule rule);
bool fits(report& out, const any_field& list, std::size_t count_max);

} // namespace troupe::policies::validation
