#include "policies/apiserver/strategy/scale.hpp"
#include "policies/api/selector.hpp"
#include <fmt/format.h>

namespace troupe::policies::strategy {

namespace json = api::json;

json::object scale_of(const api::object& target, const schema::scale_paths& where) {
  json::object metadata;
  for (auto name : {"name", "namespace", "uid", "resourceVersion", "creationTimestamp"})
    if (auto* value = target.metadata().if_contains(name)) metadata[name] = *value;
  auto count = [&](const schema::value_path& path) {
    auto* value = schema::value_at(target.body(), path);
    return value && value->is_int64() ? value->get_int64() : 0;
  };
  auto* said = schema::value_at(target.body(), where.selector);
  std::string text(said && said->is_string() ? std::string_view(said->get_string()) : "");
  if (auto* selector = said ? said->if_object() : nullptr) {
    // Only replication controllers have a plain map of labels.
    bool plain = target.kind() == "ReplicationController";
    auto parsed = plain ? api::result<api::label_selector>(api::label_selector::from_map(*selector))
                        : api::label_selector::from_document(selector);
    if (parsed) text = parsed->text();
  }
  json::object status{{"replicas", count(where.present)}};
  if (!text.empty()) status["selector"] = text;
  return {{"kind", "Scale"},
          {"apiVersion", "autoscaling/v1"},
          {"metadata", std::move(metadata)},
          {"spec", json::object{{"replicas", count(where.wanted)}}},
          {"status", std::move(status)}};
}

api::result<json::object> apply_scale(const api::group_resource& type, const api::object& target,
                                      const json::object& scale, const schema::scale_paths& where) {
  auto name = api::string_at(scale, {"metadata", "name"});
  if (!name.empty() && name != target.name())
    return api::failure(api::bad_request(
        fmt::format("the name of the object ({}) does not match the name on the URL ({})", name, target.name())));
  auto uid = api::string_at(scale, {"metadata", "uid"});
  if (!uid.empty() && uid != target.uid())
    return api::failure(api::conflict(
        {type.group, type.resource + "/scale"}, target.name(),
        fmt::format("Precondition failed: UID in precondition: {}, UID in object meta: {}", uid, target.uid())));
  auto revision = api::string_at(scale, {"metadata", "resourceVersion"});
  if (!revision.empty() && revision != api::string_at(target.metadata(), {"resourceVersion"}))
    return api::failure(api::conflict(type, target.name()));
  auto body = target.body();
  schema::put_at(body, where.wanted, api::int_at(scale, {"spec", "replicas"}));
  return body;
}

} // namespace troupe::policies::strategy
