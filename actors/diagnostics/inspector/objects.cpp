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
namespace json = api::json;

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

inspection::read_answer answer_of(const apiserver::reply& r) {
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

} // namespace

struct inspector_state::inquiry {
  apiserver::http_exchange_ptr x;
  apiserver::user who;
  std::string object, ns;
  bool way = false;
  inspection::target of = {};
  inspection::notebook notes = inspection::notebook();
  std::size_t missing = 0; ///< answers of this round
  tl::expected<inspection::evidence, inspection::read_error> found = {};
};

void inspector_state::serve_object(const apiserver::http_exchange_ptr& x, const apiserver::user& who, bool way) {
  const auto query = net::http::parse_query(x->request.query);
  std::string object(net::http::first(query, "object")), ns(net::http::first(query, "namespace"));
  go_on(std::make_shared<inquiry>(inquiry{x, who, std::move(object), ns.empty() ? "default" : std::move(ns), way}));
}

void inspector_state::go_on(const std::shared_ptr<inquiry>& i) {
  const auto of = inspection::resolve_target(i->object, i->notes);
  if (of) {
    i->of = *of;
    i->found = inspection::gather(i->of, i->ns, i->notes);
  }
  auto gaps = i->notes.take_gaps();
  if (gaps.empty() && !of) return refuse(*i->x, status_of(of.error()));
  if (gaps.empty() && i->way) return tell_way(i);
  if (gaps.empty())
    return gather({{"what", "problems"}}, {}, [=, this](json::array all) { tell_reasons(*i, std::move(all)); });
  if (!has_api_server())
    return refuse(*i->x, api::service_unavailable("there is no API server in this process: use a node that has one"));
  i->missing = gaps.reads.size() + (gaps.actors ? 1 : 0);
  auto arrived = [=, this] {
    if (--i->missing == 0) go_on(i);
  };
  for (auto& r : gaps.reads)
    self->request(api, config.api_timeout, call_atom::value, call_for(i->who, r))
      .then(
        [=](const shared<apiserver::reply>& told) {
          i->notes.learn(r, answer_of(*told));
          arrived();
        },
        [=](caf::error& e) {
          i->notes.learn(r, tl::make_unexpected(inspection::read_error{0, "the API server: " + text_of(e)}));
          arrived();
        });
  if (gaps.actors)
    gather({{"what", "actors"}}, {}, [=](json::array all) {
      i->notes.learn(inspection::read_nodes({{"nodes", std::move(all)}}));
      arrived();
    });
}

void inspector_state::tell_reasons(const inquiry& i, json::array node_problems) {
  if (!i.found) return refuse(*i.x, status_of(i.found.error()));
  json::array out;
  auto reasons = inspection::why(*i.found, config.env ? config.env->now() : api::time_point());
  const auto report = inspection::read_health_report({{"nodes", std::move(node_problems)}});
  inspection::add_health_reasons(reasons, *i.found, report);
  auto unreadable = i.found->unreadable;
  if (!report.unchecked.empty()) unreadable.insert("the health of some nodes");
  const auto* cause = inspection::root_cause(reasons);
  for (auto& r : reasons) {
    auto entry = document(r);
    entry["rootCause"] = &r == cause;
    out.push_back(std::move(entry));
  }
  const auto scope = inspection::scope_of_checks(i.found->object);
  respond(*i.x, 200,
          {{"object", inspection::name_of(i.found->object)},
           {"reasons", std::move(out)},
           {"checked", scope.checked},
           {"notChecked", scope.not_checked},
           {"unreadable", json::array(unreadable.begin(), unreadable.end())},
           {"healthy", scope.has_rules && inspection::settled(i.found->object) && reasons.empty()}});
}

void inspector_state::tell_way(const std::shared_ptr<inquiry>& i) {
  constexpr int not_found = 404;
  if (!i->found && i->found.error().code != not_found) return refuse(*i->x, status_of(i->found.error()));
  inspection::cast_of_objects cast;
  if (i->found) cast = inspection::flatten(*i->found);
  else cast.objects.push_back(inspection::trace_of(i->of, i->ns)); // What is gone has had its way all the same.
  std::string names;
  for (auto& o : cast.objects) names += (names.empty() ? "" : ",") + inspection::noted_name(o);
  gather({{"what", "steps"}, {"objects", names}}, {}, [=, cast = std::move(cast)](json::array all) {
    auto ways = inspection::read_ways({{"nodes", std::move(all)}}, cast.objects);
    if (!i->found && ways.empty()) return refuse(*i->x, status_of(i->found.error()));
    json::array out;
    for (auto& station : inspection::follow(cast.objects, cast.events, ways)) out.push_back(document(station));
    respond(*i->x, 200, {{"object", inspection::name_of(cast.objects.front())}, {"stations", std::move(out)}});
  });
}

} // namespace troupe::actors::inspector
