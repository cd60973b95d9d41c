#include "policies/apiserver/pipeline/write.hpp"
#include "policies/api/schema/disabled.hpp"
#include "policies/apiserver/admission/chain.hpp"
#include "policies/apiserver/custom_resources/custom_version.hpp"
#include "policies/apiserver/interface/missing.hpp"
#include "policies/apiserver/managed_fields/track.hpp"
#include "policies/apiserver/strategy/deletion.hpp"
#include "policies/apiserver/warnings/warnings.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/json_size.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <iterator>

namespace troupe::policies::pipeline {

namespace {

namespace json = api::json;

admission::request admission_request(const write_context& ctx, admission::operation what, json::object* body,
                                     const json::object* old) {
  admission::request req;
  req.what = what;
  req.by = ctx.by;
  req.resource = ctx.type.resource;
  req.kind = ctx.type.storage_kind;
  req.subresource = ctx.subresource;
  req.ns = ctx.ns;
  req.name = ctx.name;
  if (req.name.empty() && body) req.name = api::string_at(*body, {"metadata", "name"});
  req.object = body;
  req.old = old;
  req.dry_run = ctx.dry_run;
  req.now = ctx.now;
  req.random = &ctx.random;
  req.notes = ctx.notes;
  req.disabled_plugins = ctx.disabled_plugins;
  req.profile = ctx.profile;
  req.tolerations = ctx.tolerations;
  if (ctx.may) req.may = &ctx.may;
  return req;
}

api::result<void> settle_namespace(const write_context& ctx, json::object& metadata) {
  return take_namespace(ctx.type, ctx.ns, metadata);
}

/// The name of the URL counts, too, and a body must repeat it.
api::result<void> check_name(const write_context& ctx, std::string_view given) {
  if (given == ctx.name) return {};
  return api::failure(api::bad_request(
      given.empty()
          ? fmt::format("the name of the object ({} based on URL) was undeterminable: name must be provided", ctx.name)
          : fmt::format("the name of the object ({}) does not match the name on the URL ({})", given, ctx.name)));
}

api::status conflicting_uid(const write_context& ctx, std::string_view wanted, std::string_view there) {
  return api::conflict(
      ctx.type.resource, ctx.name,
      fmt::format("Precondition failed: UID in precondition: {}, UID in object meta: {}", wanted, there));
}

api::status missing_resource_version(const write_context& ctx) {
  return api::invalid(
      ctx.type.gvk.group, ctx.type.gvk.kind, ctx.name,
      {{api::field_error_type::invalid, "metadata.resourceVersion", "0", "must be specified for an update"}});
}

/// A custom resource has none of the rules of a built-in kind that may have its name.
const kinds::kind& kind_of(const write_context& ctx) {
  static const kinds::kind plain;
  return ctx.type.custom ? plain : kinds::of(ctx.type.storage_kind);
}

/// The rules of the type in the form that they are for, and documents in that form.
struct judgement {
  const write_context& ctx;
  const kinds::kind& asked = kinds::of(ctx.type.gvk);
  const validation::rules& rules = (asked.valid_as_served ? asked : kinds::of(ctx.type.storage_kind)).valid;

