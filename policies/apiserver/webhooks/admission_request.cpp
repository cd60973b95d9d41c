#include "policies/apiserver/webhooks/admission_request.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/schema/decode.hpp"

namespace troupe::policies::webhooks {

namespace {

namespace json = api::json;

json::object kind_of(const schema::descriptor& type, std::string_view subresource) {
  auto* sub = type.find_subresource(subresource);
  auto& kind = sub ? sub->kind : type.gvk;
  return {{"group", kind.group}, {"version", kind.version}, {"kind", kind.kind}};
}

json::object resource_of(const schema::descriptor& type) {
  return {{"group", type.gvk.group}, {"version", type.gvk.version}, {"resource", type.resource.resource}};
}

json::object user_info(const admission::user& by) {
  json::object out{{"username", by.name}, {"groups", json::array(by.groups.begin(), by.groups.end())}};
  if (!by.uid.empty()) out["uid"] = by.uid;
  for (auto& [key, values] : by.extra)
    api::set_at(out, {"extra", key}, json::array(values.begin(), values.end()));
  return out;
}

} // namespace

json::value as_sent(const api::object* object) {
  if (!object) return nullptr;
  json::object out(object->body(), json::storage_ptr());
  api::unfold_managed_fields(out);
  return out;
}

json::value admission_request(const subject& of, const schema::descriptor& version, const api::object* object,
                              const api::object* old, const std::string& uid) {
  json::object out;
  out["uid"] = uid;
  out["kind"] = kind_of(version, of.subresource);
  out["resource"] = resource_of(version);
  out["requestKind"] = kind_of(*of.type, of.subresource);
  out["requestResource"] = resource_of(*of.type);
  if (!of.subresource.empty()) {
    out["subResource"] = of.subresource;
    out["requestSubResource"] = of.subresource;
  }
  if (auto name = of.name.empty() && object ? object->name() : std::string_view(of.name); !name.empty())
    out["name"] = name;
  if (!of.ns.empty()) out["namespace"] = of.ns;
  out["operation"] = text(of.what);
  out["userInfo"] = user_info(of.by);
  out["object"] = as_sent(object);
  out["oldObject"] = as_sent(old);
  out["dryRun"] = of.dry_run;
  out["options"] = of.options.empty() ? json::value() : json::value(of.options);
  return out;
}

const schema::type_info& type_of_object(const subject& of, const schema::descriptor& version) {
  auto* sub = version.find_subresource(of.subresource);
  return sub && sub->type ? *sub->type : *version.type;
}

error_or<api::object_ptr> read_back(const json::value& before, const json::value& after,
                                    const schema::type_info& type) {
  if (text::equal_json(after, before)) return nullptr;
  auto conformed = schema::conform(after, type);
  if (!conformed) return tl::unexpected(conformed.error());
  for (auto name : {"apiVersion", "kind"})
    conformed->body[name] = api::string_at(before, {name});
  return api::object::make(std::move(conformed->body));
}

} // namespace troupe::policies::webhooks
