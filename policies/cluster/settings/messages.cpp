#include "policies/cluster/settings/messages.hpp"
#include "policies/api/untrusted_json.hpp"
#include <algorithm>

namespace troupe::policies::stored_settings {

namespace {

constexpr std::size_t cause_bytes_max = 2048;

api::json::object version_to_json(const settings_version& version) {
  api::json::object seeds;
  for (const auto& [name, seed] : version.seeds)
    seeds[name] = api::json::object{{"value", seed.value}, {"owner", seed.owner}};
  return {{"requested", to_json(version.requested)}, {"seeds", std::move(seeds)}};
}

settings_version read_version(const api::json::object& document) {
  settings_version out{values_at(document, "requested")};
  if (const auto* seeds = api::object_at(document, {"seeds"}))
    for (const auto& each : *seeds)
      out.seeds[std::string(each.key())] = {std::string(api::string_at(each.value(), {"value"})),
                                            static_cast<std::uint64_t>(api::int_at(each.value(), {"owner"}))};
  return out;
}

std::set<std::uint64_t> read_past_holders(const api::json::object& document) {
  std::set<std::uint64_t> nodes;
  if (const auto* saved = api::array_at(document, {"pastHolders"}))
    for (const auto& each : *saved)
      if (each.is_int64()) nodes.insert(static_cast<std::uint64_t>(each.get_int64()));
  return nodes;
}

/// Cuts at a space, so that the result stays valid UTF-8.
std::string shortened_cause(std::string_view cause) {
  return std::string(cause.size() <= cause_bytes_max ? cause : cause.substr(0, cause.rfind(' ', cause_bytes_max) + 1));
}

} // namespace

api::json::object to_json(const host_report& report) {
  return {{"running", report.running},
          {"overrides", to_json(report.overrides)},
          {"flagsOnly", cluster::to_text(report.flags_only)},
          {"failed", report.failure.digest},
          {"cause", report.failure.cause}};
}

host_report read_report(const api::json::object& document) {
  return {std::string(api::string_at(document, {"running"})),
          values_at(document, "overrides"),
          cluster::known_components(api::string_at(document, {"flagsOnly"})),
          {std::string(api::string_at(document, {"failed"})), shortened_cause(api::string_at(document, {"cause"}))}};
}

api::json::object to_json(const sync_request& request) {
  auto out = to_json(request.report);
  out["flags"] = to_json(request.flags);
  out["starting"] = request.is_starting;
  out["wantsTurn"] = request.wants_turn;
  out["degraded"] = request.is_degraded;
  return out;
}

sync_request read_sync_request(const api::json::object& document) {
  // The report is printed. The values of flags must stay exact.
  api::json::value escaped(document);
  api::sanitize_untrusted(escaped);
  auto report = read_report(escaped.get_object());
  // The status has one line for each host, so a line break could imitate another host.
  std::ranges::replace(report.failure.cause, '\n', ' ');
  std::erase_if(report.overrides, [](const auto& each) { return each.first.find('\n') != std::string::npos; });
  return {std::move(report), values_at(document, "flags"), api::bool_at(document, {"starting"}),
          api::bool_at(document, {"wantsTurn"}), api::bool_at(document, {"degraded"})};
}

api::json::object to_json(const sync_response& response) {
  return {{"revision", response.revision},
          {"values", to_json(response.values)},
          {"components", cluster::to_text(response.components)},
          {"hasTurn", response.has_turn},
          {"differences", to_json(response.differences)}};
}

error_or<sync_response> read_sync_response(const api::json::object& document) {
  if (!api::object_at(document, {"values"})) return troupe::failure("the response has no values");
  return sync_response{api::int_at(document, {"revision"}), values_at(document, "values"),
                       cluster::known_components(api::string_at(document, {"components"})),
                       api::bool_at(document, {"hasTurn"}), values_at(document, "differences")};
}

api::json::object to_json(const rollout_state& state) {
  api::json::object out{{"version", 1},
                        {"revision", state.revision},
                        {"active", state.active},
                        {"holder", state.holder},
                        {"turns", state.turns},
                        {"failure", state.failure},
                        {"invalid", state.invalid},
                        {"desired", version_to_json(state.desired)}};
  if (state.stable != state.desired) out["stable"] = version_to_json(state.stable);
  for (const auto id : state.past_holders)
    api::ensure_array(out, "pastHolders").emplace_back(static_cast<std::int64_t>(id));
  return out;
}

error_or<rollout_state> read_rollout(const api::json::object& document) {
  const auto* desired = api::object_at(document, {"desired"});
  const auto* stable = api::object_at(document, {"stable"});
  if (api::int_at(document, {"version"}) != 1 || !desired)
    return troupe::failure("this release does not support its format");
  return rollout_state{api::int_at(document, {"revision"}),
                       read_version(*desired),
                       read_version(stable ? *stable : *desired),
                       api::bool_at(document, {"active"}),
                       static_cast<std::uint64_t>(api::int_at(document, {"holder"})),
                       api::int_at(document, {"turns"}),
                       std::string(api::string_at(document, {"failure"})),
                       std::string(api::string_at(document, {"invalid"})),
                       read_past_holders(document)};
}

} // namespace troupe::policies::stored_settings
