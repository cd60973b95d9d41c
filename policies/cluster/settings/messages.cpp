#include "policies/cluster/settings/messages.hpp"
#include "policies/api/json_fields.hpp"
#include "policies/api/untrusted_json.hpp"
#include <algorithm>
#include <utility>

// `POST /troupe/v1/settings/sync` (caller: node certificate holder)
//
//   Body      `running` (a digest), `overrides`, `flags`, `flagsOnly`, `extensions`, `generation`, `timeZone`,
//             `hostBound`, `failed`, `cause`, `starting`, `wantsTurn`, `degraded`
//   Response  `revision`, `values`, `components`, `hasTurn`, `differences`

namespace troupe::policies::stored_settings {

namespace {

constexpr std::size_t cause_bytes_max = 2048;

constexpr auto host_report_fields = [](auto& report, auto field) {
  field("running", report.running);
  field.custom("overrides", report.overrides, values_codec());
  field.custom("flagsOnly", report.flags_only, components_codec());
  field("failed", report.failure.digest);
  field("cause", report.failure.cause);
  field("extensions", report.knows_extensions);
  field.custom("hostBound", report.host_bound, values_codec());
  field("generation", report.generation);
};

constexpr auto sync_request_fields = [](auto& request, auto field) {
  host_report_fields(request.report, field);
  field.custom("flags", request.flags, values_codec());
  field("starting", request.is_starting);
  field("wantsTurn", request.wants_turn);
  field("degraded", request.is_degraded);
  field("timeZone", request.time_zone);
};

constexpr auto sync_response_fields = [](auto& response, auto field) {
  field("revision", response.revision);
  field.custom("values", response.values, values_codec());
  field.custom("components", response.components, components_codec());
  field("hasTurn", response.has_turn);
  field.custom("differences", response.differences, values_codec());
};

constexpr auto rollout_state_fields = [](auto& state, auto field) {
  field.write_only("version", 1);
  field("revision", state.revision);
  field("active", state.active);
  field("holder", state.holder);
  field("turns", state.turns);
  field("failure", state.failure);
  field("invalid", state.invalid);
};

std::string_view seeds_key(std::size_t generation) {
  return generation == 0 ? "seeds" : extension_keys.at(generation - 1);
}

api::json::object version_to_json(const settings_version& version) {
  api::json::object out;
  out["requested"] = to_json(version.requested);
  out["seeds"].emplace_object();
  out["extensions"].emplace_object();
  for (const auto& [name, seed] : version.seeds)
    api::ensure_object(out, {seeds_key(generation_of(name))})[name] =
        api::json::object{{"value", seed.value}, {"owner", seed.owner}};
  return out;
}

settings_version read_version(const api::json::object& document) {
  settings_version out{values_at(document, "requested")};
  for (std::size_t generation = 0; generation <= extension_keys.size(); ++generation)
    if (const auto* seeds = api::object_at(document, {seeds_key(generation)}))
      for (const auto& each : *seeds)
        out.seeds[std::string(each.key())] = {std::string(api::string_at(each.value(), {"value"})),
                                              static_cast<std::uint64_t>(api::int_at(each.value(), {"owner"}))};
  return out;
}

/// Cuts at a space, so that the result stays valid UTF-8.
std::string shortened_cause(std::string_view cause) {
  return std::string(cause.size() <= cause_bytes_max ? cause : cause.substr(0, cause.rfind(' ', cause_bytes_max) + 1));
}

} // namespace

bool host_report::knows(std::string_view name) const {
  return std::cmp_less_equal(generation_of(name), std::max<std::int64_t>(generation, knows_extensions ? 1 : 0));
}

api::json::object to_json(const host_report& report) { return api::encode_fields(report, host_report_fields); }

host_report read_report(const api::json::object& document) {
  auto report = api::decode_fields<host_report>(document, host_report_fields);
  report.failure.cause = shortened_cause(report.failure.cause);
  return report;
}

api::json::object to_json(const sync_request& request) { return api::encode_fields(request, sync_request_fields); }

sync_request read_sync_request(const api::json::object& document) {
  // The report is printed. The values of flags must stay exact.
  api::json::value escaped(document);
  api::sanitize_untrusted(escaped);
  auto report = read_report(escaped.get_object());
  // The status has one line for each host, so a line break could imitate another host.
  std::ranges::replace(report.failure.cause, '\n', ' ');
  std::erase_if(report.overrides, [](const auto& each) { return each.first.find('\n') != std::string::npos; });
  auto request = api::decode_fields<sync_request>(document, sync_request_fields);
  request.report = std::move(report);
  return request;
}

api::json::object to_json(const sync_response& response) { return api::encode_fields(response, sync_response_fields); }

error_or<sync_response> read_sync_response(const api::json::object& document) {
  if (!api::object_at(document, {"values"})) return troupe::failure("the response has no values");
  return api::decode_fields<sync_response>(document, sync_response_fields);
}

api::json::object to_json(const rollout_state& state) {
  auto out = api::encode_fields(state, rollout_state_fields);
  out["desired"] = version_to_json(state.desired);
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
  auto state = api::decode_fields<rollout_state>(document, rollout_state_fields);
  state.desired = read_version(*desired);
  state.stable = read_version(stable ? *stable : *desired);
  for (const auto& each : api::list_at(document, {"pastHolders"}))
    if (each.is_int64()) state.past_holders.insert(static_cast<std::uint64_t>(each.get_int64()));
  return state;
}

} // namespace troupe::policies::stored_settings
