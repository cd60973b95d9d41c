#include "actors/diagnostics/inspector/caller_access.hpp"
#include "actors/diagnostics/inspector/caller_reads.hpp"
#include "actors/diagnostics/inspector/http.hpp"
#include "policies/diagnostics/inspector/follow.hpp"
#include "policies/diagnostics/why/diagnosis.hpp"
#include "policies/diagnostics/why/gather.hpp"

// Questions about objects of the API: they are read as the asker.
namespace troupe::actors::inspector {

namespace {

api::status status_of(const inspection::read_error& e) {
  return e.code == 0 ? api::service_unavailable(e.message) : api::status{e.code, e.reason, e.message};
}

tl::expected<json::object, inspection::read_error> diagnose(const inspector_config& config, const std::string& object,
                                                            const std::string& ns, inspection::notebook& notes) {
  const auto now = config.env ? config.env->now() : api::time_point();
  const auto to_document = [](const auto& result) { return inspection::document(result); };
  return object.empty() ? diagnose_namespace(ns, notes, now).map(to_document)
                        : diagnose_object(object, ns, notes, now).map(to_document);
}

task<> send_stations(inspector_state& state, const apiserver::http_exchange& x, const apiserver::user& user,
                     const tl::expected<inspection::evidence, inspection::read_error>& found,
                     const inspection::target& target, const std::string& ns) {
  constexpr int not_found = 404;
  if (!found && found.error().code != not_found) {
    reject(x, status_of(found.error()));
    co_return;
  }
  inspection::cast_of_objects cast;
  if (found) cast = inspection::flatten(*found);
  else cast.objects.push_back(inspection::trace_of(target, ns)); // A deleted object still has its recorded steps.
  std::string names;
  for (auto& o : cast.objects) names += (names.empty() ? "" : ",") + inspection::noted_name(o);
  const inspection::inspector_query query{inspection::steps_query{names}};
  const auto steps = co_await query_all_nodes_for(state, user, query);
  auto ways = inspection::read_ways(steps, cast.objects);
  if (!found && ways.empty()) {
    reject(x, status_of(found.error()));
    co_return;
  }
  json::object out;
  out["object"] = inspection::name_of(cast.objects.front());
  auto& stations = out["stations"].emplace_array();
  for (auto& station : inspection::follow(cast.objects, cast.events, ways)) stations.push_back(document(station));
  respond(x, 200, out);
}

} // namespace

task<> serve_object(inspector_state& state, apiserver::http_exchange_ptr x, apiserver::user user, bool follow) {
  const auto query = net::http::parse_query(x->request.query);
  const std::string object(net::http::first(query, "object"));
  std::string ns(net::http::first(query, "namespace"));
  if (ns.empty()) ns = "default";
  if (object.empty() && net::http::first(query, "allNamespaces") == "true") ns.clear();
  caller_reads reads(state, user);
  tl::expected<json::object, inspection::read_error> result;
  tl::expected<inspection::target, inspection::read_error> target;
  tl::expected<inspection::evidence, inspection::read_error> found;
  // Each round reads what the rules found missing, which can lead to further objects.
  for (bool had_gaps = true; had_gaps;) {
    if (follow) {
      target = inspection::resolve_target(object, reads.notes);
      if (target) found = inspection::gather(*target, ns, reads.notes);
    } else {
      result = diagnose(state.config(), object, ns, reads.notes);
    }
    had_gaps = co_await reads.fill_gaps();
  }
  if (reads.failure) co_return reject(*x, *reads.failure);
  if (!target) co_return reject(*x, status_of(target.error()));
  if (!result) co_return reject(*x, status_of(result.error()));
  if (!follow) co_return respond(*x, 200, *result);
  co_await send_stations(state, *x, user, found, *target, ns);
}

} // namespace troupe::actors::inspector
