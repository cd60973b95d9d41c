#include "policies/apiserver/webhooks/admission_review.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/patch/json_patch.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/apiserver/validation/webhook_client.hpp"
#include "policies/framework/events/causes.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/encoding.hpp"
#include <fmt/format.h>
#include <ranges>

namespace troupe::policies::webhooks {

namespace {

namespace json = api::json;

api::status denial(std::string_view webhook_name, const json::object& response) {
  constexpr std::int64_t least = 400, most = 599;
  api::status out;
  const auto code = api::int_at(response, {"status", "code"});
  out.code = static_cast<int>(code < least || code > most ? least : code);
  out.reason = api::string_at(response, {"status", "reason"});
  auto why = api::string_at(response, {"status", "message"});
  if (why.empty()) why = out.reason;
  out.message = fmt::format(R"(admission webhook "{}" denied the request{}{})", webhook_name,
                            why.empty() ? " without explanation" : ": ", why);
  out.details.name = api::string_at(response, {"status", "details", "name"});
  out.details.group = api::string_at(response, {"status", "details", "group"});
  out.details.kind = api::string_at(response, {"status", "details", "kind"});
  for (const auto& cause : validation::objects_in(api::array_at(response, {"status", "details", "causes"}))) {
    auto said = [&](std::string_view member) { return std::string(api::string_at(cause, {member})); };
    out.details.causes.push_back({said("reason"), said("message"), said("field")});
  }
  return out;
}

} // namespace

admission_review::admission_review(webhook_ptr hook, const subject& of, const schema::descriptor& version,
                                   const api::object* object, const api::object* old, const std::string& uid)
    : hook_(std::move(hook)), resource_(of.type->resource), type_(&type_of_object(of, version)),
      request_(admission_request(of, version, object, old, uid)) {}

std::optional<verdict> admission_review::without_call(const cel::access_review& review) const {
  auto wanted = hook_->conditions().hold_for(request_, review);
  if (wanted && *wanted) return std::nullopt;
  if (wanted || hook_->fails_open()) return verdict{};
  return verdict{api::forbidden(resource_, api::string_at(request_, {"name"}), wanted.error().message())};
}

routing::destination admission_review::destination() const {
  return routing::destination_of(api::object_at(hook_->declared(), {"clientConfig"}));
}

std::chrono::seconds admission_review::timeout() const {
  return std::chrono::seconds(api::int_at(hook_->declared(), {"timeoutSeconds"}));
}

std::string admission_review::api_version() const {
  return fmt::format("admission.k8s.io/{}",
                     validation::review_version(api::array_at(hook_->declared(), {"admissionReviewVersions"})));
}

std::string admission_review::request() const {
  return fmt::format(R"({{"kind":"AdmissionReview","apiVersion":"{}","request":{}}})", api_version(),
                     text::valid_utf8(json::serialize(request_)));
}

api::result<api::object_ptr> admission_review::patched(const json::value& operations) const {
  auto& before = request_.at("object");
  if (before.is_null())
    return api::failure(api::internal_error(fmt::format(
        R"(admission webhook "{}" attempted to modify the object, which is not supported for this operation)",
        hook_->name())));
  auto after = patch::apply_json_patch(before, operations);
  if (!after)
    return api::failure(api::internal_error(fmt::format(R"(patch of admission webhook "{}": {})", hook_->name(),
                                                        why_not(before, operations, after.error()).text)));
  auto changed = read_back(before, *after, *type_);
  if (!changed) return api::failure(api::internal_error(changed.error().message()));
  return std::move(*changed);
}

error_or<verdict> admission_review::read(std::string_view answer) const {
  auto review = schema::parse_document(schema::body_format::json, answer);
  if (!review) return tl::unexpected(review.error().message);
  auto* response = api::object_at(*review, {"response"});
  if (!response) return failure("webhook response was absent");
  // Webhooks of the beta version need not say what they answer.
  if (const auto version = api_version(); version.ends_with("/v1")) {
    if (auto sent = api::string_at(request_, {"uid"}), got = api::string_at(*response, {"uid"}); sent != got)
      return failure(fmt::format(R"(expected response.uid="{}", got "{}")", sent, got));
    if (auto got = api::string_at(*review, {"apiVersion"}), kind = api::string_at(*review, {"kind"});
        got != version || kind != "AdmissionReview")
      return failure(
          fmt::format("expected webhook response of {}, Kind=AdmissionReview, got {}, Kind={}", version, got, kind));
    const bool patches = !api::string_at(*response, {"patch"}).empty();
    if (hook_->mutates() && patches == api::string_at(*response, {"patchType"}).empty())
      return failure(patches ? "webhook returned response.patch but not response.patchType"
                             : "webhook returned response.patchType but not response.patch");
  }
  const auto encoded = api::string_at(*response, {"patch"});
  if (!encoded.empty() && !hook_->mutates()) return failure("validating webhook may not return response.patch");
  verdict out;
  for (const auto warning : validation::strings_in(api::array_at(*response, {"warnings"})))
    out.notes.warnings.emplace_back(warning);
  for (const auto [key, value] : api::string_map(api::object_at(*response, {"auditAnnotations"})))
    out.notes.annotations.emplace(fmt::format("{}/{}", hook_->name(), key), value);
  if (!api::bool_at(*response, {"allowed"})) out.refusal = denial(hook_->name(), *response);
  if (out.refusal || encoded.empty()) return out;
  auto operations = schema::parse_document(schema::body_format::json, text::decode_base64(encoded).value_or(""));
  if (!operations || !(operations->is_array() || operations->is_null()))
    return failure("the patch is not a base64-encoded JSON patch");
  if (operations->is_null() || operations->get_array().empty()) return out;
  if (auto changed = patched(*operations))
    out.changed = std::move(*changed);
  else
    out.refusal = std::move(changed.error());
  return out;
}

verdict admission_review::judge(const error_or<std::string>& answer) const {
  auto said = answer ? read(*answer) : tl::unexpected(answer.error());
  if (said) return std::move(*said);
  verdict out;
  if (hook_->fails_open())
    out.notes.annotations.emplace(fmt::format("failed-open.{}.webhook.admission.k8s.io/{}",
                                              hook_->mutates() ? "mutation" : "validating", hook_->name()),
                                  hook_->name());
  else
    out.refusal = api::internal_error(
        fmt::format(R"({} "{}": {}: {})", causes::webhook_call.text, hook_->name(),
                    answer ? "received invalid webhook response" : "failed to call webhook", said.error()));
  return out;
}

api::object_ptr connect_options(const schema::subresource& of, const std::map<std::string, std::string>& query) {
  json::object out{{"kind", of.kind.kind}, {"apiVersion", of.kind.api_version()}};
  for (auto& [name, value] : query) {
    auto* field = of.type->find(name);
    if (!field || out.contains(name)) continue;
    if (field->value.kind == schema::value_kind::string) out[name] = value;
    if (field->value.kind == schema::value_kind::boolean && value != "false" && value != "False" && value != "0")
      out[name] = true;
    if (name != "command") continue;
    auto& words = out[name].emplace_array();
    for (auto word : std::views::split(value, '\0'))
      words.emplace_back(std::string(word.begin(), word.end()));
  }
  return api::object::make(std::move(out));
}

namespace {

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

patch_failure why_not(const api::json::value& object, const api::json::value& operations, const api::status& error) {
  auto* each = operations.if_array();
  if (!each || error.code != 422) return {error.message};
  // The first that fails, by halves: all before `good` apply.
  std::size_t good = 0;
  for (std::size_t bad = each->size(); bad - good > 1;) {
    const auto middle = (good + bad) / 2;
    (patch::apply_json_patch(object, api::json::array(each->begin(), each->begin() + middle)) ? good : bad) = middle;
  }
  const auto operation = api::string_at((*each)[good], {"op"});
  return {fmt::format("{} operation does not apply: {}", operation, api::string_at((*each)[good], {"path"})),
          operation == "test"};
}

} // namespace troupe::policies::webhooks
