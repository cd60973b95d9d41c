#include "tests/integration/scaling/growth.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>

namespace troupe::policies::scaling {

namespace {

using schema::value_kind;

bool is_collection(const schema::value_info& value) {
  return value.kind == value_kind::array || value.kind == value_kind::map;
}

void collect_sites(const site& parent, const schema::type_info& type, std::set<const schema::type_info*> entered,
                   std::vector<site>& out) {
  if (type.choice || !entered.insert(&type).second) return;
  for (auto& field : type.fields) {
    auto here = parent;
    here.path.push_back(&field);
    here.name += fmt::format(".{}", field.name);
    if (is_collection(field.value)) out.push_back(here);
    auto& inner = is_collection(field.value) ? *field.value.element : field.value;
    if (inner.kind == value_kind::object) collect_sites(here, *inner.type, entered, out);
  }
}

std::string text_for(std::string_view field, filling items, std::size_t index) {
  static const std::map<std::string_view, std::string_view> fixed{
      {"apiVersion", "v1"},       {"operator", "Exists"}, {"effect", "NoSchedule"},       {"status", "True"},
      {"fieldsType", "FieldsV1"}, {"operation", "Apply"}, {"fieldPath", "metadata.name"}, {"protocol", "TCP"}};
  static const std::set<std::string_view> addresses{"ip",          "hostIP",     "addresses",
                                                    "externalIPs", "clusterIPs", "nameservers"},
      ranges{"cidr", "cidrs", "except", "podCIDRs", "loadBalancerSourceRanges"};
  if (auto found = fixed.find(field); found != fixed.end()) return std::string(found->second);
  if (items == filling::faulty) return fmt::format("N {}", index);
  auto address = fmt::format("10.1.{}.{}", index / 250, index % 250 + 1);
  if (addresses.contains(field)) return address;
  if (ranges.contains(field)) return address + "/32";
  return fmt::format("{}n{}", field == "finalizers" ? "example.com/" : "", index);
}

json::value value_for(const schema::value_info& value, std::string_view field, filling items, std::size_t index);

json::object object_for(const schema::type_info& type, filling items, std::size_t index) {
  static const std::set<std::string_view> identifying{
      "name",      "key",       "image",        "ip",         "port",     "type",
      "manager",   "operation", "fieldsType",   "apiVersion", "operator", "resourceClaimName",
      "addresses", "hostPort",  "configMapRef", "resources",  "apiGroups"};
  json::object out;
  for (auto& field : type.fields) {
    const bool scalar = !is_collection(field.value) && field.value.kind != value_kind::object;
    if (!field.required && !identifying.contains(field.name) && !(scalar && items != filling::distinct)) continue;
    if (field.name == "image" && !scalar) continue;
    const bool enumerated = !field.values.empty() && field.value.kind == value_kind::string && field.name != "operator";
    out[field.name] = enumerated ? json::value(field.values.back()) : value_for(field.value, field.name, items, index);
  }
  return out;
}

json::value value_for(const schema::value_info& value, std::string_view field, filling items, std::size_t index) {
  switch (value.kind) {
  case value_kind::boolean:
    return true;
  case value_kind::string:
    return json::value(text_for(field, items, index));
  case value_kind::int32:
  case value_kind::int64:
  case value_kind::number:
  case value_kind::int_or_string:
    return static_cast<std::int64_t>(field == "weight" ? 1 : index + 1);
  case value_kind::bytes:
    return "YQ==";
  case value_kind::time:
    return "2026-01-01T00:00:00Z";
  case value_kind::micro_time:
    return "2026-01-01T00:00:00.000000Z";
  case value_kind::duration:
    return "1s";
  case value_kind::quantity:
    return "1";
  case value_kind::object:
    return object_for(*value.type, items, index);
  case value_kind::array: {
    json::array one;
    one.push_back(value_for(*value.element, field, items, index));
    return one;
  }
  case value_kind::map:
    return json::object();
  case value_kind::any:
    break;
  }
  return json::object{{fmt::format("f:n{}", index), json::object()}};
}

/// The object inside `member` through which the path goes on; it is created if the sample lacks it.
json::object& enter(json::value& member, const schema::field_info& field) {
  if (member.is_null()) member = value_for(field.value, field.name, filling::distinct, 0);
  if (member.is_array()) return member.get_array().front().as_object();
  if (field.value.kind != value_kind::map) return member.as_object();
  auto& entry = member.as_object()["n0"];
  if (entry.is_null()) entry = value_for(*field.value.element, field.name, filling::distinct, 0);
  return entry.as_object();
}

std::string sample_text(std::string_view kind) {
  const std::string pod = R"("containers":[{"name":"c","image":"i"}])",
                    selector = R"("selector":{"matchLabels":{"a":"a"}})";
  const auto pods = [&](std::string_view restart) {
    return fmt::format(R"("template":{{"metadata":{{"labels":{{"a":"a"}}}},"spec":{{"restartPolicy":"{}",{}}}}})",
                       restart, pod);
  };
  const auto spec = [](const std::string& members) { return R"({"spec":{)" + members + "}}"; };
  if (kind == "Pod") return spec(pod);
  if (kind == "Deployment" || kind == "ReplicaSet" || kind == "StatefulSet" || kind == "DaemonSet")
    return spec(selector + "," + pods("Always"));
  if (kind == "ReplicationController") return spec(pods("Always"));
  if (kind == "Job") return spec(pods("Never"));
  if (kind == "CronJob") return spec(R"("schedule":"* * * * *","jobTemplate":)" + spec(pods("Never")));
  if (kind == "PodDisruptionBudget") return spec(selector);
  if (kind == "Service")
    return spec(
        R"("selector":{"a":"a"},"clusterIP":"10.96.0.5","clusterIPs":["10.96.0.5"],"ports":[{"name":"n0","port":1}])");
  if (kind == "Ingress")
    return spec(R"("defaultBackend":{"service":{"name":"a","port":{"number":1}}},"tls":[{"secretName":"n0"}])");
  if (kind == "Endpoints") return R"({"subsets":[{"addresses":[{"ip":"10.2.0.1"}],"ports":[{"name":"n0","port":1}]}]})";
  if (kind == "EndpointSlice")
    return R"({"addressType":"IPv4","endpoints":[{"addresses":["10.2.0.1"]}],"ports":[{"name":"n0","port":1}]})";
  return "{}";
}

} // namespace

std::vector<site> all_sites() {
  std::vector<site> out;
  for (auto& type : schema::registry::builtin().all())
    if (type.stored()) collect_sites({&type, {}, type.gvk.kind}, *type.type, {}, out);
  return out;
}

json::object sample_of(const schema::descriptor& type) {
  auto body = json::parse(sample_text(type.gvk.kind)).as_object();
  body["apiVersion"] = type.gvk.api_version();
  body["kind"] = type.gvk.kind;
  body["metadata"] = {{"name", "a"}, {"labels", {{"a", "a"}}}};
  if (type.namespaced) api::set_at(body, {"metadata", "namespace"}, "a");
  return body;
}

void grow(json::object& body, const site& where, filling items, std::size_t count) {
  auto* parent = &body;
  for (auto* field : std::span(where.path).first(where.path.size() - 1))
    parent = &enter((*parent)[field->name], *field);
  auto& field = *where.path.back();
  auto& collection = (*parent)[field.name];
  const auto item = [&](std::size_t i) {
    return value_for(*field.value.element, field.name, items, items == filling::repeated ? 0 : i);
  };
  if (field.value.kind == value_kind::array) {
    auto& list = collection.emplace_array();
    for (std::size_t i = 0; i < count; ++i)
      list.push_back(item(i));
    return;
  }
  auto& map = collection.emplace_object();
  const bool resources = field.value.element->kind == value_kind::quantity;
  for (std::size_t i = 0; i < count; ++i)
    map[(resources ? "example.com/" : "") + text_for("key", items, i)] = item(i);
}

} // namespace troupe::policies::scaling
