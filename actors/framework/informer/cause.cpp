#include "actors/framework/informer/cause.hpp"
#include "policies/api/schema/fingerprint.hpp"
#include <caf/node_id.hpp>

namespace troupe::actors::informer {

std::uint64_t change_key(const api::object& object, bool removed) {
  using policies::schema::fingerprint;
  auto key = fingerprint(removed ? std::string("removed") : std::to_string(object.revision()));
  // A projection may have no UID.
  for (const auto part : {object.uid(), object.ns(), object.name()})
    key = fingerprint(part, fingerprint("/", key));
  return key;
}

std::uint64_t change_key(const change& changed) {
  if (changed.after) return change_key(*changed.after, false);
  return changed.before ? change_key(*changed.before, true) : 0;
}

std::uint64_t delivery_key(std::uint64_t key, const caf::node_id& process) {
  return policies::schema::fingerprint(caf::to_string(process), key);
}

tracing::context cause_of(const change& changed) {
  return tracing::has_causes() ? tracing::find_cause(change_key(changed)) : tracing::context();
}

tracing::context cause_of(const api::object& object) {
  return tracing::has_causes() ? tracing::find_cause(change_key(object, false)) : tracing::context();
}

tracing::context last_cause_in(const update& received) {
  tracing::context last;
  for (const auto& each : received.changes)
    if (const auto cause = cause_of(each)) last = cause;
  return last;
}

void trace_changes(const update& published, const char* name) {
  if (!tracing::has_causes()) return;
  for (const auto& each : published.changes) {
    const auto& object = each.after ? each.after : each.before;
    const auto cause = cause_of(each);
    if (!cause || !object) continue;
    const tracing::scope span(cause, name);
    tracing::set_detail(published.type.text() + "/" + object->key().text());
    tracing::note_cause(change_key(each));
  }
}

} // namespace troupe::actors::informer
