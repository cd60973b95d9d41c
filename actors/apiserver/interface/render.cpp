#include "actors/apiserver/interface/render.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/schema/protobuf.hpp"
#include "policies/apiserver/custom_resources/custom_version.hpp"
#include "policies/apiserver/printing/table.hpp"
#include "policies/apiserver/registry/kind.hpp"
#include "policies/apiserver/routing/list_encoder.hpp"

namespace troupe::actors::apiserver {

namespace {

using representation = policies::routing::representation;

std::shared_ptr<const std::string> bytes(std::string text) {
  return std::make_shared<const std::string>(std::move(text));
}

api::json::object list_metadata(const reply& r, const rendering& how) {
  api::json::object out{{"resourceVersion", std::to_string(r.revision)}};
  if (!r.continue_token.empty()) out["continue"] = r.continue_token;
  if (r.remaining > 0) out["remainingItemCount"] = r.remaining;
  if (!how.shard_selector.empty()) out["shardInfo"].emplace_object()["selector"] = how.shard_selector;
  return out;
}

policies::printing::table_request table_request_of(const policies::schema::descriptor& type, const rendering& how,
                                                   api::time_point now) {
  namespace printing = policies::printing;
  if (how.form.what != representation::shape::table) return {};
  printing::table_request request{how.form.beta ? "v1beta1" : "v1", how.include_object, now,
                                  policies::kinds::of(type.gvk).columns};
  if (type.custom) {
    auto& own = policies::custom_resources::version_of(type).columns();
    request.shown = &own.heads();
    request.cells = [&own](const printing::row& of) { return own.cells(of); };
  }
  return request;
}

std::string whole_list(policies::routing::list_encoder encoder, const std::vector<object_handle>& items) {
  std::string out;
  for (const auto& item : items) encoder.append(out, *item);
  out.insert(0, encoder.head(out.size()));
  out += encoder.tail();
  return out;
}

std::string partial_metadata(const api::object& object, const representation& form) {
  namespace schema = policies::schema;
  if (form.bytes == representation::encoding::protobuf) {
    static const auto& type = *schema::registry::builtin().type({"meta.k8s.io", "v1", "PartialObjectMetadata"});
    return schema::in_envelope("meta.k8s.io/v1", type.kind, schema::encode_message(object.body(), type));
  }
  std::string out;
  api::append_partial_metadata(out, object.metadata(), form.beta ? "v1beta1" : "v1");
  return out;
}

} // namespace

policies::routing::list_encoder encoder_of(const reply& r, const policies::schema::descriptor& type,
                                           const rendering& how, api::time_point now) {
  return {type, how.form, list_metadata(r, how), table_request_of(type, how, now)};
}

std::shared_ptr<const std::string> render(const reply& r, const policies::schema::descriptor* type, bool is_list,
                                          const rendering& how, api::time_point now) {
  namespace schema = policies::schema;
  if (r.ok() && type && !(r.object && r.object->kind() == "Status" && r.object->api_version() == "v1")) {
    using policies::printing::head;
    if (is_list) return bytes(whole_list(encoder_of(r, *type, how, now), r.items));
    if (how.form.what == representation::shape::partial_metadata) return bytes(partial_metadata(*r.object, how.form));
    if (how.form.what == representation::shape::table && r.object->kind() == type->gvk.kind)
      return bytes(policies::printing::table_of_event(type->gvk, r.object->body(), table_request_of(*type, how, now),
                                  how.columns ? head::with_columns : head::without_columns));
  }
  const auto& object = *r.object;
  if (how.form.bytes != representation::encoding::protobuf) return object.encoded();
  const auto* fields =
      schema::registry::builtin().type(api::group_version_kind::parse(object.api_version(), object.kind()));
  if (!fields) return object.encoded();
  const auto message = object.encoded_message([&] { return schema::encode_message(object.body(), *fields); });
  return bytes(schema::in_envelope(object.api_version(), object.kind(), *message));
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
