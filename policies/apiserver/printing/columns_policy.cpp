#include "policies/apiserver/printing/cells.hpp"
#include <fmt/format.h>

namespace troupe::policies::printing {

namespace {

using api::array_at, api::bool_at, api::find, api::int_at, api::object_at, api::string_at;

constexpr column budget_columns[] = {
  name_column,
  {"Min Available", "string", "", 0, "Minimum number or percentage of available pods.",
   [](const row& r) { return json::value(scalar_text(find(r.body, {"spec", "minAvailable"}), "N/A")); }},
  {"Max Unavailable", "string", "", 0, "Maximum number or percentage of unavailable pods.",
   [](const row& r) { return json::value(scalar_text(find(r.body, {"spec", "maxUnavailable"}), "N/A")); }},
  {"Allowed Disruptions", "integer", "", 0, "Pods that may be evicted now.",
   [](const row& r) -> json::value { return int_at(r.body, {"status", "disruptionsAllowed"}); }},
  age_column,
};

constexpr column priority_columns[] = {
  name_column,
  {"Value", "integer", "", 0, "Priority of the class's pods; higher values are scheduled first.",
   [](const row& r) -> json::value { return int_at(r.body, {"value"}); }},
  {"Global-Default", "boolean", "", 0, "Whether this is the default class for pods.",
   [](const row& r) { return json::value(bool_at(r.body, {"globalDefault"})); }},
  age_column,
  {"PreemptionPolicy", "string", "", 0, "Whether the class's pods may preempt other pods.",
   [](const row& r) { return json::value(string_at(r.body, {"preemptionPolicy"})); }},
};

std::string subjects(const json::object& body, std::string_view kind) {
  std::vector<std::string> out;
  if (auto* list = array_at(body, {"subjects"}))
    for (auto& s : *list) {
      if (string_at(s, {"kind"}) != kind) continue;
      auto name = string_at(s, {"name"});
      out.push_back(kind == "ServiceAccount" ? fmt::format("{}/{}", string_at(s, {"namespace"}), name)
                                             : std::string(name));
    }
  return fmt::format("{}", fmt::join(out, ", "));
}

constexpr column binding_columns[] = {
    name_column,
    {"Role", "string", "", 0, "Role that is granted.",
     [](const row& r) {
       return json::value(
           fmt::format("{}/{}", string_at(r.body, {"roleRef", "kind"}), string_at(r.body, {"roleRef", "name"})));
     }},
    age_column,
    {"Users", "string", "", 1, "Users who have the role.",
     [](const row& r) { return json::value(subjects(r.body, "User")); }},
    {"Groups", "string", "", 1, "Groups that have the role.",
     [](const row& r) { return json::value(subjects(r.body, "Group")); }},
    {"ServiceAccounts", "string", "", 1, "Service accounts that have the role.",
     [](const row& r) { return json::value(subjects(r.body, "ServiceAccount")); }},
};

json::value request_condition(const row& r) {
  bool approved = false, denied = false, failed = false;
  if (auto* conditions = array_at(r.body, {"status", "conditions"}))
    for (auto& c : *conditions) {
      auto type = string_at(c, {"type"});
      approved |= type == "Approved";
      denied |= type == "Denied";
      failed |= type == "Failed";
    }
  std::string out = denied ? "Denied" : approved ? "Approved" : "Pending";
  if (failed) out += ",Failed";
  if (!string_at(r.body, {"status", "certificate"}).empty()) out += ",Issued";
  return json::value(out);
}

json::value requested_duration(const row& r) {
  auto* seconds = find(r.body, {"spec", "expirationSeconds"});
  if (!seconds || !seconds->is_number()) return "<none>";
  return json::value(api::human_duration(std::chrono::seconds(int_at(r.body, {"spec", "expirationSeconds"}))));
}

constexpr column request_columns[] = {
  name_column,
  age_column,
  {"SignerName", "string", "", 0, "Name of the requested signer.",
   [](const row& r) { return text_or(r.body, {"spec", "signerName"}, "<none>"); }},
  {"Requestor", "string", "", 0, "User who created the request.",
   [](const row& r) { return json::value(string_at(r.body, {"spec", "username"})); }},
  {"RequestedDuration", "string", "", 0, "Requested validity of the certificate.", requested_duration},
  {"Condition", "string", "", 0, "Approval state, and whether a certificate was issued.", request_condition},
};

constexpr column webhook_columns[] = {
  name_column,
  {"Webhooks", "integer", "", 0, "Number of webhooks.",
   [](const row& r) -> json::value { return count_at(r.body, {"webhooks"}); }},
  age_column,
};

json::value service_of(const row& r) {
  auto* service = object_at(r.body, {"spec", "service"});
  if (!service) return "Local";
  return json::value(fmt::format("{}/{}", string_at(*service, {"namespace"}), string_at(*service, {"name"})));
}

json::value available(const row& r) {
  auto* c = condition(r.body, "Available");
  if (!c) return "Unknown";
  auto status = string_at(*c, {"status"});
  return json::value(status == "True" ? "True" : fmt::format("{} ({})", status, string_at(*c, {"reason"})));
}

constexpr column api_service_columns[] = {
  name_column,
  {"Service", "string", "", 0, "Service that serves the API, or Local.", service_of},
  {"Available", "string", "", 0, "Whether the Service is available.", available},
  age_column,
};

json::value dangles(const row& r) {
  auto* c = condition(r.body, "Dangling");
  return json::value(c ? string_at(*c, {"status"}) : "?");
}

constexpr column flow_columns[] = {
    name_column,
    {"PriorityLevel", "string", "", 0, "Priority level of matching requests.",
     [](const row& r) { return json::value(string_at(r.body, {"spec", "priorityLevelConfiguration", "name"})); }},
    {"MatchingPrecedence", "string", "", 0, "The matching schema with the lowest value is used.",
     [](const row& r) { return json::value(scalar_text(find(r.body, {"spec", "matchingPrecedence"}), "0")); }},
    {"DistinguisherMethod", "string", "", 0, "How requests are grouped into flows.",
     [](const row& r) { return text_or(r.body, {"spec", "distinguisherMethod", "type"}, "<none>"); }},
    age_column,
    {"MissingPL", "string", "", 0, "Whether the priority level is missing.", dangles},
};

template <char member> json::value queuing_cell(const row& r) {
  constexpr std::string_view name = member == 'q' ? "queues" : member == 'h' ? "handSize" : "queueLengthLimit";
  return json::value(
      scalar_text(find(r.body, {"spec", "limited", "limitResponse", "queuing", name}), "<none>"));
}

constexpr column level_columns[] = {
    name_column,
    {"Type", "string", "", 0, "Exempt or Limited.",
     [](const row& r) { return json::value(string_at(r.body, {"spec", "type"})); }},
    {"NominalConcurrencyShares", "string", "", 0, "The level's share of the server's concurrency limit.",
     [](const row& r) {
       return json::value(scalar_text(find(r.body, {"spec", "limited", "nominalConcurrencyShares"}), "<none>"));
     }},
    {"Queues", "string", "", 0, "Number of queues.", queuing_cell<'q'>},
    {"HandSize", "string", "", 0, "How many queues a flow is spread over.", queuing_cell<'h'>},
    {"QueueLengthLimit", "string", "", 0, "Maximum number of requests in one queue.", queuing_cell<'l'>},
    age_column,
};

} // namespace

constinit const columns of::pod_disruption_budget = budget_columns;
constinit const columns of::priority_class = priority_columns;
constinit const columns of::role_binding = binding_columns;
constinit const columns of::certificate_signing_request = request_columns;
constinit const columns of::webhook_configuration = webhook_columns;
constinit const columns of::api_service = api_service_columns;
constinit const columns of::flow_schema = flow_columns;
constinit const columns of::priority_level_configuration = level_columns;

} // namespace troupe::policies::printing
