#include "policies/apiserver/managed_fields/track.hpp"
#include "policies/apiserver/managed_fields/entries.hpp"
#include "policies/apiserver/managed_fields/field_set.hpp"
#include "policies/apiserver/managed_fields/rules.hpp"
#include "policies/apiserver/managed_fields/versions.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>

namespace troupe::policies::managed_fields {

namespace {

constexpr std::string_view member = "managedFields";
/// Objects whose entries would be larger than this have none.
constexpr std::size_t entries_bytes_max = 1 << 20;

/// What one write changes, in the versions that the entries have.
class written {
public:
  written(const author& by, const schema::descriptor& type, const json::object* live, const json::object& body,
          conversion_cache* conversions)
      : by_(by), type_(type), live_(live), body_(body), conversions_(conversions), own_version_(type.gvk.api_version()),
        own_(compare_in(type)) {}

  [[nodiscard]] const std::string& own_version() const noexcept { return own_version_; }
  [[nodiscard]] const differences& own() const noexcept { return own_; }

  /// Null where the version is not served any more.
  const differences* in(std::string_view version) {
    if (version == own_version_) return &own_;
    auto* other = in_version(type_, version);
    if (!other) return nullptr;
    auto at = others_.find(version);
    if (at == others_.end())
      at = others_.emplace(version, needs_conversion() ? compare_converted(version) : compare_in(*other)).first;
    return &at->second;
  }

private:
  /// Metadata has the same fields in all versions, so removing a finalizer does not wait for a webhook.
  [[nodiscard]] bool needs_conversion() const {
    const auto is_content = [](const field_node& node) { return node.element != "f:metadata"; };
    return conversions_ && live_ &&
           (std::ranges::any_of(own_.changed.nodes, is_content) || std::ranges::any_of(own_.removed.nodes, is_content));
  }

  [[nodiscard]] differences compare_converted(std::string_view version) const {
    const auto before = conversions_->convert(*live_, own_version_, version);
    const auto after = conversions_->convert(body_, own_version_, version);
    if (!before || !after) return {};
    return ownable(compare(*before, *after, shape::of(*conversions_->type_in(version).type)), type_);
  }

  [[nodiscard]] differences compare_in(const schema::descriptor& type) const {
    const auto as = shape::of(*type.type);
    differences out;
    if (!live_)
      out = type.convert ? compare(nothing(type), served(type, body_), as) : compare(nothing(type), body_, as);
    else if (type.convert)
      out = compare(served(type, *live_), served(type, body_), as);
    else
      out = compare(*live_, body_, as);
    return ownable(std::move(out), type);
  }

  [[nodiscard]] differences ownable(differences out, const schema::descriptor& type) const {
    for (auto* half : {&out.changed, &out.removed}) {
      keep_settable(*half, type, by_.subresource);
      drop_ownerless(*half);
    }
    return out;
  }

  const author& by_;
  const schema::descriptor& type_;
  const json::object* live_;
  const json::object& body_;
  conversion_cache* conversions_;
  std::string own_version_;
  differences own_;
  std::map<std::string, differences, std::less<>> others_;
};

/// The entries that a write begins with: those that it brings, or those that are there. Takes them out of the body.
json::array begin_entries(const author& by, const json::object* live, json::object& metadata) {
  auto* old = live ? api::array_at(*live, {"metadata", member}) : nullptr;
  json::array out;
  bool reset = false;
  if (auto* value = metadata.if_contains(member); value && value->is_array() && by.subresource.empty()) {
    auto& given = value->get_array();
    auto* only = given.size() == 1 ? given[0].if_object() : nullptr;
    reset = given.empty() || (only && only->empty());
    // Most clients send back what they have read.
    for (auto& entry : given)
      if (auto* each = entry.if_object(); each && each->contains("fieldsV1")) (void)fields_text_of(*each);
    if (!reset && old && text::equal_json(given, *old))
      out = std::move(given);
    else if (auto read = reset ? std::nullopt : read_entries(given))
      out = write_entries(*read);
  }
  metadata.erase(member);
  return !reset && out.empty() && old ? *old : out;
}

/// Brings one entry up to date; false if nothing is left of it.
bool revise(json::object& entry, const differences& changes, bool own) {
  auto& text = fields_text_of(entry);
  const auto changed = count_common(text, changes.changed);
  if (changed == (own ? changes.changed.size() : 0) && count_common(text, changes.removed) == 0) return true;
  auto fields = from_text(text);
  if (!fields) return false;
  auto left = without(*fields, changes.removed);
  left = own ? joined(left, changes.changed) : without(left, changes.changed);
  text = to_text(left);
  return !left.empty();
}

std::size_t size_of(const json::array& entries) {
  std::size_t out = 0;
  for (auto& entry : entries)
    out += api::string_at(entry, {"fieldsV1"}).size();
  return out;
}

/// Whether the entries have to be put in order.
bool revise_all(json::array& entries, const author& by, written& changes) {
  auto is_mine = [&](const json::object& entry) {
    return api::string_at(entry, {"manager"}) == by.manager && api::string_at(entry, {"operation"}) == "Update" &&
           api::string_at(entry, {"subresource"}) == by.subresource;
  };
  bool found = changes.own().changed.empty();
  const auto now = found ? std::string() : api::format_time(by.now);
  json::array kept(entries.storage());
  for (auto& each : entries) {
    auto* entry = each.if_object();
    auto* other = entry ? changes.in(api::string_at(*entry, {"apiVersion"})) : nullptr;
    const bool mine = other == &changes.own() && !other->changed.empty() && is_mine(*entry);
    if (!other || !revise(*entry, *other, mine)) continue;
    if (mine) (*entry)["time"] = now;
    found = found || mine;
    kept.push_back(std::move(each));
  }
  entries = std::move(kept);
  if (!found)
    entries.push_back(
        compose_entry({by.manager, false, changes.own_version(), by.subresource, now}, to_text(changes.own().changed)));
  return !changes.own().changed.empty();
}

} // namespace

void track(const author& by, const schema::descriptor& type, const json::object* live, json::object& body,
           conversion_cache* conversions) {
  auto& metadata = api::ensure_object(body, {"metadata"});
  auto entries = begin_entries(by, live, metadata);
  if (entries.empty() && live) return;
  written changes(by, type, live, body, conversions);
  if (!changes.own().empty() && revise_all(entries, by, changes)) {
    limit_entries(entries);
    sort_entries(entries);
  }
  if (!entries.empty() && size_of(entries) <= entries_bytes_max) metadata[member] = std::move(entries);
}

std::string stored_manager(std::string_view name) {
  constexpr std::size_t bytes_max = 128;
  return std::string(text::first_bytes(text::valid_utf8(name), bytes_max));
}

std::string manager_of_agent(std::string_view user_agent) {
  std::string out;
  for (char c : user_agent.substr(0, user_agent.find('/')))
    if (static_cast<unsigned char>(c) >= 0x20 && c != 0x7f) out += c;
  return out.empty() ? "unknown" : stored_manager(out);
}

std::string manager_of_component(std::string_view user) {
  constexpr std::string_view system = "system:", node = "system:node:";
  if (user.starts_with(node)) return "kubelet";
  if (user == "system:admin") return "kube-apiserver";
  return user.starts_with(system) ? std::string(user.substr(system.size())) : manager_of_agent(user);
}

} // namespace troupe::policies::managed_fields
