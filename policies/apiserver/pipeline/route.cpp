#include "policies/apiserver/pipeline/route.hpp"
#include "policies/framework/mutations.hpp"

namespace troupe::policies::pipeline {

namespace {

/// No route leads through a namespace to what lives in none: rights in one would count for all of it. The other way
/// round, a name without its namespace would mean that object in all of them.
bool in_its_place(const schema::descriptor& type, const routing::request_path& path) {
  if (type.namespaced) return !path.ns.empty() || path.name.empty();
  return path.ns.empty() || (path.resource == "namespaces" && path.ns == path.name);
}

bool takes(const schema::subresource& sub, std::string_view method) {
  using schema::verb;
  if (method == "GET") return sub.verbs.has(verb::get);
  if (method == "POST") return sub.verbs.has(verb::create);
  if (method == "PUT") return sub.verbs.has(verb::update);
  if (method == "PATCH") return sub.verbs.has(verb::patch);
  if (method == "DELETE") return sub.verbs.has(verb::remove);
  return sub.name == "proxy" && (method == "HEAD" || method == "OPTIONS");
}

} // namespace

api::result<void> check_route(const schema::descriptor* type, const routing::request_path& path,
                              std::string_view method) {
  using mutations::bug;
  if (!type || !type->served || !in_its_place(*type, path)) return api::failure(api::unknown_resource());
  if (type->namespaced && path.ns.empty() && method == "POST") return api::failure(method_refused());
  if (path.subresource.empty() || mutations::active(bug::unchecked_route)) return {};
  auto* sub = type->find_subresource(path.subresource);
  // Nothing of a subresource can be watched, and nothing lies below one but what a proxy leads to.
  if (!sub || path.watch_prefix || (!path.rest.empty() && !is_proxy(path)))
    return api::failure(api::unknown_resource());
  if (is_stream(path) && !takes(*sub, method)) return api::failure(method_refused());
  return {};
}

bool is_proxy(const routing::request_path& path) noexcept {
  auto& type = path.resource;
  return path.subresource == "proxy" && path.group.empty() && (type == "pods" || type == "services" || type == "nodes");
}

bool is_stream(const routing::request_path& path) noexcept {
  if (is_proxy(path)) return true;
  if (path.resource != "pods" || !path.group.empty()) return false;
  auto& sub = path.subresource;
  return sub == "log" || sub == "exec" || sub == "attach" || sub == "portforward";
}

api::status method_refused() {
  return {405, "MethodNotAllowed", "the server does not allow this method on the requested resource"};
}

} // namespace troupe::policies::pipeline