  [[nodiscard]] bool converts() const { return asked.valid_as_served && ctx.type.convert; }
  [[nodiscard]] api::field_errors of_new(const json::object& body) const {
    auto where = ctx.type.namespaced ? validation::scope::namespaced : validation::scope::cluster;
    if (!converts()) return validation::validate_create(rules, where, body);
    return validation::validate_create(rules, where, ctx.type.convert->to_served(body));
  }
  [[nodiscard]] api::field_errors of_update(const json::object& body, const json::object& old) const {
    if (!converts()) return validation::validate_update(rules, body, old);
    return validation::validate_update(rules, ctx.type.convert->to_served(body), ctx.type.convert->to_served(old));
  }
};

api::field_errors errors_in(const write_context& ctx, const json::object& body, const json::object* old) {
  if (ctx.type.custom) return custom_resources::version_of(ctx.type).validate(body, old);
  const judgement by{ctx};
  if (!old) return by.of_new(body);
  if (ctx.subresource == "status") return validation::validate_status_update(by.rules, body, *old);
  // Through their subresource ephemeral containers change a pod in a way that an update of it may not.
  if (ctx.subresource == "ephemeralcontainers") return validation::validate_ephemeral_containers(body, *old);
  if (ctx.subresource == "resize") return validation::validate_resize(body, *old);
  return by.of_update(body, *old);
}

/// Before admission: what the server fills in belongs to nobody.
void note_owner(const write_context& ctx, const json::object* old, json::object& body) {
  if (!ctx.manager.empty()) managed_fields::track({ctx.manager, ctx.subresource, ctx.now}, ctx.type, old, body);
}

void drop_double_owners(const write_context& ctx, json::object& body) {
  auto said = warnings::drop_double_owners(body);
  if (!said.empty() && ctx.notes) ctx.notes->warnings.push_back(std::move(said));
}

void drop_disabled_fields(const write_context& ctx, const api::group_version_kind& kind, json::object& body,
                          const api::object* old) {
  if (ctx.type.custom) return;
  const auto paths = schema::drop_disabled(kind, body, old ? &old->body() : nullptr);
  if (!ctx.advise || !ctx.notes) return;
  for (const auto& path : paths)
    ctx.notes->warnings.push_back(schema::disabled_field_warning(path));
}

/// What the sender should know of a valid object.
void advise(const write_context& ctx, const json::object& body, const json::object* old) {
  if (!ctx.advise || !ctx.notes) return;
  auto& type = ctx.type.storage_kind;
  auto& kind = kinds::of(type);
  auto add = [&](std::vector<std::string> texts) {
    auto& all = ctx.notes->warnings;
    all.insert(all.end(), std::make_move_iterator(texts.begin()), std::make_move_iterator(texts.end()));
  };
  if (ctx.type.custom) return add(custom_resources::finalizer_warnings(body, old));
  if (kind.advice_of_host) add({kind.advice_of_host(ctx.host, body)});
  if (!old)
    add(warnings::on_create(kind.warn, body));
  else if (ctx.subresource.empty())
    add(warnings::on_update(kind.warn, body, *old));
  else if (ctx.subresource == "status")
    add(warnings::about_status(type, body));
  if (ctx.subresource.empty() || ctx.subresource == "ephemeralcontainers")
    add(coverage::told_on_write(type.kind, body, old));
}

api::result<void> begin_create(const write_context& ctx, json::object& metadata) {
  if (ctx.type.custom && custom_resources::version_of(ctx.type).definition().deleting())
    return api::failure(api::forbidden(ctx.type.resource, ctx.name,
                                       "create not allowed while custom resource definition is terminating"));
  if (auto ok = settle_namespace(ctx, metadata); !ok) return ok;
  // By PUT the URL names the object.
  if (!ctx.name.empty())
    if (auto ok = check_name(ctx, api::string_at(metadata, {"name"})); !ok) return ok;
  metadata.erase("resourceVersion");
  return {};
}

api::result<void> begin_update(const write_context& ctx, json::object& metadata, const api::object& old) {
  if (auto ok = settle_namespace(ctx, metadata); !ok) return ok;
  if (auto ok = check_name(ctx, api::string_at(metadata, {"name"})); !ok) return ok;
  if (auto uid = api::string_at(metadata, {"uid"}); !uid.empty() && uid != old.uid())
    return api::failure(conflicting_uid(ctx, uid, old.uid()));
  auto revision = api::string_at(metadata, {"resourceVersion"});
  bool versioned = !revision.empty() && revision != "0";
  const bool guarded = ctx.subresource.empty() || (ctx.type.custom && ctx.subresource == "status");
  if (!versioned && !ctx.type.unconditional_update && guarded) return api::failure(missing_resource_version(ctx));
  if (versioned && revision != api::string_at(old.metadata(), {"resourceVersion"}))
    return api::failure(api::conflict(ctx.type.resource, ctx.name));
  metadata["resourceVersion"] = api::string_at(old.metadata(), {"resourceVersion"});
  return {};
}

/// An object that a host with more memory has stored can still be edited and finalized.
api::result<void> check_weight(const write_context& ctx, const json::object& body, const api::object* old) {
  constexpr std::size_t edit_weight = 256;
  const auto weight = text::json_weight(body);
  if (weight <= ctx.weight_max || (old && weight <= text::json_weight(old->body()) + edit_weight)) return {};
  return api::failure(api::request_entity_too_large(
      "the object has too many fields and list items for the memory of this API server; split it, or give the node "
      "more memory"));
}

void set_defaults(const write_context& ctx, json::object& body) {
  if (auto fill = kind_of(ctx).defaults) fill(body);
}

/// Who asks and for what stays the same through all steps: only the object is another one at each.
admission::request& request_of(const write_context& ctx, json::object& body, const api::object* old) {
  auto what = old ? admission::operation::update : admission::operation::create;
  auto* before = old ? &old->body() : nullptr;
  if (!ctx.asked) return ctx.asked.emplace(admission_request(ctx, what, &body, before));
  auto& req = *ctx.asked;
  req.what = what;
  req.object = &body;
  req.old = before;
  req.name = ctx.name.empty() ? api::string_at(body, {"metadata", "name"}) : std::string_view(ctx.name);
  return req;
}

} // namespace

api::result<void> take_namespace(const schema::descriptor& type, std::string_view ns, json::object& metadata) {
  auto given = api::string_at(metadata, {"namespace"});
  if (!type.namespaced) {
    metadata.erase("namespace");
    return {};
  }
  if (!given.empty() && given != ns)
    return api::failure(
        api::bad_request("the namespace of the provided object does not match the namespace sent on the request"));
  metadata["namespace"] = ns;
  return {};
}

api::result<void> begin(const write_context& ctx, json::object& body, const api::object* old) {
  if (auto ok = check_weight(ctx, body, old); !ok) return ok;
  drop_double_owners(ctx, body);
  auto& metadata = api::ensure_object(body, {"metadata"});
  if (auto ok = old ? begin_update(ctx, metadata, *old) : begin_create(ctx, metadata); !ok) return ok;
  set_defaults(ctx, body);
  note_owner(ctx, old ? &old->body() : nullptr, body);
  return {};
}

std::vector<admission::reference> references_of(const write_context& ctx, json::object& body, const api::object* old) {
  return admission::references_of(request_of(ctx, body, old));
}

std::vector<admission::reference> references_beyond(const write_context& ctx, json::object& body,
                                                    const api::object* old) {
  return admission::references_beyond(request_of(ctx, body, old), ctx.view);
}

api::result<void> mutate(const write_context& ctx, json::object& body, const api::object* old) {
  auto& req = request_of(ctx, body, old);
  return admission::mutate(req, ctx.view);
}

api::result<void> mutate_again(const write_context& ctx, json::object& body, const api::object* old) {
  if (auto ok = settle_namespace(ctx, api::ensure_object(body, {"metadata"})); !ok) return ok;
  set_defaults(ctx, body);
  return mutate(ctx, body, old);
}

void prepare(const write_context& ctx, json::object& body, const api::object* old) {
  auto& kind = kind_of(ctx);
  const strategy::context drawn{ctx.now, ctx.random};
  drop_disabled_fields(ctx, ctx.type.storage_kind, body, old);
  if (old) return strategy::prepare_for_update(ctx.type, kind.prepare, ctx.subresource, body, old->body(), drawn);
  // Admission may have added parts that have defaults of their own, as the token volume.
  set_defaults(ctx, body);
  strategy::prepare_for_create(ctx.type, kind.prepare, body, drawn);
  if (kind.sent_by) kind.sent_by(ctx.by, body);
}

api::result<update_outcome> check(const write_context& ctx, json::object& body, const api::object* old) {
  auto& kind = kind_of(ctx);
  auto* before = old ? &old->body() : nullptr;
  auto errors = errors_in(ctx, body, before);
  if (errors.empty() && kind.ask_host && ctx.subresource.empty()) kind.ask_host(ctx.host, body, errors);
  if (!errors.empty()) {
    auto name = old ? std::string_view(ctx.name) : api::string_at(body, {"metadata", "name"});
    return api::failure(api::invalid(ctx.type.storage_kind.group, ctx.type.storage_kind.kind, name, errors));
  }
  auto& req = request_of(ctx, body, old);
  if (auto ok = admission::check(req, ctx.view); !ok) return api::failure(ok.error());
  advise(ctx, body, before);
  if (!old) return update_outcome::store;
  if (strategy::finished(ctx.type.storage_kind, body)) return update_outcome::remove;
  return strategy::unchanged(ctx.type, body, *before) ? update_outcome::unchanged : update_outcome::store;
}

api::result<std::vector<admission::quota_charge>> charge(const write_context& ctx, json::object& body,
                                                         const api::object* old) {
  return admission::charge_quota(request_of(ctx, body, old), ctx.view);
}

api::result<void> admit(const write_context& ctx, json::object& body) {
  if (ctx.subresource == "token")
    drop_disabled_fields(ctx, {"authentication.k8s.io", "v1", "TokenRequest"}, body, nullptr);
  auto& req = request_of(ctx, body, nullptr);
  if (auto ok = admission::mutate(req, ctx.view); !ok) return ok;
  return admission::check(req, ctx.view);
}

api::result<void> check_delete(const write_context& ctx, const api::object& current) {
  auto req = admission_request(ctx, admission::operation::remove, nullptr, &current.body());
  if (auto ok = admission::mutate(req, ctx.view); !ok) return ok;
  return admission::check(req, ctx.view);
}

json::object to_served(const schema::descriptor& type, const api::object& stored) {
  if (type.convert) return type.convert->to_served(stored.body());
  return stored.body();
}

json::object to_stored(const schema::descriptor& type, json::object served) {
  if (type.convert) return type.convert->to_stored(std::move(served));
  return served;
}

std::chrono::nanoseconds retry_timeout(std::string_view option) {
  constexpr std::chrono::nanoseconds limit = std::chrono::seconds(34); // kube-apiserver's limit for a write
  const auto requested = text::parse_duration(option);
  return requested && requested->count() > 0 ? std::min(*requested, limit) : limit;
}

std::chrono::microseconds conflict_backoff(int conflicts, int immediate, std::uint64_t random) {
  if (conflicts <= immediate) return {};
  // The limit is low, because new writers do not wait, and later writes of the object queue behind this one.
  const auto range = queueing::backoff_delay<std::uint64_t>(1000, 32'000, conflicts - immediate);
  return std::chrono::microseconds(1 + random % range);
}

} // namespace troupe::policies::pipeline
