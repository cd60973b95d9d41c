#include "policies/apiserver/strategy/strategy.hpp"
#include "policies/api/generated_name.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/apiserver/validation/fields.hpp"
#include <algorithm>
#include <utility>

namespace troupe::policies::strategy {

namespace {

const json::object& metadata_of(const json::object& body) { return validation::object_or_empty(body, {"metadata"}); }

/// What no request may change, or what it may leave out.
void keep_system_fields(json::object& metadata, const json::object& old) {
  metadata.erase("selfLink");
  if (api::string_at(metadata, {"uid"}).empty()) take(metadata, old, "uid");
  take(metadata, old, "creationTimestamp");
  if (old.contains("deletionTimestamp")) take(metadata, old, "deletionTimestamp");
  if (!metadata.contains("deletionGracePeriodSeconds")) take(metadata, old, "deletionGracePeriodSeconds");
  take(metadata, old, "generation");
}

} // namespace

bool same(const json::object& a, const json::object& b, std::string_view name) {
  return validation::same_value(a.if_contains(name), b.if_contains(name));
}

void take(json::object& body, const json::object& from, std::string_view name) {
  if (auto* value = from.if_contains(name))
    body[name] = *value;
  else
    body.erase(name);
}

api::result<void> check_creatable(const json::object& body) {
  auto version = api::string_at(body, {"metadata", "resourceVersion"});
  // A text that is no number is no revision: it is dropped like any other system field.
  bool number = !version.empty() && version.find_first_not_of("0123456789") == std::string_view::npos;
  if (!number || version.find_first_not_of('0') == std::string_view::npos) return {};
  return api::failure(api::status{500, "", "resourceVersion should not be set on objects to be created"});
}

void prepare_for_create(const schema::descriptor& type, const hooks& kind, json::object& body, const context& ctx) {
  auto& metadata = api::ensure_object(body, {"metadata"});
  metadata.reserve(metadata.size() + 4);
  for (auto name : {"deletionTimestamp", "deletionGracePeriodSeconds", "selfLink", "resourceVersion", "generation"})
    metadata.erase(name);
  metadata["uid"] = random_uuid(ctx.random);
  metadata["creationTimestamp"] = api::format_time(ctx.now);
  if (api::string_at(metadata, {"name"}).empty())
    if (auto base = std::string(api::string_at(metadata, {"generateName"})); !base.empty())
      metadata["name"] = api::generate_name(base, ctx.random);
  if (type.first_generation > 0) metadata["generation"] = type.first_generation;
  if (type.status_cleared_on_create && type.custom)
    body.erase("status");
  else if (type.status_cleared_on_create)
    body["status"] = type.new_status;
  if (kind.create) kind.create(body, ctx);
}

namespace {

/// Restores all members of `old` except `metadata` and `status`. What the request did not change is not copied again.
void keep_all_but_status(json::object& body, const json::object& old) {
  auto sent = std::exchange(body, json::object());
  if (!sent.contains("status")) sent["status"].emplace_object();
  body.reserve(old.size() + 1);
  for (const auto& [name, stored] : old) {
    auto* const value = sent.if_contains(name);
    if (value && (name == "metadata" || name == "status" || api::identical(*value, stored)))
      body.emplace(name, std::move(*value));
    else
      body.emplace(name, stored);
  }
  for (const auto* const name : {"metadata", "status"})
    if (!old.contains(name)) body.emplace(name, std::move(sent[name]));
}

} // namespace

void prepare_for_update(const schema::descriptor& type, const hooks& kind, std::string_view subresource,
                        json::object& body, const json::object& old, const context& ctx) {
  auto& metadata = api::ensure_object(body, {"metadata"});
  keep_system_fields(metadata, metadata_of(old));
  if (subresource == "status" && type.custom) {
    // The status and its owners, and nothing else.
    const auto sent = std::exchange(body, json::object(old, json::storage_ptr()));
    take(body, sent, "status");
    take(api::ensure_object(body, {"metadata"}), metadata_of(sent), "managedFields");
  } else if (subresource == "status" || subresource == "approval") {
    // The status, and nothing else but metadata.
    keep_all_but_status(body, old);
  } else if (type.status_kept_on_update) {
    take(body, old, "status");
  }
  if (kind.update) kind.update(subresource, body, old, ctx);
  if (subresource != "status" && type.raises_generation(old, body))
    api::set_at(body, {"metadata", "generation"}, api::int_at(old, {"metadata", "generation"}) + 1);
}

namespace {

/// Whether `b` has all members of `a`, but for those that change at every write.
bool covers(const json::object& a, const json::object& b, std::string_view passing) {
  return std::all_of(a.begin(), a.end(),
                     [&](auto& member) { return member.key() == passing || same(a, b, member.key()); });
}

bool same_owners(const json::object& a, const json::object& b) {
  auto *x = api::array_at(a, {"managedFields"}), *y = api::array_at(b, {"managedFields"});
  if (!x || !y) return (!x || x->empty()) && (!y || y->empty());
  return std::equal(x->begin(), x->end(), y->begin(), y->end(), [](auto& one, auto& other) {
    auto *p = one.if_object(), *q = other.if_object();
    return p && q && covers(*p, *q, "time") && covers(*q, *p, "time");
  });
}

bool same_metadata(const json::object& a, const json::object& b) {
  auto lasting = [](auto& member) { return member.key() != "resourceVersion" && member.key() != "managedFields"; };
  for (auto* half : {&a, &b})
    for (auto& member : *half)
      if (lasting(member) && !same(a, b, member.key())) return false;
  return same_owners(a, b);
}

} // namespace

bool unchanged(const schema::descriptor& type, const json::object& body, const json::object& old) {
  const auto& stored = schema::stored_type(type);
  const auto differs = [&](std::string_view name) {
    return name != "metadata" && !schema::equal_at(stored, body, old, {name}, schema::equality::stored);
  };
  for (auto& member : body)
    if (differs(member.key())) return false;
  for (auto& member : old)
    if (!body.contains(member.key()) && differs(member.key())) return false;
  return same_metadata(metadata_of(body), metadata_of(old));
}

} // namespace troupe::policies::strategy
