#pragma once
#include "policies/api/storage/storage.hpp"
#include "policies/controller_manager/volume/persistent_claim.hpp"
#include "policies/controller_manager/volume/persistent_volume.hpp"
#include "world.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

using volumes::claims_type, volumes::volumes_type, volumes::classes_type;
inline const api::group_resource nodes_type{"", "nodes"};

/// A cluster in which the controller works until nothing is left to do.
struct storage_world : world {
  storage_world() {
    put(nodes_type, document("{'metadata':{'name':'n1','labels':{'kubernetes.io/hostname':'n1'}},'status':{"
                             "'conditions':[{'type':'Ready','status':'True'}]}}"));
    put(classes_type, document("{'metadata':{'name':'local'},'provisioner':'local.troupe.dev',"
                               "'volumeBindingMode':'WaitForFirstConsumer','allowVolumeExpansion':true}"));
  }
  void settle() {
    for (int round = 0; round < 20; ++round) {
      bool idle = true;
      for (auto& key : keys(claims_type))
        idle = step(plan_persistent_claim(view(), key, now)) && idle;
      for (auto& key : keys(volumes_type))
        idle = step(plan_persistent_volume(view(), key)) && idle;
      if (idle) return;
    }
    FAIL() << "it never comes to rest";
  }
  bool has_local_path_provisioner = false;
  storage_view view() {
    storage_view out{table(claims_type), table(volumes_type), table(classes_type), table(nodes_type)};
    out.has_local_path_provisioner = [this] { return has_local_path_provisioner; };
    return out;
  }
  void claim(std::string_view name, std::string_view size, std::string_view rest = "") {
    put(claims_type, document(fmt::format("{{'metadata':{{'name':'{}','namespace':'n'}},'spec':{{'accessModes':["
                                          "'ReadWriteOnce'],'resources':{{'requests':{{'storage':'{}'}}}}{}}}}}",
                                          name, size, rest)));
  }
  void volume(std::string_view name, std::string_view size, std::string_view rest = "") {
    put(volumes_type, document(fmt::format("{{'metadata':{{'name':'{}'}},'spec':{{'accessModes':['ReadWriteOnce'],"
                                           "'capacity':{{'storage':'{}'}},'hostPath':{{'path':'/x'}}{}}}}}",
                                           name, size, rest)));
  }
  void choose_node(std::string_view claim_name, std::string_view node) {
    edit(claims_type, {"n", std::string(claim_name)}, [&](json::object& body) {
      api::set_at(body, {"metadata", "annotations", volumes::selected_node}, json::value(node));
    });
  }
  /// "Bound small"
  std::string of_claim(std::string_view name) {
    auto o = table(claims_type).find({"n", std::string(name)});
    return fmt::format("{} {}", api::string_at(o->status(), {"phase"}), api::string_at(o->spec(), {"volumeName"}));
  }
  std::string phase(std::string_view name) {
    auto o = table(volumes_type).find({"", std::string(name)});
    return o ? std::string(api::string_at(o->status(), {"phase"})) : "none";
  }
  bool told(std::string_view what) {
    return std::ranges::any_of(events, [&](auto& e) { return e.find(what) != e.npos; });
  }
  std::string provisioned(std::string_view name) {
    return fmt::format("pvc-{}", table(claims_type).find({"n", std::string(name)})->uid());
  }

private:
  bool step(const plan& p) {
    run(p);
    return p.batches.empty();
  }
};

} // namespace troupe::policies::controllers
