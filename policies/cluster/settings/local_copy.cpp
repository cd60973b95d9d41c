#include "policies/cluster/settings/local_copy.hpp"
#include <algorithm>

namespace troupe::policies::stored_settings {

namespace {

/// One interrupted start may be a power failure.
constexpr std::int64_t trial_starts_max = 2;

api::json::object host_values_to_json(const host_values& from) {
  return {{"values", to_json(from.values)}, {"components", cluster::to_text(from.components)}};
}

std::optional<host_values> host_values_at(const api::json::object& document, std::string_view member) {
  const auto* found = api::object_at(document, {member});
  if (!found) return std::nullopt;
  return host_values{values_at(*found, "values"), cluster::known_components(api::string_at(*found, {"components"}))};
}

} // namespace

void local_copy::note_start(const value_map& overrides) {
  if (trial && ++trial_starts > trial_starts_max) note_failure(overrides, "the process exited repeatedly");
}

host_values local_copy::usable(const value_map& overrides) const {
  if (trial) return *trial;
  const auto used = without(applied.values, overrides);
  return !used.empty() && failure.digest == digest_of(used) ? host_values() : applied;
}

bool local_copy::note_failure(const value_map& overrides, std::string cause) {
  const auto used = without(usable(overrides).values, overrides);
  if (!trial && used.empty()) {
    // The stored values are not the cause, so the next start uses them again.
    failure = {};
    return false;
  }
  failure = {digest_of(used), std::move(cause)};
  trial.reset();
  return true;
}

std::string encode(const local_copy& copy) {
  api::json::object out{{"version", 1},
                        {"clusterID", copy.cluster_id},
                        {"serial", copy.serial},
                        {"applied", host_values_to_json(copy.applied)},
                        {"trialStarts", copy.trial_starts},
                        {"knownProblems", to_json(copy.known_problems)},
                        {"failed", copy.failure.digest},
                        {"cause", copy.failure.cause}};
  if (copy.trial) out["trial"] = host_values_to_json(*copy.trial);
  const auto checksum = digest_of(api::json::serialize(out));
  out["checksum"] = checksum;
  return api::json::serialize(out) + "\n";
}

error_or<local_copy> decode_local_copy(std::string_view content, std::string_view cluster_id, std::int64_t serial) {
  boost::system::error_code syntax;
  auto parsed = api::json::parse(content, syntax);
  if (syntax || !parsed.is_object()) return failure("it is damaged");
  auto& document = parsed.get_object();
  const std::string checksum(api::string_at(document, {"checksum"}));
  document.erase("checksum");
  if (checksum != digest_of(api::json::serialize(document))) return failure("it is damaged");
  if (api::int_at(document, {"version"}) != 1) return failure("a newer release wrote it");
  if (api::string_at(document, {"clusterID"}) != cluster_id) return failure("it belongs to another cluster");
  if (api::int_at(document, {"serial"}) < serial) return failure("it is an outdated copy");
  return local_copy{
      std::string(cluster_id),
      api::int_at(document, {"serial"}),
      host_values_at(document, "applied").value_or(host_values()),
      host_values_at(document, "trial"),
      api::int_at(document, {"trialStarts"}),
      values_at(document, "knownProblems"),
      {std::string(api::string_at(document, {"failed"})), std::string(api::string_at(document, {"cause"}))}};
}

host_values restricted_to(const catalog& known, host_values from, component_set components) {
  // An unknown setting stays, so that the host reports that it cannot apply it.
  std::erase_if(from.values, [&](const auto& each) {
    return known.definitions.contains(each.first) && !components.has_any(known.of(each.first).needed_by);
  });
  from.components = from.components & components;
  return from;
}

bool needs_restart(const catalog& known, const host_values& from, const host_values& to, const value_map& overrides,
                   component_set running) {
  if ((running & (to.components - from.components)).has(component::apiserver)) return true;
  const auto started = running & (from.components | cluster::process_components);
  return without(restricted_to(known, from, started).values, overrides) !=
         without(restricted_to(known, to, started).values, overrides);
}

} // namespace troupe::policies::stored_settings
