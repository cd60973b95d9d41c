#include "policies/diagnostics/inspector/checks.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "tools/inspect/gather.hpp"
#include "tools/inspect/output.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/inspect/settings.hpp"
#include "tools/troupe/run.hpp"
#include <fmt/format.h>

// What blocks an object.
namespace troupe::tools::inspect {

namespace {

namespace inspection = policies::inspection;
namespace json = api::json;

tl::expected<inspection::evidence, std::string> evidence_of(const inspect_settings& s) {
  auto wanted = inspection::find_target(s.object);
  if (!wanted) return tl::make_unexpected(wanted.error());
  auto cluster = open_api(s);
  if (!cluster) return tl::make_unexpected(cluster.error());
  auto found = gather(**cluster, *wanted, s.ns.empty() ? (*cluster)->to().ns : s.ns);
  if (!found) return tl::make_unexpected(in_words(found.error(), s));
  return std::move(*found);
}

} // namespace

int show_why(const inspect_settings& s) {
  auto e = evidence_of(s);
  if (!e) return complain(e.error());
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

} // namespace troupe::tools::inspect
