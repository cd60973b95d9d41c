#pragma once
#include "policies/api/json.hpp"
#include "policies/api/object.hpp"
#include "policies/apiserver/authorization/attributes.hpp"
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace troupe::policies::authorization {

/// A PolicyRule of rbac.authorization.k8s.io/v1. "*" stands for all; a path may end in "*".
struct policy_rule {
  std::vector<std::string> verbs;
  std::vector<std::string> api_groups;
  std::vector<std::string> resources;      ///< "pods", "pods/log", "*/scale"
  std::vector<std::string> resource_names; ///< empty means every name
  std::vector<std::string> non_resource_urls;

  bool operator==(const policy_rule&) const = default;
};

/// Whether the rule covers the request, wherever it is and whoever asks.
[[nodiscard]] bool allows(const policy_rule& rule, const attributes& request) noexcept;

/// Everything on all resources, and on all paths: what "cluster-admin" grants.
[[nodiscard]] const std::vector<policy_rule>& full_authority();

/// The rules of a Role or ClusterRole document.
[[nodiscard]] std::vector<policy_rule> read_rules(const api::json::object& role);

/// As Kubernetes writes a rule into messages: `{APIGroups:[""], Resources:["pods"], Verbs:["get"]}`.
[[nodiscard]] std::string compact_text(const policy_rule& rule);
/// `["a" "b"]`, as Go prints a list of strings.
[[nodiscard]] std::string quoted_list(const std::vector<std::string>& list);

/// Roles, cluster roles and their bindings, kept up to date object by object. A question costs one look-up for the user
/// and one for each of the groups, at the cluster scope and in one namespace, whatever the number of bindings.
class role_index {
  struct role {
    bool present = false;            ///< false: only bindings speak of it
    std::uint32_t bound = 0;         ///< bindings that point here
    std::vector<policy_rule> rules;
  };
  struct subject {
    std::string kind, name, ns;      ///< `ns` of a service account
  };
  struct binding {
    std::string ns, name;            ///< `ns` is empty for a ClusterRoleBinding
    std::string role_kind, role_name;
    role* to = nullptr;
    std::vector<subject> subjects;
  };

public:
  /// How a user has got a right. Valid until the index changes.
  struct grant {
    const binding* by;
    std::uint32_t subject;           ///< of the binding, by which it reaches the user
    /// `RBAC: allowed by ClusterRoleBinding "b" of ClusterRole "r" to Group "g"`, as Kubernetes writes it.
    [[nodiscard]] std::string text() const;
  };

  role_index() = default;
  role_index(role_index&&) = default;
  role_index(const role_index&) = delete; ///< its parts point to each other
  role_index& operator=(const role_index&) = delete;

  /// Takes in an object as it is now. `resource` is "roles", "clusterroles", "rolebindings" or "clusterrolebindings".
  void put(std::string_view resource, const api::object& object);
  void erase(std::string_view resource, const api::object_key& key);
  /// Forgets all objects of a type.
  void clear(std::string_view resource);

  /// The first rule found that covers the request; nothing if none does.
  [[nodiscard]] std::optional<grant> find(const attributes& request) const;
  /// All rules that the user has at the cluster scope and in the namespace, by binding in order of name. They live
  /// until the index changes.
  [[nodiscard]] std::vector<const policy_rule*> rules_for(const user& who, std::string_view ns) const;
  /// `RBAC: clusterrole.rbac.authorization.k8s.io "r" not found` for roles that bindings of the user name and that are
  /// not there; empty if all are.
  [[nodiscard]] std::string missing_roles(const user& who, std::string_view ns) const;
  /// The rules of a role that a binding in `ns` (empty: a ClusterRoleBinding) may refer to; null if there is none.
  [[nodiscard]] const std::vector<policy_rule>* rules_of(std::string_view kind, std::string_view ns,
                                                         std::string_view name) const;
  [[nodiscard]] bool has_binding(std::string_view ns, std::string_view name) const;

private:
  struct text_hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view s) const noexcept { return std::hash<std::string_view>{}(s); }
  };
  template <class T> using by_name = std::unordered_map<std::string, T, text_hash, std::equal_to<>>;
  /// Who is bound in one namespace, or at the cluster scope.
  struct scope {
    by_name<std::vector<grant>> users, groups;
  };

  void bind(const api::object& object);
  void unbind(std::string_view path);
  void release(std::string_view path, role& r);
  void enter(const binding& b, std::uint32_t index);
  void leave(const binding& b, const subject& s);
  /// Calls `visit` with each grant of the user until it gives false. One binding may come more than once.
  template <class Visit> void each(const user& who, std::string_view ns, Visit visit) const;
  [[nodiscard]] std::vector<const binding*> bindings_of(const user& who, std::string_view ns) const;

  by_name<role> roles_;              ///< by "ns/name", "/name" for cluster roles
  by_name<binding> bindings_;        ///< likewise
  by_name<scope> scopes_;            ///< by namespace, "" for the cluster scope
};

} // namespace troupe::policies::authorization
