#pragma once
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "policies/api/object_table.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <string>
#include <vector>

namespace troupe::actors::kubelet {

/// What a pod needs to know of other objects, all in its namespace.
struct wanted_objects {
  std::string ns;
  std::vector<std::string> config_maps, secrets, claims;
  bool at_once = false; ///< what is known by now will do: static pods do not wait for the API
  bool loads_bodies = true; ///< Otherwise, objects whose bodies are not in memory stay partial.
};
/// Those of them that exist, and the services that its containers see in their environment.
struct found_objects {
  std::map<std::string, object_handle> config_maps, secrets;
  std::map<std::string, object_handle> claims, volumes; ///< with the volumes that the claims are bound to
  std::vector<object_handle> services;                  ///< of the namespace, and default/kubernetes
};

using source_changed_atom = caf::atom_constant<caf::atom("new_source")>;

/// The config maps, secrets, claims with their volumes, and services that pods of this process ask for. One per
/// process: all kubelets share it.
using sources_actor = caf::typed_actor<
    /// What exists now of the wanted; waits until the informers are there.
    caf::replies_to<read_atom, shared<wanted_objects>>::with<shared<found_objects>>,
    /// Sends the subscriber `source_changed_atom` whenever one of these objects changes, until the subscriber exits.
    caf::reacts_to<watch_atom, shared<wanted_objects>, caf::actor>,
    /// From the informers.
    caf::reacts_to<changed_atom, shared<informer::update>>>;

struct sources_state {
  static inline const char* name = "kubelet_sources";
  using self_pointer = stateful<sources_state, sources_actor::base>*;
  explicit sources_state(self_pointer s) : self(s) {}

  enum kind { config_maps, secrets, claims, volumes, services, kinds };
  static constexpr int watched = claims + 1; ///< so many of them have watchers; those of a volume are its claim's
  struct question {
    shared<wanted_objects> wanted;
    response_promise<shared<found_objects>> answer;
  };

  /// Whether the tables are there that the question is about. Most pods have no claims.
  [[nodiscard]] bool complete(const wanted_objects& wanted) const {
    return synced[config_maps] && synced[secrets] && synced[services] &&
           (wanted.claims.empty() || (synced[claims] && synced[volumes]));
  }
  [[nodiscard]] shared<found_objects> find(const wanted_objects& wanted) const;
  caf::result<shared<found_objects>> read(const shared<wanted_objects>& wanted);
  /// Like `find`, with the bodies that this host has. Throws `request_error` if one cannot be read.
  task<shared<found_objects>> find_complete(shared<wanted_objects> wanted);
  task<> load_bodies(kind type, std::map<std::string, object_handle>& objects, bool from_store);
  void watch(const wanted_objects& wanted, const caf::actor& subscriber);
  void changed(const informer::update& u);
  void down(const caf::actor_addr& source);

  self_pointer self;
  api::object_table tables[kinds];
  directory::directory_actor directory;
  /// The complete versions of the partial objects that pods use, so that containers restart without the store.
  api::object_table bodies[watched];
  bool synced[kinds] = {};
  std::vector<question> waiting;                                        ///< for tables that are not there yet
  std::map<api::object_key, std::vector<caf::actor>> watchers[watched]; ///< by config map, by secret, by claim
};

/// `system.spawn(sources, directory)`.
sources_actor::behavior_type sources(sources_state::self_pointer self, directory::directory_actor dir);

template <class Inspector> typename Inspector::result_type inspect(Inspector& f, wanted_objects& x) {
  return f(caf::meta::type_name("wanted"), x.ns, x.config_maps, x.secrets, x.claims, x.at_once, x.loads_bodies);
}
template <class Inspector> typename Inspector::result_type inspect(Inspector& f, found_objects& x) {
  return f(caf::meta::type_name("found"), x.config_maps, x.secrets, x.claims, x.volumes, x.services);
}

} // namespace troupe::actors::kubelet
