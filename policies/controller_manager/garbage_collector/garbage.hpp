#pragma once
#include "policies/api/object.hpp"
#include "policies/api/object_table.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/framework/controller/plan.hpp"
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace troupe::policies::controllers {

/// One entry of `metadata.ownerReferences`.
struct owner_reference {
  std::string api_version, kind, name, uid;
  bool blocks_owner_deletion = false;
  bool operator==(const owner_reference&) const = default;
};

/// Who owns whom, over all types. Kept up to date from watch events; a uid is in it once.
class owner_graph {
public:
  /// Adds or replaces an object; gives the uids whose garbage plan may have changed.
  std::vector<std::string> put(const api::group_resource& type, api::object_ptr object);
  /// Removes an object; gives the uids of its owners and of its dependents.
  std::vector<std::string> erase(const api::object& object);

  struct node {
    api::group_resource type;
    api::object_ptr object;
    std::vector<owner_reference> owners;
  };
  /// Null if there is none.
  [[nodiscard]] const node* find(std::string_view uid) const;
  [[nodiscard]] std::vector<const node*> dependents(std::string_view owner_uid) const;
  /// Calls `test` for the dependents until it returns true.
  [[nodiscard]] bool any_dependent(std::string_view owner_uid, const std::function<bool(const node&)>& test) const;
  [[nodiscard]] api::object_table objects_of(const api::group_resource& type) const;
  [[nodiscard]] bool has_dependents(std::string_view owner_uid) const { return dependents_.contains(owner_uid); }
  [[nodiscard]] std::size_t size() const noexcept { return nodes_.size(); }

private:
  void unlink(const node& n);
  std::unordered_map<std::string, node> nodes_;
  std::map<std::string, std::set<std::string>, std::less<>> dependents_; ///< owner's uid → uids
};

/// Owners that a read of the API server has shown to be gone, or to be another object of that name. They are known by
/// all that the reference says and by the dependent's namespace: a reference that is wrong says nothing of the owner.
class absent_owners {
public:
  void add(const owner_reference& owner, std::string_view dependent_ns);
  [[nodiscard]] bool contains(const owner_reference& owner, std::string_view dependent_ns) const;
  /// Forgets an owner of which nobody will ask any more.
  void erase(const std::string& uid) { all_.erase(uid); }
  [[nodiscard]] std::size_t size() const noexcept { return all_.size(); }

private:
  std::map<std::string, std::set<std::string>, std::less<>> all_; ///< references as text by uid
};

struct garbage_view {
  const owner_graph& graph;
  const absent_owners& absent;
};

struct garbage_plan {
  plan steps;
  /// Owners that the graph does not know: the graph may lag behind. Read them, then plan again with `absent` filled, or
  /// with the graph caught up. Nothing is deleted before.
  std::vector<owner_reference> verify;
};

/// What the garbage collector should do about one object, by the rules of Kubernetes: an object whose owners are all
/// gone is deleted (by its own finalizers in the foreground, orphaning or in the background); one that still has an
/// owner loses the references to those that are gone; an owner deleted in the foreground waits for dependents that
/// block it; an owner deleted with orphaning releases its dependents first.
[[nodiscard]] garbage_plan plan_garbage(const garbage_view& view, std::string_view uid);

/// A resource of an API service that takes part in garbage collection.
struct remote_type {
  api::group_resource resource{};
  std::string version{}, kind{};
  bool namespaced = false;
  bool operator==(const remote_type&) const = default;
};
using remote_types = std::map<api::group_resource, remote_type>;

/// Returns each resource that supports get, list, watch and delete, in its preferred version. The `known` types of an
/// unavailable API service are kept, because their objects still exist.
[[nodiscard]] remote_types collectable_remote_types(const schema::registry& types, const remote_types& known);

/// Copies the fields that the garbage collector reads, and adds the kind, which the items of a list lack.
[[nodiscard]] api::object_ptr ownership_metadata(const remote_type& type, const api::object& object);

} // namespace troupe::policies::controllers
