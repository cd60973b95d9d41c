#include "actors/kubelet/pod/pod_sources.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/kubelet/pod/pod_context.hpp"
#include "policies/kubelet/pod/references.hpp"
#include <fmt/format.h>

namespace troupe::actors::kubelet {

wanted_objects pod_sources::referenced() const {
  const auto refs = policies::node::references_of(*context_.pod);
  return {std::string(context_.pod->ns()),
          {refs.config_maps.begin(), refs.config_maps.end()},
          {refs.secrets.begin(), refs.secrets.end()},
          {refs.claims.begin(), refs.claims.end()}};
}

void pod_sources::watch() const {
  if (const auto& sources = context_.config().sources)
    context_.self->send(sources, watch_atom::value, share(referenced()), context_.self->core().subscriber());
}

task<shared<found_objects>> pod_sources::read() {
  const auto& config = context_.config();
  if (!config.sources) co_return shared<found_objects>();
  auto references = referenced();
  references.at_once = policies::node::is_static(*context_.pod);
  references.loads_bodies = context_.ctx->env->memory()->pressure() == memory_budget::pressure_level::none;
  const auto wanted = share(std::move(references));
  const auto cached = co_await context_.request(config.sources, config.call_timeout, read_atom::value, wanted);
  auto found = *cached;
  co_await fetch_bodies("configmaps", found.config_maps);
  co_await fetch_bodies("secrets", found.secrets);
  if (wanted->at_once) co_return share(std::move(found));
  co_await fetch_missing("configmaps", wanted->config_maps, found.config_maps);
  co_await fetch_missing("secrets", wanted->secrets, found.secrets);
  co_return share(std::move(found));
}

void pod_sources::require_memory(const api::object& object) const {
  constexpr std::size_t negligible_bytes = 64 << 10;
  auto& budget = *context_.ctx->env->memory();
  if (object.text_bytes() <= negligible_bytes) return;
  budget.count_growth(static_cast<std::int64_t>(object.text_bytes()));
  if (budget.pressure() < memory_budget::pressure_level::full) return;
  throw request_error(make_error(errc::overloaded, fmt::format("{} {} does not fit into the memory budget of the node",
                                                               object.kind(), object.name())));
}

// A node that is short of memory keeps only the metadata of large objects, so each pod reads them when it needs them.
task<> pod_sources::fetch_bodies(const char* resource, object_map& found) {
  for (auto& each : found) {
    if (!each.second->is_partial()) continue;
    require_memory(*each.second);
    const auto call = apiserver::get(context_.node_user(), {"", "v1", resource}, each.second->key());
    const auto reply = co_await context_.call_api(call);
    if (!reply->ok() || !reply->object)
      throw request_error(
          make_error(errc::unavailable, fmt::format("cannot read {}/{}: {}", resource, each.first, reply->message())));
    require_memory(*reply->object);
    each.second = reply->object;
  }
}

// A worker's informers show an object only after the pod that uses it. A container would then start without an optional
// object that exists, so the API server is asked once.
task<> pod_sources::fetch_missing(const char* resource, const std::vector<std::string>& names, object_map& found) {
  for (const auto& name : names) {
    const auto key = fmt::format("{}/{}", resource, name);
    if (found.contains(name) || not_in_api_.contains(key)) continue;
    const auto call =
        apiserver::get(context_.node_user(), {"", "v1", resource}, {std::string(context_.pod->ns()), name});
    caf::error unreadable;
    try {
      const auto reply = co_await context_.call_api(call);
      if (reply->ok() && reply->object) found.emplace(name, reply->object);
      if (reply->code == 500) unreadable = make_error(errc::storage_failed, "the API server cannot read " + key);
    } catch (const request_error&) { // NOLINT(bugprone-empty-catch)
      // An unreachable API server must not delay the pod at every attempt.
    }
    // Informers omit an unreadable object. It exists, so even an optional volume must keep its files.
    if (unreadable) throw request_error(std::move(unreadable));
    if (found.contains(name))
      require_memory(*found.at(name));
    else
      not_in_api_.insert(key);
  }
}

policies::node::object_source source_of(const shared<found_objects>& found) {
  policies::node::object_source out;
  if (!found) return out;
  const auto pick = [](const std::map<std::string, object_handle>& from, std::string_view name) -> api::object_ptr {
    const auto match = from.find(std::string(name));
    return match == from.end() ? nullptr : match->second.pointer();
  };
  out.config_map = [found, pick](std::string_view name) { return pick(found->config_maps, name); };
  out.secret = [found, pick](std::string_view name) { return pick(found->secrets, name); };
  out.claim = [found, pick](std::string_view name) { return pick(found->claims, name); };
  out.persistent_volume = [found, pick](std::string_view name) { return pick(found->volumes, name); };
  for (const auto& service : found->services)
    out.services.push_back(service.pointer());
  return out;
}

} // namespace troupe::actors::kubelet
