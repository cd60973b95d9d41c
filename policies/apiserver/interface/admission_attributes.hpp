#pragma once
#include "policies/api/hardening.hpp"
#include "policies/api/notes.hpp"
#include "policies/api/object.hpp"
#include "policies/api/time.hpp"
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::admission {

enum class operation { create, update, remove, connect };

/// Read access to the objects that plugins look at, at some recent revision.
class lookup {
public:
  virtual ~lookup() = default;
  /// Null if it is not there.
  [[nodiscard]] virtual api::object_ptr find(const api::group_resource& type, const api::object_key& key) const = 0;
  /// Those of a namespace, or all.
  [[nodiscard]] virtual std::vector<api::object_ptr> list(const api::group_resource& type,
                                                          std::string_view ns = {}) const = 0;
};

/// An object that a plugin is going to look at by its name.
struct reference {
  api::group_resource type;
  api::object_key key;
  bool required = true; ///< the request is refused without it
};

/// The types that plugins look at.
namespace types {
inline const api::group_resource namespaces{"", "namespaces"}, service_accounts{"", "serviceaccounts"},
    pods{"", "pods"}, nodes{"", "nodes"}, limit_ranges{"", "limitranges"}, quotas{"", "resourcequotas"},
    priority_classes{"scheduling.k8s.io", "priorityclasses"}, runtime_classes{"node.k8s.io", "runtimeclasses"},
    claims{"", "persistentvolumeclaims"}, volumes{"", "persistentvolumes"}, drivers{"storage.k8s.io", "csidrivers"},
    storage_classes{"storage.k8s.io", "storageclasses"}, ingress_classes{"networking.k8s.io", "ingressclasses"};
} // namespace types

/// Who asks.
struct user {
  std::string name;
  std::vector<std::string> groups;
  std::string uid = {};
  std::map<std::string, std::vector<std::string>> extra = {};
};

/// Whether the sender of a write has another right as well, which the write takes: a verb on an object by name.
using permission = std::function<bool(std::string_view verb, const api::group_resource& type, std::string_view ns,
                                      std::string_view name)>;

/// How many seconds a pod without its own tolerations stays on a failed node.
struct toleration_defaults {
  std::uint32_t not_ready = 300, unreachable = 300;
};

/// One write as plugins see it.
struct request {
  operation what = operation::create;
  user by;
  api::group_resource resource;
  api::group_version_kind kind;
  std::string subresource;             ///< "" for the main resource
  std::string ns;                      ///< empty for cluster-scoped ones
  std::string name;                    ///< from the URL, or from the object on create; may be empty with generateName
  api::json::object* object = nullptr; ///< what will be written; null on delete. Mutating plugins change it.
  const api::json::object* old = nullptr; ///< the stored version on update and delete
  bool dry_run = false;
  api::time_point now;
  /// 64 random bits per call, for name suffixes.
  const std::function<std::uint64_t()>* random = nullptr;
  api::notes* notes = nullptr;     ///< takes warnings and audit annotations; may be null
  const permission* may = nullptr; ///< null: no other rights
  std::span<const std::string> disabled_plugins{};
  const hardening* profile = nullptr; ///< Null stands for the default profile.
  toleration_defaults tolerations{};
};

} // namespace troupe::policies::admission
