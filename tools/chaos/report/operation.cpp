#include "tools/chaos/report/operation.hpp"
#include <fmt/format.h>

namespace troupe::tools::chaos {

namespace json = api::json;

std::string field_of(std::size_t client) { return fmt::format("value-{}", client); }

std::string line_of(const operation& o) {
  constexpr const char* results[] = {"unknown", "refused", "done"};
  const bool write = !o.token.empty();
  json::object out{{"client", o.client}, {"key", o.key}, {"operation", write ? "write" : "read"}};
  if (write) {
    out["field"] = field_of(o.client);
    out["token"] = o.token;
  }
  if (o.after != 0) out["ifRevision"] = o.after;
  out["callMs"] = o.call_ms;
  out["returnMs"] = o.return_ms ? json::value(*o.return_ms) : json::value();
  out["result"] = results[static_cast<std::size_t>(o.result)];
  if (o.result == operation::outcome::done) out["revision"] = o.revision;
  if (!write && o.result == operation::outcome::done) out["data"] = o.data;
  return json::serialize(out);
}

} // namespace troupe::tools::chaos
