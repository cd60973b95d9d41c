#include "actors/apiserver/interface/render.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/schema/protobuf.hpp"
#include "policies/apiserver/custom_resources/custom_version.hpp"
#include "policies/apiserver/printing/table.hpp"
#include "policies/apiserver/registry/kind.hpp"
#include <fmt/format.h>

namespace troupe::actors::apiserver {

namespace {

using representation = policies::routing::representation;

std::shared_ptr<const std::string> bytes(std::string text) {
  return std::make_shared<const std::string>(std::move(text));
}

api::json::object list_metadata(const reply& r) {
  api::json::object out{{"resourceVersion", std::to_string(r.revision)}};
  if (!r.continue_token.empty()) out["continue"] = r.continue_token;
  if (r.remaining > 0) out["remainingItemCount"] = r.remaining;
  return out;
}

api::json::object metadata_only(const api::object& object, bool beta) {
  return {{"kind", "PartialObjectMetadata"}, {"apiVersion", beta ? "meta.k8s.io/v1beta1" : "meta.k8s.io/v1"},
          {"metadata", object.metadata()}};
}

std::shared_ptr<const std::string> table_of(const reply& r, bool is_list, const policies::schema::descriptor& type,
                                            const rendering& how, api::time_point now) {
  namespace printing = policies::printing;
  auto include = printing::parse_include_object(how.include_object);
  if (!include) return bytes(api::json::serialize(include.error().document()));
  printing::table_request request{how.form.beta ? "v1beta1" : "v1", *include, now,
                                  policies::kinds::of(type.gvk).columns};
  if (type.custom) {
    auto& own = policies::custom_resources::version_of(type).columns();
    request.shown = &own.heads();
    request.cells = [&own](const printing::row& of) { return own.cells(of); };
  }
  const auto head = how.columns ? printing::head::with_columns : printing::head::without_columns;
  if (!is_list) return bytes(api::table_text(printing::table_of_event(type.gvk, r.object->body(), request, head)));
  std::vector<api::object_ptr> objects(r.items.begin(), r.items.end());
  return bytes(api::table_text(printing::table_of_list(
    type.gvk, objects, {std::to_string(r.revision), r.continue_token, r.remaining}, request)));
}

std::shared_ptr<const std::string> metadata_list(const reply& r, const rendering& how) {
  auto out = fmt::format(R"({{"kind":"PartialObjectMetadataList","apiVersion":"meta.k8s.io/{}","metadata":{},"items":[)",
                         how.form.beta ? "v1beta1" : "v1", api::json::serialize(list_metadata(r)));
  for (auto& item : r.items) {
    if (&item != r.items.data()) out += ',';
    out += api::document_text(metadata_only(*item, how.form.beta));
  }
  return bytes(std::move(out) + "]}\n");
}

std::shared_ptr<const std::string> metadata_protobuf(const reply& r, bool is_list) {
  api::json::array items;
  for (auto& item : r.items) items.push_back(metadata_only(*item, false));
  const auto document = is_list ? api::json::object{{"kind", "PartialObjectMetadataList"},
                                                    {"apiVersion", "meta.k8s.io/v1"},
                                                    {"metadata", list_metadata(r)},
                                                    {"items", std::move(items)}}
                                : metadata_only(*r.object, false);
  const auto name = fmt::format("io.k8s.apimachinery.pkg.apis.meta.v1.{}", api::string_at(document, {"kind"}));
  return bytes(policies::schema::encode_protobuf(document, *policies::schema::registry::builtin().type(name)));
}

} // namespace

policies::routing::list_encoder encoder_of(const reply& r, const policies::schema::descriptor& type,
                                           const rendering& how) {
  return {
      type, how.form.bytes == representation::encoding::protobuf, list_metadata(r), {r.items.begin(), r.items.end()}};
}

std::shared_ptr<const std::string> render(const reply& r, const policies::schema::descriptor* type, bool is_list,
                                          const rendering& how, api::time_point now) {
  bool protobuf = how.form.bytes == representation::encoding::protobuf;
  if (!r.ok() || !type || (r.object && r.object->kind() == "Status"))
    return protobuf ? bytes(policies::schema::encode_protobuf(
                          r.object->body(), *policies::schema::registry::builtin().type({"", "v1", "Status"})))
                    : r.object->encoded();
  if (how.form.what == representation::shape::table && (is_list || r.object->kind() == type->gvk.kind))
    return table_of(r, is_list, *type, how, now);
  if (how.form.what == representation::shape::partial_metadata) {
    if (protobuf) return metadata_protobuf(r, is_list);
    if (is_list) return metadata_list(r, how);
    return bytes(api::document_text(metadata_only(*r.object, how.form.beta)));
  }
  if (is_list) return bytes(encoder_of(r, *type, how).all());
  if (!protobuf) return r.object->encoded();
  auto& types = policies::schema::registry::builtin();
  auto kind = api::group_version_kind::parse(r.object->api_version(), r.object->kind());
  auto* object_type = types.type(kind);
  return object_type ? bytes(policies::schema::encode_protobuf(r.object->body(), *object_type)) : r.object->encoded();
}

std::shared_ptr<const std::string> render_event_object(const object_handle& object,
                                                       const policies::schema::descriptor& type, const rendering& how,
                                                       api::time_point now) {
  return render(reply{.object = object}, &type, false, how, now);
}

net::http::headers answer_headers(std::string_view content_type, const std::vector<std::string>& warnings) {
  net::http::headers out{{"Content-Type", content_type}, {"Cache-Control", "no-cache, private"}};
  for (auto& text : warnings) {
    std::string quoted = "299 - \"";
    for (char c : text) {
      if (c == '"' || c == '\\') quoted += '\\';
      if (static_cast<unsigned char>(c) >= 0x20) quoted += c;
    }
    out.add("Warning", quoted + "\"");
  }
  return out;
}

void set_retry_after(net::http::headers& fields, int code, std::int64_t seconds) {
  if (seconds == 0 && code == 503) seconds = 1;
  if (seconds > 0) fields.set("Retry-After", std::to_string(seconds));
}

void respond_status(const net::http::responder& to, const api::status& s) {
  auto fields = answer_headers("application/json");
  set_retry_after(fields, s.code, s.details.retry_after_seconds);
  to.respond(s.code, std::move(fields), api::json::serialize(s.document()) + '\n');
}

} // namespace troupe::actors::apiserver
