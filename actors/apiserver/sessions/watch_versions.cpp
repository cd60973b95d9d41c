#include "actors/apiserver/operation.hpp"
#include "actors/apiserver/sessions/watch_session.hpp"
#include "actors/apiserver/versions.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/api/schema/custom_schema.hpp"
#include "policies/apiserver/custom_resources/version_conversion.hpp"

/// What a watch of a custom resource does besides: it follows the definition, and waits for its webhook.
namespace troupe::actors::apiserver {

object_handle watch_session_state::shown(const object_handle& stored) const {
  auto found = converted.find(stored.pointer().get());
  return found == converted.end() ? served(*config.type, stored) : found->second;
}

bool watch_session_state::prepare_next() {
  if (prepared || converting) return prepared;
  auto& type = *config.type;
  // The client comes back and meets the new schema. Of a type that is gone it hears the last removals.
  auto now = type_of(*config.context, type.gvk.group, type.gvk.version, type.resource.resource);
  if (now && now->custom && now->custom->identity() != type.custom->identity()) {
    close();
    return false;
  }
  converted.clear();
  std::vector<object_handle> objects = initial ? initial->items : std::vector<object_handle>();
  if (!initial)
    for (auto& e : batches.front()->events) {
      objects.push_back(e->after);
      if (!config.filter.selects_everything()) objects.push_back(e->before);
    }
  if (!needs_webhook(type, objects)) return prepared = true;
  auto draw = config.context->env->random();
  const auto review = std::make_shared<const policies::custom_resources::conversion_review>(
      config.type, std::vector<api::object_ptr>(objects.begin(), objects.end()),
      policies::strategy::random_uuid(std::ref(draw)));
  auto take = [=, this](const outbound::answer& got) {
    auto all = review->objects(got.success());
    if (!all) return error(all.error());
    for (std::size_t i = 0; i < objects.size(); ++i)
      converted.emplace(objects[i].pointer().get(), (*all)[i]);
    converting = false;
    prepared = true;
    go_on();
  };
  converting = true;
  auto asked = outbound::review(review->destination(), review->request(), conversion_timeout);
  if (config.outside)
    self->request(config.outside, outbound::patience_for(asked), call_atom::value, asked)
        .then(take, [take](caf::error& e) { take({0, text_of(e)}); });
  else
    take({0, "the server is starting"});
  return false;
}

} // namespace troupe::actors::apiserver
