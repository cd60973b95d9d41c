#include "policies/cluster/settings/local_copy.hpp"
#include "policies/api/json_fields.hpp"
#include <algorithm>

namespace troupe::policies::stored_settings {

namespace {

/// One interrupted start may be a power failure.
constexpr std::int64_t trial_starts_max = 2;

constexpr auto host_values_fields = [](auto& host, auto field) {
  field.custom("values", host.values, values_codec());
  field.custom("components", host.components, components_codec());
};

api::json::object encode_host_values(host_values host) {
  const auto all = host.values;
  std::erase_if(host.values, [](const auto& each) { return is_extension(each.first); });
  auto out = api::encode_fields(host, host_values_fields);
  for (const auto& [name, value] : without(all, host.values))
    api::ensure_object(out, {extension_keys.at(generation_of(name) - 1)})[name] = value;
  return out;
}

host_values decode_host_values(const api::json::object& document) {
  auto out = api::decode_fields<host_values>(document, host_values_fields);
  for (const auto key : extension_keys)
    out.values.merge(values_at(document, key));
  return out;
}

constexpr auto local_copy_fields = [](auto& copy, auto field) {
  field.write_only("version", 1);
  field("clusterID", copy.cluster_id);
  field("serial", copy.serial);
  field.write_only("applied", 0); // `encode` replaces this, which keeps the order of the keys.
  field("trialStarts", copy.trial_starts);
  field.custom("knownProblems", copy.known_problems, values_codec());
  field("failed", copy.failure.digest);
  field("cause", copy.failure.cause);
};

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
  auto out = api::encode_fields(copy, local_copy_fields);
  out["applied"] = encode_host_values(copy.applied);
  if (copy.trial) out["trial"] = encode_host_values(*copy.trial);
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
  auto copy = api::decode_fields<local_copy>(document, local_copy_fields);
  if (copy.cluster_id != cluster_id) return failure("it belongs to another cluster");
  if (copy.serial < serial) return failure("it is an outdated copy");
  if (const auto* applied = api::object_at(document, {"applied"})) copy.applied = decode_host_values(*applied);
  if (const auto* trial = api::object_at(document, {"trial"})) copy.trial = decode_host_values(*trial);
  return copy;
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
