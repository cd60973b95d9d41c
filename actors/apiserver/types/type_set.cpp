#include "actors/framework/types/interface.hpp"
#include "policies/api/json.hpp"
#include "policies/apiserver/custom_resources/custom_version.hpp"
#include <algorithm>
#include <caf/deserializer.hpp>
#include <caf/sec.hpp>
#include <caf/serializer.hpp>
#include <iterator>
#include <map>
#include <set>

namespace troupe::actors::types {

namespace {

/// JSON of each CRD, by name.
using encoded_definitions = std::map<std::string, std::string>;
/// JSON of each APIService and of its APIResourceList, which is empty while the service is unavailable.
using encoded_services = std::vector<std::pair<std::string, std::string>>;

std::set<std::string> stored_builtin_types(const policies::schema::registry& types) {
  std::set<std::string> out;
  for (const auto& type : types.all())
    if (!type.custom && type.stored()) out.insert(type.storage.text());
  return out;
}

/// Disables the built-in types that the sender lacks. The controllers that follow all types would wait for them.
caf::error disable_missing_types(caf::deserializer& source, policies::schema::extensions& to) {
  const auto& own = policies::schema::registry::builtin();
  std::set<std::string> stored;
  std::size_t count = 0;
  if (source.begin_sequence(count)) { // Releases with only the types of Kubernetes 1.36 do not send the list.
    stored = stored_builtin_types(own);
    stored.erase("devicetaintrules.resource.k8s.io");
    stored.erase("podcertificaterequests.certificates.k8s.io");
    stored.erase("storageversionmigrations.storagemigration.k8s.io");
  } else {
    for (std::string name; count > 0; --count) {
      if (auto error = source(name)) return error;
      stored.insert(name);
    }
    if (auto error = source.end_sequence()) return error;
  }
  for (const auto& type : own.all()) {
    if (!type.stored() || stored.contains(type.storage.text())) continue;
    auto& disabled = to.custom.emplace_back(type);
    disabled.served = false;
    disabled.verbs = {};
  }
  return caf::none;
}

} // namespace

caf::error inspect(caf::serializer& sink, type_set& set) {
  if (!set.types) return caf::sec::invalid_argument;
  encoded_definitions definitions;
  for (const auto& type : set.types->all()) {
    if (!type.custom) continue;
    const auto& definition = policies::custom_resources::version_of(type).definition();
    definitions.try_emplace(std::string(definition.name()), *definition.encoded());
  }
  // Address order is the order of the registry's vector, on which its fingerprint depends.
  std::set<const policies::schema::remote_group*> groups;
  for (const auto& served : set.types->group_versions())
    if (const auto* group = set.types->remote(served.group, served.version)) groups.insert(group);
  encoded_services services;
  for (const auto* group : groups)
    services.emplace_back(*group->service->encoded(),
                          group->resources ? boost::json::serialize(*group->resources) : "");
  auto revision = set.types->revision();
  auto complete = set.types->complete();
  auto stored = stored_builtin_types(*set.types); // It comes last, where earlier releases ignore it.
  return sink(revision, complete, definitions, services, stored);
}

caf::error inspect(caf::deserializer& source, type_set& set) {
  policies::schema::extensions added;
  encoded_definitions definitions;
  encoded_services services;
  if (auto error = source(added.revision, added.complete, definitions, services)) return error;
  for (const auto& [name, text] : definitions) {
    const auto definition = api::object::parse(text);
    if (!definition) return caf::sec::invalid_argument;
    std::ranges::move(policies::custom_resources::descriptors_of(definition), std::back_inserter(added.custom));
  }
  for (const auto& [service, resources] : services) {
    auto& group = added.remote.emplace_back();
    group.service = api::object::parse(service);
    if (!group.service) return caf::sec::invalid_argument;
    if (resources.empty()) continue;
    auto list = api::parse_or_null(resources);
    if (!list.is_object()) return caf::sec::invalid_argument;
    group.resources = std::make_shared<const boost::json::object>(std::move(list.get_object()));
  }
  if (auto error = disable_missing_types(source, added)) return error;
  set.types = policies::schema::registry::extended(std::move(added));
  return caf::none;
}

} // namespace troupe::actors::types
