#include "actors/cluster/settings/objects.hpp"
#include "policies/text/base64.hpp"
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

stored_settings::value_map settings_part(stored_settings::value_map values, bool is_secret) {
  std::erase_if(values, [&](const auto& each) { return settings_catalog().of(each.first).is_credential != is_secret; });
  return values;
}

apiserver::resource_client settings_resource(const join::registrar_context& context, bool is_secret) {
  if (!context.api_server) join::reject(api::service_unavailable("the API server is not ready"));
  return context.api_client().resource({"", "v1", is_secret ? "secrets" : "configmaps"});
}

api::json::object settings_object_with(const object_handle& seen, bool is_secret, std::string_view name,
                                       stored_settings::value_map data) {
  api::json::object out{{"apiVersion", "v1"}, {"kind", is_secret ? "Secret" : "ConfigMap"}};
  out["metadata"] = api::json::object{{"namespace", stored_settings::object_namespace}, {"name", name}};
  if (seen) out = seen->body();
  if (is_secret)
    for (auto& each : data)
      each.second = text::encode_base64(each.second);
  out.erase("binaryData");
  out["data"] = stored_settings::to_json(data);
  return out;
}

[[noreturn]] void reject_settings_reply(const apiserver::reply& reply) {
  std::string message(reply.message());
  join::reject(reply.code >= 429 ? api::service_unavailable(std::move(message)) : api::bad_request(std::move(message)));
}

} // namespace

stored_settings::value_map settings_objects::data(const stored_settings::value_map& previous) const {
  auto out = secret ? stored_settings::data_of(secret->body(), true) : settings_part(previous, true);
  out.merge(config_map ? stored_settings::data_of(config_map->body(), false) : settings_part(previous, false));
  return out;
}

task<object_handle> get_settings_object(const join::registrar_context& context, bool is_secret, std::string_view name) {
  const auto resource = settings_resource(context, is_secret);
  const auto reply = co_await resource.get(stored_settings::object_namespace, name);
  if (reply->code == 404) co_return object_handle();
  if (!reply->ok()) reject_settings_reply(*reply);
  co_return reply->object;
}

task<bool> put_settings_object(const join::registrar_context& context, bool is_secret, std::string_view name,
                               object_handle seen, stored_settings::value_map data) {
  if (seen ? stored_settings::data_of(seen->body(), is_secret) == data : data.empty()) co_return true;
  const auto resource = settings_resource(context, is_secret);
  auto object = settings_object_with(seen, is_secret, name, std::move(data));
  shared<apiserver::reply> reply;
  if (seen)
    reply = co_await resource.update(std::move(object));
  else
    reply = co_await resource.create(std::move(object));
  if (!reply->ok() && reply->code != 409) reject_settings_reply(*reply);
  co_return reply->ok();
}

task<settings_objects> read_settings_objects(const join::registrar_context& context) {
  settings_objects out;
  out.config_map = co_await get_settings_object(context, false, stored_settings::object_name);
  out.secret = co_await get_settings_object(context, true, stored_settings::object_name);
  co_return out;
}

task<bool> write_settings_objects(const join::registrar_context& context, const settings_objects& seen,
                                  const stored_settings::value_map& data) {
  const auto name = stored_settings::object_name;
  const bool written = co_await put_settings_object(context, true, name, seen.secret, settings_part(data, true));
  if (!written) co_return false;
  co_return co_await put_settings_object(context, false, name, seen.config_map, settings_part(data, false));
}

} // namespace troupe::actors::cluster
