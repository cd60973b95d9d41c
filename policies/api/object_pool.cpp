#include "policies/api/object_pool.hpp"
#include "policies/api/document_memory.hpp"
#include "policies/api/stored_json.hpp"
#include <algorithm>
#include <array>
#include <cmath>

namespace troupe::api {

namespace {

/// Returns the UID of the controller. Events have none, but those with one reason have the same writer and wording.
std::string_view family_of(const json::object& document) {
  for (const auto& owner : list_at(document, {"metadata", "ownerReferences"}))
    if (bool_at(owner, {"controller"})) return string_at(owner, {"uid"});
  return string_at(document, {"reason"});
}

/// An earlier version would stay in memory only to serve as a model.
bool is_version_of(const object& model, const json::object& document) {
  return model.name() == string_at(document, {"metadata", "name"}) &&
         model.ns() == string_at(document, {"metadata", "namespace"});
}

/// Without a model, the copy is complete.
object_ptr copy_of(const json::object& draft, std::size_t bytes, const object_ptr& model, object::source_text source) {
  auto memory = std::make_unique<document_memory>(bytes, model);
  const document_memory::filling here(*memory);
  auto body =
      model ? copy_own_values(draft, model->resident_fields()) : json::object(draft, document_memory::resource());
  return std::make_shared<object>(std::move(body), 0, std::move(memory), source);
}

object_ptr deduplicated(const json::object& draft, object::source_text source) {
  deduplicator values(draft);
  auto memory = std::make_unique<document_memory>(values.bytes());
  const document_memory::filling here(*memory);
  return std::make_shared<object>(values.copy(), 0, std::move(memory), source);
}

} // namespace

// Objects drift from their model, for example in their timestamps. A new model pays off once that has cost as much.
bool object_pool::group::admits(std::size_t whole, std::size_t own) {
  least_own = std::min(least_own, own);
  excess += own - least_own;
  return own < whole * 3 / 4 && excess < whole;
}

object_pool::group& object_pool::group_of(const json::object& document, std::size_t text_size) {
  constexpr std::size_t sweep_min = 64;
  if (groups_.size() >= sweep_at_) {
    std::erase_if(groups_, [](const auto& each) { return each.second.model.expired(); });
    sweep_at_ = 2 * groups_.size() + sweep_min;
  }
  // Size separates the stages of an object's life, such as pending and running pods.
  constexpr double classes_per_doubling = 6;
  const auto size_class = static_cast<std::size_t>(classes_per_doubling * std::log2(static_cast<double>(text_size)));
  return groups_[std::hash<std::string_view>{}(family_of(document)) + size_class];
}

object_ptr object_pool::parse(std::string_view text, std::int64_t revision) {
  if (!shares_) return object::parse(text, revision);
  std::array<unsigned char, 32 << 10> draft_buffer; // NOLINT(cppcoreguidelines-pro-type-member-init)
  json::monotonic_resource scratch(draft_buffer.data(), draft_buffer.size());
  auto parsed = parse_stored(text, &scratch);
  if (!parsed.is_object()) return nullptr;
  auto& draft = parsed.get_object();
  if (revision != 0) ensure_object(draft, {"metadata"})["resourceVersion"] = std::to_string(revision);
  return from_draft(draft, {static_cast<std::uint32_t>(text.size()), false});
}

object_ptr object_pool::copy(const json::object& document, object::source_text source) {
  if (!shares_) return std::make_shared<object>(json::object(document, json::storage_ptr()), 0, nullptr, source);
  json::monotonic_resource scratch;
  json::object draft(document, &scratch);
  return from_draft(draft, source);
}

object_ptr object_pool::from_draft(json::object& draft, object::source_text source) {
  // A CRD cannot refer to a schema, so it repeats the schema wherever the type is used.
  if (!source.partial && string_at(draft, {"kind"}) == "CustomResourceDefinition") return deduplicated(draft, source);
  auto& similar = group_of(draft, source.partial ? 1 : source.bytes);
  auto model = similar.model.lock();
  if (model && is_version_of(*model, draft)) model = nullptr;
  const auto [whole, own] = borrow_values(draft, model ? &model->resident_fields() : nullptr);
  if (model && similar.admits(whole, own)) return copy_of(draft, own, model, source);
  auto complete = copy_of(draft, whole, nullptr, source);
  similar = {.model = complete};
  return complete;
}

} // namespace troupe::api
