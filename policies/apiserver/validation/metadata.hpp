#pragma once
#include "policies/apiserver/validation/report.hpp"

namespace troupe::policies::validation {

enum class scope { cluster, namespaced };
/// Most kinds want a domain in the names of finalizers, but for the standard ones.
enum class finalizer_rule { with_domain, any_name };

/// A subdomain; the complaint about a long one counts bytes, as for the kind that has the newest form of rules.
[[nodiscard]] messages is_long_name(std::string_view text);

/// The rules of `metadata` for an object that is written for the first time.
void check_metadata(report& out, const json::object& metadata, name_rule rule, scope where,
                    finalizer_rule finalizers = finalizer_rule::with_domain);
/// What may change in `metadata`, and that what changed is valid.
void check_metadata_update(report& out, const json::object& metadata, const json::object& old,
                           finalizer_rule finalizers = finalizer_rule::with_domain);

void check_labels(report& out, const field_path& at, const json::object* labels);
void check_annotations(report& out, const field_path& at, const json::object* annotations);
[[nodiscard]] bool is_standard_or_qualified_finalizer(std::string_view name);
void check_finalizer_name(report& out, const field_path& at, std::string_view name);
/// A meta/v1 LabelSelector; null is fine.
void check_label_selector(report& out, const field_path& at, const json::object* selector);
/// A list of meta/v1 Conditions.
void check_conditions(report& out, const field_path& at, const json::array* conditions);

inline void check_labels(report& out, const object_field& field) { check_labels(out, field, field.if_object()); }
inline void check_annotations(report& out, const object_field& field) {
  check_annotations(out, field, field.if_object());
}
inline void check_label_selector(report& out, const object_field& field) {
  check_label_selector(out, field, field.if_object());
}

} // namespace troupe::policies::validation
