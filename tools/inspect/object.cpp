#include "net/http/target.hpp"
#include "policies/diagnostics/inspector/checks.hpp"
#include "policies/diagnostics/inspector/follow.hpp"
#include "policies/diagnostics/inspector/gather.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/inspect/settings.hpp"
#include "tools/options/output.hpp"
#include "tools/troupe/run.hpp"
#include <fmt/format.h>

// `troupe inspect why` and `troupe inspect follow`.
namespace troupe::tools::inspect {

namespace {

namespace inspection = policies::inspection;
namespace json = api::json;

inspection::read_answer ask(api_client& cluster, const inspection::reading& r) {
  auto path = inspection::path_of(*r.type, r.ns, r.name);
  char before = '?';
  for (auto& [name, value] : inspection::query_of(r)) {
    path += before + name + "=" + net::http::percent_encode(value);
    before = '&';
  }
  auto found = cluster.get(path);
  if (!found) return tl::make_unexpected(inspection::read_error{found.error().code, found.error().message});
  if (!r.name.empty()) return std::vector<json::object>{std::move(*found)};
  auto items = objects_at(*found, "items");
  // The items of a built-in list have no kind of their own.
  auto kind = api::string_at(*found, {"kind"});
  if (kind.ends_with("List")) kind.remove_suffix(4);
  for (auto& item : items) {
    item.emplace("kind", kind);
    item.emplace("apiVersion", api::string_at(*found, {"apiVersion"}));
  }
  return items;
}

std::optional<std::vector<inspection::node_sample>> actors(api_client& cluster) {
  auto found = cluster.get("/troupe/v1/inspect/actors");
  // Who may see objects need not be allowed to look inside.
  return found ? std::optional(inspection::read_nodes(*found)) : std::nullopt;
}

/// Reads the object, its events and its node, and the same for everything that it owns.
api_result<inspection::evidence> gather(api_client& cluster, const inspection::target& of, const std::string& ns) {
  inspection::notebook notes;
  for (;;) {
    auto found = inspection::gather(of, ns, notes);
    auto gaps = notes.take_gaps();
    if (gaps.empty() && !found) return tl::make_unexpected(api_error{found.error().code, found.error().message});
    if (gaps.empty()) return std::move(*found);
    for (auto& r : gaps.reads) notes.learn(r, ask(cluster, r));
    if (gaps.actors) notes.learn(actors(cluster));
  }
}

constexpr std::size_t objects_at_once = 20; ///< in one question: they are part of its URL

/// Asks for what was noted of the objects. The error is that of the first question that failed.
api_result<inspection::noted_ways> noted(api_client& cluster, const std::vector<json::object>& objects) {
  inspection::noted_ways out;
  for (std::size_t first = 0; first < objects.size(); first += objects_at_once) {
    std::string names;
    auto end = std::min(objects.size(), first + objects_at_once);
    for (auto i = first; i < end; ++i) names += (i == first ? "" : ",") + inspection::noted_name(objects[i]);
    auto told = cluster.get("/troupe/v1/inspect/steps?objects=" + net::http::percent_encode(names));
    if (!told) return tl::make_unexpected(told.error());
    out.merge(inspection::read_ways(*told, objects));
  }
  return out;
}

} // namespace

int show_why(const inspect_settings& s) {
  const auto target = unwrap(inspection::find_target(s.object));
  const auto cluster = unwrap(open_api(s));
  const auto e = gather(*cluster, target, s.ns.empty() ? cluster->to().ns : s.ns);
  if (!e) return complain(in_words(e.error(), s));
  auto reasons = inspection::why(*e);
  if (s.where.format != "table") {
    std::vector<json::object> out;
    for (auto& r : reasons) out.push_back({{"object", r.object}, {"reason", r.code}, {"message", r.text}});
    print_documents(out, s.where.format);
    return 0;
  }
  if (reasons.empty()) {
    fmt::print("{}", inspection::no_reasons_text(e->object));
    return 0;
  }
  inspection::cells rows{{"OBJECT", "REASON", "MESSAGE"}};
  for (auto& r : reasons) rows.push_back({r.object, r.code, r.text});
  fmt::print("{}", inspection::rendered(rows));
  return 0;
}

int show_follow(const inspect_settings& s) {
  const auto wanted = unwrap(inspection::find_target(s.object));
  const auto cluster = unwrap(open_api(s));
  const auto& ns = s.ns.empty() ? cluster->to().ns : s.ns;
  inspection::cast_of_objects cast;
  auto found = gather(*cluster, wanted, ns);
  constexpr int not_found = 404;
  if (found) cast = inspection::flatten(*found);
  else if (found.error().code != not_found) return complain(in_words(found.error(), s));
  else cast.objects.push_back(inspection::trace_of(wanted, ns)); // What is gone has had its way all the same.
  auto ways = noted(*cluster, cast.objects);
  if (!found && (!ways || ways->empty())) return complain(in_words(found.error(), s));
  if (!ways) fmt::print(stderr, "showing only what the API reports, in whole seconds: {}\n", ways.error().message);
  auto way = inspection::follow(cast.objects, cast.events, ways ? *ways : inspection::noted_ways());
  if (s.where.format == "table") {
    fmt::print("{}", inspection::rendered(inspection::follow_table(way)));
    return 0;
  }
  std::vector<json::object> out;
  for (auto& station : way) out.push_back(document(station));
  print_documents(out, s.where.format);
  return 0;
}

} // namespace troupe::tools::inspect
