#pragma once
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/controller_manager/garbage_collector/garbage.hpp"

namespace troupe::actors::controller {

namespace controllers = policies::controllers;

/// Keeps the objects of API services in the garbage collector's graph. They have no informers, so it lists them
/// periodically, and reads them again before a decision that cannot be undone. It keeps only owners, dependents and
/// objects that are being deleted. The public tasks throw `request_error`.
class remote_objects {
public:
  struct callbacks {
    std::function<void(const api::group_resource&, const api::object_ptr&)> put;
    std::function<void(const api::object&)> remove;
    /// Follows a periodic list. The argument is true for a type's first one, and for the first after a failure.
    std::function<void(bool)> listed;
  };

  /// `server` and `graph` must outlive this object.
  remote_objects(actor_core& self, health::reporter problems, const apiserver::apiserver_actor& server,
                 const controllers::owner_graph& graph, callbacks collector);

  void set_types(const policies::schema::registry& types);
  [[nodiscard]] bool has_type(const api::group_resource& type) const { return sources_.contains(type); }
  /// Returns the type of an owner, if an API service has it and it can own an object in `ns`.
  [[nodiscard]] std::optional<api::group_resource> type_of(const controllers::owner_reference& owner,
                                                           std::string_view ns) const;

  /// Adds an owner to the graph. Returns false if it does not exist.
  task<bool> load_owner(api::group_resource type, controllers::owner_reference owner, std::string ns);
  /// Adds the current dependents of an owner to the graph, and returns their UIDs. It skips unavailable types unless
  /// the owner orphans its dependents, because one that was missed would be deleted later.
  task<std::set<std::string>> load_dependents(api::object_ptr owner);
  /// Deletes an object, or updates its owners and finalizers.
  task<> execute(policies::schema::registry_ptr types, controllers::step step);

private:
  struct source {
    controllers::remote_type type{};
    api::object_table objects{};
    bool available = false; ///< The last periodic list succeeded.
    bool removed = false;
  };
  using source_ptr = std::shared_ptr<source>;

  task<> poll(source_ptr from);
  /// Returns the dependents of `owner`, or with a null `owner` all objects that the graph needs.
  task<api::object_table> list(source_ptr from, api::object_ptr owner);
  /// Reads one object into the graph. Returns null if it does not exist.
  task<api::object_ptr> refresh(source_ptr from, api::object_key key);
  [[nodiscard]] source_ptr source_of(const api::group_resource& type) const;
  [[nodiscard]] apiserver::pending_reply send(const source& from, apiserver::call_ptr request) const;
  void put(source& from, const api::object_ptr& object) const;
  void erase(source& from, const api::object_key& key) const;
  void replace(source& from, const api::object_table& objects) const;

  actor_core& self_;
  health::reporter problems_;
  const apiserver::apiserver_actor& server_;
  const controllers::owner_graph& graph_;
  callbacks collector_;
  std::map<api::group_resource, source_ptr> sources_;
};

} // namespace troupe::actors::controller
