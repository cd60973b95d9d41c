#pragma once
#include "policies/api/object.hpp"
#include "policies/api/object_table.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/meta_v1.hpp"
#include "policies/framework/controller/plan.hpp"
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::controllers {

namespace json = boost::json;

/// The reference by which a controller owns what it makes: `controller` and `blockOwnerDeletion` are true.
[[nodiscard]] json::object controller_reference(const api::object& owner, std::string_view api_version,
                                                std::string_view kind);
/// Whether the object's controlling owner has this uid.
[[nodiscard]] bool controlled_by(const api::object& object, std::string_view uid) noexcept;
/// Adds an owner reference to a document.
void add_owner(json::object& body, metav1::owner_reference reference);
/// Removes all references with this uid; the member goes when it becomes empty.
void drop_owner(json::object& body, std::string_view uid);

/// A document for a pod from a pod template (`metadata` and `spec`): labels, annotations and finalizers of the
/// template, a generated name after the owner's, and the owner as controller.
[[nodiscard]] json::object pod_from_template(corev1::pod_template_spec pod_template, const api::object& owner,
                                             std::string_view api_version, std::string_view kind);

/// What belongs to a controller, and what must be written so that everybody sees it.
struct claims {
  std::vector<api::object_ptr> owned; ///< in the order of the candidates; includes what is adopted
  batch changes;                      ///< Adoptions and releases, as many as fit into one plan
};

/// Who claims.
struct claimant {
  const api::object& owner;
  std::string_view api_version;
  std::string_view kind;
};

/// Returns the objects that the owner controls, followed by the orphans in its namespace.
[[nodiscard]] std::vector<api::object_ptr> owned_and_orphans(const api::object_table& table, const api::object& owner);

/// Whether a change gives owners a new reason to adopt the object. Either version may be null.
[[nodiscard]] bool is_new_orphan(const api::object* before, const api::object* after);
/// A quick test that rules out most owners. It compares only the `matchLabels` of the owner's selector.
[[nodiscard]] bool may_select(const api::object& owner, const api::object& dependent);
/// The namespace and the UID, because a reference to an owner is valid with any name.
[[nodiscard]] api::object_key uid_key(const api::object& owner);
/// The `uid_key` of the controlling owner. Its name is empty for an orphan.
[[nodiscard]] api::object_key controller_uid_key(const api::object& dependent);

/// Kubernetes' rule of ownership: what the owner controls and selects is its own; what it controls and no longer
/// selects is released; what nobody controls and the owner selects is adopted, unless either is being deleted.
[[nodiscard]] claims claim(const claimant& who, const api::group_resource& type, const api::label_selector& selector,
                           const std::vector<api::object_ptr>& candidates);

} // namespace troupe::policies::controllers
