#include "actors/diagnostics/inspector/asked.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/diagnostics/why/checks.hpp"
#include "policies/diagnostics/inspector/follow.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/gather.hpp"
#include "policies/diagnostics/why/health_rules.hpp"

// Questions about objects of the API: they are read as the asker.
namespace troupe::actors::inspector {

namespace {

namespace inspection = policies::inspection;

shared<apiserver::call> call_for(const apiserver::user& who, const inspection::reading& r) {
  apiserver::call c;
  c.what = r.name.empty() ? apiserver::verb::list : apiserver::verb::get;
  c.who = who;
  c.group = r.type->gvk.group;
  c.version = r.type->gvk.version;
  c.resource = r.type->resource.resource;
  c.ns = r.ns;
  c.name = r.name;
  c.query = inspection::query_of(r);
  return share(std::move(c));
}

inspection::read_answer answer_of(const response_or_error<shared<apiserver::reply>>& response) {
  if (!response) return tl::make_unexpected(inspection::read_error{0, "the API server: " + text_of(response.error())});
  const auto& r = **response;
  if (!r.ok())
    return tl::make_unexpected(inspection::read_error{r.code, std::string(r.message()), std::string(r.reason())});
  std::vector<json::object> out;
  if (r.object) out.push_back(r.object->body());
  for (auto& each : r.items) out.push_back(each->body());
  return out;
}

api::status status_of(const inspection::read_error& e) {
  return e.code == 0 ? api::service_unavailable(e.message) : api::status{e.code, e.reason, e.message};
}

using evidence_or_error = tl::expected<inspection::evidence, inspection::read_error>;

/// Returns `{"nodes": [...]}` with the result of each node.
task<json::object> query_all(inspector_state& state, const char* kind, const std::string* objects = nullptr) {
  json::object question;
  question["what"] = kind;
  if (objects) question["objects"] = *objects;
  auto query = state.gather(std::move(question), "", caf::timespan::zero());
  auto results = co_await query;
  json::object out;
  out["nodes"] = std::move(results);
  co_return out;
}

task<> fetch_objects(apiserver::client server, const apiserver::user& user, const inspection::reading& wanted,
                     inspection::notebook& notes) {
  const auto response = co_await server.execute(call_for(user, wanted)).or_error();
  notes.learn(wanted, answer_of(response));
}

task<> fetch_actors(inspector_state& state, inspection::notebook& notes) {
  const auto samples = co_await query_all(state, "actors");
  notes.learn(inspection::read_nodes(samples));
}

void send_reasons(const apiserver::http_exchange& x, const inspector_config& config, const evidence_or_error& found,
                  const json::object& problems) {
  if (!found) return refuse(x, status_of(found.error()));
  json::array out;
  auto reasons = inspection::why(*found, config.env ? config.env->now() : api::time_point());
  const auto report = inspection::read_health_report(problems);
  inspection::add_health_reasons(reasons, *found, report);
  auto unreadable = found->unreadable;
  if (!report.unchecked.empty()) unreadable.insert("the health of some nodes");
  const auto* cause = inspection::root_cause(reasons);
  for (auto& r : reasons) {
    auto entry = document(r);
    entry["rootCause"] = &r == cause;
    out.push_back(std::move(entry));
  }
  const auto scope = inspection::scope_of_checks(found->object);
  respond(x, 200,
          {{"object", inspection::name_of(found->object)},
           {"reasons", std::move(out)},
           {"checked", scope.checked},
           {"notChecked", scope.not_checked},
           {"unreadable", json::array(unreadable.begin(), unreadable.end())},
           {"healthy", scope.has_rules && inspection::settled(found->object) && reasons.empty()}});
}

task<> send_stations(inspector_state& state, const apiserver::http_exchange& x, const evidence_or_error& found,
                     const inspection::target& target, const std::string& ns) {
  constexpr int not_found = 404;
  if (!found && found.error().code != not_found) {
    refuse(x, status_of(found.error()));
    co_return;
  }
  inspection::cast_of_objects cast;
  if (found) cast = inspection::flatten(*found);
  else cast.objects.push_back(inspection::trace_of(target, ns)); // A deleted object still has its recorded steps.
  std::string names;
  for (auto& o : cast.objects) names += (names.empty() ? "" : ",") + inspection::noted_name(o);
  const auto steps = co_await query_all(state, "steps", &names);
  auto ways = inspection::read_ways(steps, cast.objects);
  if (!found && ways.empty()) {
    refuse(x, status_of(found.error()));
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
  inspection::notebook notes;
  tl::expected<inspection::target, inspection::read_error> target;
  evidence_or_error found;
  // Each round reads what the rules found missing, which can lead to further objects.
  while (true) {
    target = inspection::resolve_target(object, notes);
    if (target) found = inspection::gather(*target, ns, notes);
    const auto gaps = notes.take_gaps();
    if (gaps.empty()) break;
    if (!state.has_api_server()) {
      refuse(*x, api::service_unavailable("there is no API server in this process: use a node that has one"));
      co_return;
    }
    std::vector<task<>> reads;
    for (const auto& wanted : gaps.reads) reads.push_back(fetch_objects(state.api_client(), user, wanted, notes));
    if (gaps.actors) reads.push_back(fetch_actors(state, notes));
    co_await when_all(std::move(reads));
  }
  if (!target) {
    refuse(*x, status_of(target.error()));
  } else if (follow) {
    co_await send_stations(state, *x, found, *target, ns);
  } else {
    const auto problems = co_await query_all(state, "problems");
    send_reasons(*x, state.config(), found, problems);
  }
}

} // namespace troupe::actors::inspector
