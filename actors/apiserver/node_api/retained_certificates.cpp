#include "actors/apiserver/node_api/retained_certificates.hpp"
#include "actors/framework/informer/apply.hpp"
#include "policies/api/views/core_v1.hpp"

namespace troupe::actors::node_api {

std::vector<api::object_key> retained_certificates::apply(const informer::update& update) {
  const auto unlisted = update.replace ? informer::removals(readable_, update) : std::vector<informer::change>();
  informer::apply(readable_, update);
  for (const auto& change : update.changes)
    if (change.after) release(change.after->key());
  std::vector<api::object_key> added;
  for (const auto& change : update.replace ? unlisted : update.changes) {
    if (change.after || !change.before || readable_.find(change.before->key())) continue;
    if (change.before->is_partial()) continue; // A Secret with a certificate is complete.
    const auto data = corev1::secret(*change.before).data();
    if (data["tls.key"].empty()) continue;
    api::json::object body(change.before->body(), api::json::storage_ptr());
    body["data"] = api::json::object{{"tls.crt", data["tls.crt"]}, {"tls.key", data["tls.key"]}};
    retained_.put(api::object::make(std::move(body)));
    added.push_back(change.before->key());
  }
  return added;
}

api::object_table retained_certificates::secrets() const {
  auto out = readable_;
  for (const auto& each : retained_)
    out.put(each);
  return out;
}

} // namespace troupe::actors::node_api
