#pragma once
#include "policies/apiserver/authorization/role_index.hpp"
#include <algorithm>
#include <string>

namespace troupe::policies::authorization {

/// A document from JSON text with single quotes.
inline api::json::object document(std::string text) {
  std::ranges::replace(text, '\'', '"');
  return api::json::parse(text).as_object();
}

/// An index of objects, each with its type in front: "roles {'metadata':…}".
inline role_index index_of(std::initializer_list<std::pair<std::string_view, std::string>> objects) {
  role_index out;
  for (auto& [resource, text] : objects) out.put(resource, *api::object::make(document(text)));
  return out;
}

/// A role that allows verbs on core resources, as `metadata` and `rules`.
inline std::string role(std::string metadata, std::string verbs, std::string resources) {
  return "{'metadata':{" + metadata + "},'rules':[{'verbs':[" + verbs + "],'apiGroups':[''],'resources':[" + resources +
         "]}]}";
}

/// A binding of a role to subjects.
inline std::string binding(std::string metadata, std::string kind, std::string role, std::string subjects) {
  return "{'metadata':{" + metadata + "},'roleRef':{'kind':'" + kind + "','name':'" + role + "'},'subjects':[" +
         subjects + "]}";
}

} // namespace troupe::policies::authorization
