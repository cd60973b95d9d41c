#include "tests/actors/apiserver/disclosure/oracle.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>

namespace troupe::actors::apiserver::disclosure {

namespace {

bool has(std::string_view text, std::string_view part) { return !part.empty() && text.find(part) != text.npos; }
bool has(const std::vector<std::string>& list, std::string_view item) {
  return std::ranges::find(list, item) != list.end();
}
bool any(const std::vector<std::string>& list, std::string_view item) { return has(list, "*") || has(list, item); }

bool is(const identity& who, const std::string& subject) { return who.name == subject || has(who.groups, subject); }

/// Subresources that show the whole object, and those that show who it is.
std::vector<std::string> views_of(const thing& what, bool whole) {
  static const std::map<std::string, std::vector<std::string>, std::less<>> all = {
      {"pods", {"status", "ephemeralcontainers", "resize"}},
      {"namespaces", {"status", "finalize"}},
      {"nodes", {"status"}},
      {"deployments", {"status"}}};
  auto found = all.find(what.resource);
  auto out = found == all.end() ? std::vector<std::string>{} : found->second;
  if (!whole && what.resource == "deployments") out.emplace_back("scale");
  return out;
}

/// What an answer shows says which right it took.
std::vector<std::string_view> verbs_of(const request& r, const response& got) {
  if (r.method == "PUT") return {"update"};
  if (r.method == "PATCH") return {"patch"};
  if (r.method == "POST") return {"create"};
  if (r.method == "DELETE") return {"delete", "deletecollection"};
  if (got.streamed) return {"watch"};
  auto kind = got.body.substr(0, got.body.find("metadata"));
  if (has(kind, "List\"")) return {"list"};
  if (has(kind, "Table") || !kind.starts_with('{')) return {"get", "list"};
  return {"get"};
}

bool node_may(const identity& who, const thing& what) {
  constexpr std::string_view prefix = "system:node:";
  if (!who.name.starts_with(prefix) || !has(who.groups, "system:nodes")) return false;
  auto node = who.name.substr(prefix.size());
  if (what.resource == "nodes") return what.name == node;
  return what.node == node || has(what.used, node);
}

std::string decoded(std::string token) {
  std::ranges::replace(token, '-', '+');
  std::ranges::replace(token, '_', '/');
  token.resize((token.size() + 3) / 4 * 4, '=');
  return text::decode_base64(token).value_or(std::string());
}

} // namespace

bool oracle::may(const identity& who, std::string_view verb, const thing& what, std::string_view subresource) const {
  auto full = subresource.empty() ? what.resource : fmt::format("{}/{}", what.resource, subresource);
  auto anything = fmt::format("*/{}", subresource);
  // A namespace is in itself, but where all are listed.
  auto& home = what.resource == "namespaces" && verb != "list" ? what.name : what.ns;
  return std::ranges::any_of(grants, [&](const grant& g) {
    return is(who, g.subject) && (g.ns.empty() || g.ns == home) && any(g.verbs, verb) && any(g.groups, what.group) &&
           (any(g.resources, full) || (!subresource.empty() && has(g.resources, anything))) &&
           (g.names.empty() || has(g.names, what.name));
  });
}

bool oracle::may_act_as(const identity& who, const identity& as) const {
  auto allowed = [&](const char* resource, const std::string& name) {
    return may(who, "impersonate", {.resource = resource, .name = name});
  };
  return allowed("users", as.name) &&
         std::ranges::all_of(as.groups, [&](auto& g) { return g == "system:authenticated" || allowed("groups", g); });
}

bool oracle::covers(const request& r, const response& got, const thing& what, bool whole) const {
  auto& who = r.as.name.empty() ? r.sender : r.as;
  if (!r.as.name.empty() && !may_act_as(r.sender, r.as)) return false;
  if (node_may(who, what)) return true;
  return std::ranges::any_of(verbs_of(r, got), [&](auto verb) {
    if (may(who, verb, what)) return true;
    if (verb == "watch" || verb == "list") return false;
    return std::ranges::any_of(views_of(what, whole),
                               [&](auto& sub) { return has(r.path, "/" + sub) && may(who, verb, what, sub); });
  });
}

std::string oracle::complaint(const request& r, const response& got) const {
  auto asked = r.path + " " + r.query + " " + r.as.name;
  for (auto& t : things) {
    const bool whole = has(got.body, t.word);
    const bool identified = has(got.body, t.uid) || (t.own_name && has(got.body, t.name) && !has(asked, t.name));
    if ((whole || identified) && !covers(r, got, t, whole))
      return fmt::format("tells of {} {}/{}", t.resource, t.ns, t.name);
  }
  return miscount(r, got);
}

std::size_t oracle::told(const request&, const response& got) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(things, [&](auto& t) { return has(got.body, t.word) || has(got.body, t.uid); }));
}

/// A list tells how many objects follow, in its metadata and inside of the token for the next page.
std::string oracle::miscount(const request& r, const response& got) const {
  // Who brings a number is told what is left of it.
  if (r.method != "GET" || got.streamed || got.status != 200 || has(r.query, "continue=")) return {};
  boost::system::error_code error;
  auto document = api::json::parse(got.body, error);
  if (error || !document.is_object()) return {};
  auto token = std::string(api::string_at(document, {"metadata", "continue"}));
  if (token.empty()) return {};
  auto hidden = api::json::parse(decoded(token), error);
  auto following = std::max(api::int_at(document, {"metadata", "remainingItemCount"}, 1),
                            error ? 1 : api::int_at(hidden, {"remaining"}, 1));
  auto* items = api::array_at(document, {"items"});
  if (!items) items = api::array_at(document, {"rows"});
  auto& who = r.as.name.empty() ? r.sender : r.as;
  // The last segment of a list's path is what it lists.
  auto path = r.path.substr(0, r.path.find_last_not_of('/') + 1);
  auto resource = path.substr(path.rfind('/') + 1);
  if (resource == "namespaces") return {}; // There are others than those that are known here.
  auto visible = std::ranges::count_if(
      things, [&](auto& t) { return t.resource == resource && (may(who, "list", t) || node_may(who, t)); });
  if (static_cast<std::int64_t>(items ? items->size() : 0) + following <= visible) return {};
  return fmt::format("counts {} more {}, and {} are to be seen", following, resource, visible);
}

} // namespace troupe::actors::apiserver::disclosure
