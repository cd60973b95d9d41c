#include "policies/diagnostics/inspector/follow.hpp"
#include "net/http/target.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/diagnosis.hpp"
#include "policies/diagnostics/why/gather.hpp"
#include "tools/inspect/api_reader.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/options/output.hpp"
#include <fmt/format.h>

namespace troupe::tools::inspect {

namespace {

namespace inspection = policies::inspection;
namespace json = api::json;

constexpr std::size_t objects_at_once = 20; ///< in one question: they are part of its URL

/// Asks for what was noted of the objects. The error is that of the first question that failed.
api_result<inspection::noted_ways> noted(api_client& cluster, const std::vector<json::object>& objects) {
  inspection::noted_ways out;
  for (std::size_t first = 0; first < objects.size(); first += objects_at_once) {
    std::string names;
    auto end = std::min(objects.size(), first + objects_at_once);
    for (auto i = first; i < end; ++i)
      names += (i == first ? "" : ",") + inspection::noted_name(objects[i]);
    auto told = cluster.get("/troupe/v1/inspect/steps?objects=" + net::http::percent_encode(names));
    if (!told) return tl::make_unexpected(told.error());
    out.merge(inspection::read_ways(*told, objects));
  }
  return out;
}

} // namespace

int show_follow(const inspect_settings& s) {
  api_reader cluster(s);
  const auto wanted = cluster.find_target(s.object);
  const auto& ns = cluster.ns();
  inspection::cast_of_objects cast;
  auto found = cluster.complete([&](auto& notes) { return inspection::gather(wanted, ns, notes); });
  constexpr int not_found = 404;
  if (found)
    cast = inspection::flatten(*found);
  else if (found.error().code != not_found)
    cluster.fail(found.error());
  else
    cast.objects.push_back(inspection::trace_of(wanted, ns)); // What is gone has had its way all the same.
  auto ways = noted(cluster.client(), cast.objects);
  if (!found && (!ways || ways->empty())) cluster.fail(found.error());
  if (!ways) fmt::print(stderr, "showing only what the API reports, in whole seconds: {}\n", ways.error().message);
  auto way = inspection::follow(cast.objects, cast.events, ways ? *ways : inspection::noted_ways());
  if (s.where.format == "table") {
    fmt::print("{}", inspection::rendered(inspection::follow_table(way)));
    return 0;
  }
  std::vector<json::object> out;
  for (auto& station : way)
    out.push_back(document(station));
  print_documents(out, s.where.format);
  return 0;
}

} // namespace troupe::tools::inspect
