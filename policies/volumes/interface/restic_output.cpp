#include "policies/volumes/interface/restic_output.hpp"
#include "policies/api/json.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

void read_restic_message(restic_output& output, std::string_view message) {
  constexpr std::size_t message_bytes_max = 1000;
  const auto has = [message](std::string_view part) { return message.find(part) != std::string_view::npos; };
  if (message.empty()) return;
  if (has("not found pack file") || has("with unexpected size")) output.summary.found_damage = true;
  if (has("Load(<") && has("returned error, retrying")) output.retries_load = true;
  for (const auto* symptom : {"no space left on device", "disk quota exceeded", "read-only file system",
                              "input/output error", "too many open files", "cannot allocate memory", "request timeout"})
    if (has(symptom)) output.has_host_error = true;
  auto& all = output.messages;
  all.append(all.empty() ? "" : " ").append(message);
  all.erase(0, all.size() - std::min(all.size(), message_bytes_max));
}

} // namespace

void restic_output::read_line(std::string_view line) {
  const auto fields = api::parse_or_empty(line.substr(std::min(line.find('{'), line.size())));
  const auto type = api::string_at(fields, {"message_type"});
  if (type == "status") {
    const auto total = api::int_at(fields, {"total_bytes"}) >> 20;
    if (fields.contains("bytes_restored"))
      progress = fmt::format("restoring, {} of {} MiB written", api::int_at(fields, {"bytes_restored"}) >> 20, total);
  } else if (type == "summary" || fields.contains("total_size")) { // The result of `stats` has no type.
    summary.unique_bytes =
        std::max(api::int_at(fields, {"total_size"}), api::int_at(fields, {"total_uncompressed_size"}));
  } else {
    const auto message = api::string_at(fields, {"message"}, api::string_at(fields, {"error", "message"}, line));
    read_restic_message(*this, api::string_at(fields, {"item"}));
    read_restic_message(*this, text::trim(message));
  }
}

} // namespace troupe::policies::cluster
