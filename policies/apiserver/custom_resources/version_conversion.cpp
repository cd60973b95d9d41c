#include "policies/apiserver/custom_resources/version_conversion.hpp"
#include "policies/api/document_text.hpp"
#include "policies/apiserver/custom_resources/custom_version.hpp"
#include "policies/apiserver/custom_resources/structural.hpp"
#include "policies/apiserver/validation/fields.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/apiserver/validation/webhook_client.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::custom_resources {

namespace {

const json::object& conversion_of(const schema::descriptor& type) {
  return validation::object_or_empty(version_of(type).definition().spec(), {"conversion"});
}

bool is_in_version(const schema::descriptor& type, const json::object& body) {
  const auto said = api::string_at(body, {"apiVersion"});
  return said.substr(said.find('/') + 1) == type.gvk.version;
}

/// Kubernetes applies the schema of the version that an object is stored in, before it converts the object.
json::object with_stored_schema(const schema::descriptor& type, json::object body) {
  const auto* version = version_of(type).sibling(api::string_at(body, {"apiVersion"}));
  if (!version || !version->is_stored() || is_settled(body, version->root())) return body;
  return schema::to_wire(body, version->type());
}

/// Of metadata a webhook may change labels and annotations; all else is as it was.
error_or<json::object> accept_converted(const schema::descriptor& to, const api::object& original,
                                        const json::value& converted) {
  if (auto said = api::string_at(converted, {"apiVersion"}); said != to.gvk.api_version())
    return failure(fmt::format("invalid groupVersion (expected {}, received {})", to.gvk.api_version(), said));
  if (auto said = api::string_at(converted, {"kind"}); said != original.kind())
    return failure(fmt::format("invalid kind (expected {}, received {})", original.kind(), said));
  for (auto name : {"name", "namespace", "uid"})
    if (auto was = api::string_at(original.metadata(), {name}), is = api::string_at(converted, {"metadata", name});
        was != is)
      return failure(fmt::format("must have the same {}: {} != {}", name, was, is));
  json::object out(converted.get_object(), json::storage_ptr());
  auto& metadata = out["metadata"].emplace_object();
  metadata = original.metadata();
  for (auto name : {"labels", "annotations"}) {
    metadata.erase(name);
    if (auto* members = api::object_at(converted, {"metadata", name})) metadata[name] = *members;
  }
  api::field_errors errors;
  validation::report complaints(errors);
  validation::check_labels(complaints, validation::field_path("metadata.labels"), api::object_at(metadata, {"labels"}));
  validation::check_annotations(complaints, validation::field_path("metadata.annotations"),
                                api::object_at(metadata, {"annotations"}));
  if (!errors.empty()) return tl::unexpected(errors.front().field + ": " + errors.front().message());
  auto conformed = prune(std::move(out), version_of(to).root());
  if (!conformed) return tl::unexpected(conformed.error());
  return std::move(conformed->body);
}

} // namespace

bool needs_webhook(const schema::descriptor& to, const json::object& body) noexcept {
  return to.custom && !is_in_version(to, body) && api::string_at(conversion_of(to), {"strategy"}) == "Webhook";
}

bool has_converted_managers(const schema::descriptor& type, const api::object& object) {
  return type.custom && std::ranges::any_of(api::list_at(object.metadata(), {"managedFields"}), [&](const auto& entry) {
           return entry.is_object() && needs_webhook(type, entry.get_object());
         });
}

json::object in_version_of(const schema::descriptor& to, json::object body) {
  if (!is_in_version(to, body)) body = with_stored_schema(to, std::move(body));
  body["apiVersion"] = to.gvk.api_version();
  if (version_of(to).is_stored()) return schema::to_wire(body, *to.type);
  // An object with malformed embedded metadata must stay readable.
  if (auto pruned = prune(body, version_of(to).root())) return std::move(pruned->body);
  return body;
}

api::object_ptr in_version_of(const schema::descriptor& to, const api::object_ptr& object) {
  if (is_in_version(to, object->body()) && is_settled(object->body(), version_of(to).root())) return object;
  return api::object::make(in_version_of(to, json::object(object->body(), json::storage_ptr())));
}

conversion_review::conversion_review(schema::descriptor_ptr to, std::vector<api::object_ptr> objects, std::string uid,
                                     bool apply_defaults)
    : to_(std::move(to)), objects_(std::move(objects)), uid_(std::move(uid)) {
  for (std::size_t i = 0; i < objects_.size(); ++i) {
    auto& object = objects_[i];
    if (!object || !needs_webhook(*to_, object->body())) continue;
    sent_.push_back(i);
    if (apply_defaults)
      object = api::object::make(with_stored_schema(*to_, json::object(object->body(), json::storage_ptr())));
  }
}

routing::destination conversion_review::destination() const {
  return routing::destination_of(api::object_at(conversion_of(*to_), {"webhook", "clientConfig"}));
}

std::string conversion_review::request() const {
  auto out = fmt::format(
      R"({{"kind":"ConversionReview","apiVersion":"apiextensions.k8s.io/{}","request":{{"uid":"{}","desiredAPIVersion":"{}","objects":[)",
      validation::review_version(api::array_at(conversion_of(*to_), {"webhook", "conversionReviewVersions"})), uid_,
      to_->gvk.api_version());
  for (auto place : sent_)
    out.append(place == sent_.front() ? "" : ",").append(api::document_text(objects_[place]->body()));
  return out + "]}}";
}

error_or<std::vector<api::object_ptr>> conversion_review::read(std::string_view answer) const {
  constexpr schema::decode_limits of_lists{.bytes_max = 1U << 30U, .values_max = 100'000'000};
  auto review = schema::parse_document(schema::body_format::json, answer, of_lists);
  if (!review) return failure("failed: " + review.error().message);
  auto* response = api::object_at(*review, {"response"});
  if (!response) return failure("failed: no response provided");
  if (auto uid = api::string_at(*response, {"uid"}); uid != uid_)
    return failure(fmt::format(R"(failed: expected response.uid="{}", got "{}")", uid_, uid));
  if (auto status = api::string_at(*response, {"result", "status"}); status != "Success") {
    const auto otherwise = fmt::format("response.result.status was '{}', not 'Success'", status);
    return failure(fmt::format("failed: {}", api::string_at(*response, {"result", "message"}, otherwise)));
  }
  auto* converted = api::array_at(*response, {"convertedObjects"});
  if (!converted || converted->size() != sent_.size())
    return failure(fmt::format("returned {} objects, expected {}", converted ? converted->size() : 0, sent_.size()));
  auto out = objects_;
  for (std::size_t i = 0; i < sent_.size(); ++i) {
    auto body = accept_converted(*to_, *objects_[sent_[i]], (*converted)[i]);
    if (!body) return failure(fmt::format("returned invalid converted object at index {}", i), body.error());
    out[sent_[i]] = api::object::make(std::move(*body));
  }
  return out;
}

api::result<std::vector<api::object_ptr>> conversion_review::objects(const error_or<std::string>& answer) const {
  auto out = answer ? read(*answer) : failure("failed", answer.error());
  if (out) return std::move(*out);
  auto& first = *objects_[sent_.front()];
  api::status refusal;
  refusal.message =
      fmt::format("conversion webhook for {}, Kind={} {}", first.api_version(), first.kind(), out.error());
  return api::failure(std::move(refusal));
}

} // namespace troupe::policies::custom_resources
