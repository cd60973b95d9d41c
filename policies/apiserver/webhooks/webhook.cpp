#include "policies/apiserver/webhooks/webhook.hpp"

namespace troupe::policies::webhooks {

webhook::webhook(api::object_ptr configuration, const api::json::object& declared)
    : configuration_(std::move(configuration)), declared_(declared), match_(declared, "rules"),
      conditions_(api::array_at(declared, {"matchConditions"})) {}

const schema::descriptor* webhook::wanted_version(const subject& of, const schema::registry& types) const {
  // Whoever may change the configurations can always take a broken webhook out.
  return of.type->storage.group == mutating_type.group ? nullptr : match_.wanted_version(of, types);
}

std::vector<webhook_ptr> webhooks_of(const api::object_table& configurations) {
  std::vector<webhook_ptr> out;
  for (auto& configuration : configurations)
    for (auto& one : api::list_at(configuration->body(), {"webhooks"}))
      out.push_back(std::make_shared<const webhook>(configuration, one.as_object()));
  return out;
}

} // namespace troupe::policies::webhooks
