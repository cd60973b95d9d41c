#include "tests/actors/apiserver/disclosure/chance.hpp"
#include "policies/text/base64.hpp"
#include <array>
#include <fmt/format.h>

namespace troupe::actors::apiserver::disclosure {

namespace {

using texts = std::vector<std::string>;

const texts namespaces{"a", "a-b", "b"}, users{"u0", "u1", "u2"}, groups{"g0", "g1"},
    nodes{"system:node:n1", "system:node:n2"},
    subresources{"status", "scale", "scale", "log", "ephemeralcontainers", "finalize", "nonsense"};

std::string token_at(std::int64_t revision, std::string_view start) {
  auto text = fmt::format(R"({{"v":"meta.k8s.io/v1","rv":{},"start":"{}"}})", revision, start);
  auto out = text::encode_base64(text);
  for (auto& c : out)
    c = c == '+' ? '-' : c == '/' ? '_' : c;
  return out.substr(0, out.find('='));
}

std::string path_of(chance& c, const thing& about, const std::vector<thing>& things) {
  std::string path = about.group.empty() ? "/api/v1" : "/apis/" + about.group + "/v1";
  if (c.percent(20)) path += "/watch";
  if (about.ns.empty() ? c.percent(10) : c.percent(80)) {
    path += "/namespaces/" + (c.percent(60) && !about.ns.empty() ? about.ns : c.one(namespaces));
    if (c.percent(2)) return path;
  }
  path += "/" + about.resource;
  if (c.percent(45)) {
    path += "/" + (c.percent(85) ? about.name : c.one(things).name);
    if (c.percent(30)) path += "/" + c.one(subresources);
    if (c.percent(3)) path += "/" + c.one(subresources);
  }
  if (c.percent(4)) path += "/";
  if (c.percent(2)) path.insert(path.rfind('/'), "/");
  if (c.percent(2)) path.insert(path.rfind('/'), "/..");
  return path;
}

/// The same path for a server that undoes escapes where it should.
std::string escaped(chance& c, std::string path) {
  if (c.percent(90)) return path;
  auto at = 1 + c.below(path.size() - 1);
  return path.substr(0, at) + fmt::format("%{:02X}", static_cast<unsigned char>(path[at])) + path.substr(at + 1);
}

std::string token_of(chance& c, const thing& about, const surroundings& around) {
  if (!around.tokens.empty() && c.percent(40)) return c.one(around.tokens);
  auto revision = c.percent(80) ? around.revision : std::int64_t(1 + c.below(std::size_t(around.revision)));
  auto& other = c.one(around.things);
  const texts starts{"!",
                     "a/",
                     "a/!",
                     "a",
                     "/",
                     "b",
                     about.ns + "/!",
                     about.ns + "/" + about.name,
                     other.ns + "/" + other.name,
                     other.name,
                     "../secrets/a/!"};
  return token_at(revision, c.one(starts));
}

std::string query_of(chance& c, const thing& about, const surroundings& around) {
  std::string query;
  auto add = [&](std::size_t odds, std::string_view name, const std::string& value) {
    if (!c.percent(odds)) return;
    if (!query.empty()) query += '&';
    query.append(name).append(1, '=').append(value);
  };
  const bool paged = c.percent(25);
  add(15, "watch", c.one(texts{"1", "true", "", "0", "false"}));
  if (paged) add(100, "continue", token_of(c, about, around));
  add(paged ? 70 : 25, "limit", std::to_string(1 + c.below(4)));
  add(20, "fieldSelector", "metadata.name%3D" + (c.percent(80) ? about.name : c.one(around.things).name));
  add(5, "fieldSelector", "metadata.name!%3D" + about.name);
  if (about.resource == "pods") add(30, "fieldSelector", "spec.nodeName%3D" + c.one(texts{"n1", "n2"}));
  add(10, "labelSelector", c.one(texts{"side%3Dleft", "side!%3Dleft", "none"}));
  const texts revisions{"0", std::to_string(around.revision), std::to_string(around.revision / 2 + 1)};
  if (!paged) add(15, "resourceVersion", c.one(revisions));
  add(5, "resourceVersionMatch", c.one(texts{"Exact", "NotOlderThan"}));
  add(5, "allowWatchBookmarks", "true");
  add(3, "sendInitialEvents", "true");
  add(10, "includeObject", c.one(texts{"None", "Object", "Metadata"}));
  return query;
}

identity user_of(chance& c) {
  if (c.percent(12)) return {c.one(nodes), {"system:nodes", "system:authenticated"}};
  identity out{c.one(users), {"system:authenticated"}};
  if (c.percent(40)) out.groups.push_back(c.one(groups));
  return out;
}

} // namespace

std::vector<thing> make_things() {
  std::vector<thing> out;
  auto add = [&](const char* group, const char* resource, const std::string& ns, std::string name = {}) -> thing& {
    auto number = out.size();
    const bool own = name.empty();
    if (own) name = fmt::format("o{}o", number);
    out.push_back({.group = group, .resource = resource, .ns = ns, .name = std::move(name), .own_name = own});
    out.back().word = fmt::format("w{}w", number);
    out.back().uid = fmt::format("u{}u", number);
    return out.back();
  };
  for (auto* node : {"n1", "n2"})
    add("", "nodes", "", node);
  for (auto& ns : namespaces) {
    if (ns != "a") add("", "namespaces", "", ns);
    for (int i = 0; i < 3; ++i)
      add("", "secrets", ns);
    out.back().used.emplace_back("n1");
    out.back().own_name = false; // A pod says which secrets it uses.
    add("", "secrets", ns, "twin");
    for (int i = 0; i < 2; ++i)
      add("", "configmaps", ns);
    for (int i = 0; i < 2; ++i)
      add("apps", "deployments", ns);
    add("", "pods", ns).node = "n1";
    add("", "pods", ns).node = "n2";
  }
  return out;
}

grant make_grant(chance& c, const std::vector<thing>& things) {
  grant g;
  g.subject = c.percent(75) ? c.one(users) : c.one(groups);
  if (c.percent(75)) g.ns = c.one(namespaces);
  if (c.percent(10)) {
    // Who may act as others may so everywhere.
    return {g.subject, "", {"impersonate"}, {""}, {"users", "groups"}, c.percent(50) ? texts{"u1", "g0"} : texts{}};
  }
  for (auto* verb : {"get", "list", "watch", "patch", "update", "delete", "deletecollection"})
    if (c.percent(35)) g.verbs.emplace_back(verb);
  if (g.verbs.empty()) g.verbs = {c.one(texts{"*", "list", "watch"})};
  g.groups = {c.one(texts{"*", "*", "", "apps"})};
  const texts resources{"secrets",           "secrets",    "configmaps", "pods",     "deployments", "nodes",
                        "namespaces",        "*",          "*/scale",    "*/status", "*/log",       "secrets/scale",
                        "deployments/scale", "pods/status"};
  for (int i = 0; i < 2; ++i)
    g.resources.push_back(c.one(resources));
  if (c.percent(30))
    for (int i = 0; i < 2; ++i)
      g.names.push_back(c.one(things).name);
  return g;
}

request make_request(chance& c, const surroundings& around) {
  auto& about = c.one(around.things);
  request r;
  r.path = path_of(c, about, around.things);
  r.sent = escaped(c, r.path);
  r.query = query_of(c, about, around);
  r.method = c.percent(82) ? "GET" : c.one(texts{"HEAD", "DELETE", "DELETE", "PATCH", "PATCH", "PUT", "POST"});
  // The things stay as they are.
  if (r.method != "GET") r.query += r.query.empty() ? "dryRun=All" : "&dryRun=All";
  const std::string json = "application/json", meta = ";g=meta.k8s.io;v=v1";
  r.accept = c.one(texts{json, json, json, json + ";as=Table" + meta, json + ";as=PartialObjectMetadata" + meta,
                         json + ";as=PartialObjectMetadataList" + meta, "application/vnd.kubernetes.protobuf"});
  r.sender = user_of(c);
  if (c.percent(15)) {
    r.as = {c.one(users), {}};
    if (c.percent(40)) r.as.groups.push_back(c.one(groups));
  }
  return r;
}

} // namespace troupe::actors::apiserver::disclosure
