#include "tools/inspect/gather.hpp"
#include "net/http/target.hpp"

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
  std::vector<json::object> out;
  if (auto* items = api::array_at(*found, {"items"}))
    for (auto& item : *items)
      if (auto* o = item.if_object()) out.push_back(std::move(*o));
  return out;
}

std::optional<std::vector<inspection::node_sample>> actors(api_client& cluster) {
  auto found = cluster.get("/troupe/v1/inspect/actors");
  // Who may see objects need not be allowed to look inside.
  return found ? std::optional(inspection::read_nodes(*found)) : std::nullopt;
}

} // namespace

api_result<inspection::evidence> gather(api_client& cluster, const inspection::target& of,
                                               const std::string& ns) {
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

} // namespace troupe::tools::inspect
