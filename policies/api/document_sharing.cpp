#include "policies/api/document_memory.hpp"
#include "policies/api/object_pool.hpp"
#include <algorithm>
#include <cstring>

namespace troupe::api {

namespace {

/// Larger objects have a hash table that is linked through their members, so a member cannot be copied bitwise.
/// This is Boost.JSON's private `small_object_size_` in the tested versions.
constexpr std::size_t unhashed_members_max = 18;
/// The header of a table or a string, and the padding that `document_memory` puts before it.
constexpr std::size_t header_bytes = 24;

/// Overwrites `to` without destroying it.
template <class T> void alias(T& to, const T& from) {
  // NOLINTNEXTLINE(bugprone-undefined-memory-manipulation): see the comment in the header.
  std::memcpy(static_cast<void*>(&to), static_cast<const void*>(&from), sizeof(T));
}

/// Returns the member of `model` with this key, which is usually at the same position.
const json::key_value_pair* counterpart(const json::object* model, std::size_t position, std::string_view key) {
  if (!model) return nullptr;
  if (position < model->size() && model->begin()[position].key() == key) return &model->begin()[position];
  const auto* const found = model->find(key);
  return found == model->end() ? nullptr : found;
}

/// A short string is stored inside its value. One that is not has at least twice that capacity.
std::size_t string_bytes(const json::string& text) {
  static const std::size_t inline_max = json::string().capacity();
  return text.size() > inline_max ? header_bytes + std::max(text.size(), 2 * inline_max) : 0;
}

std::size_t table_bytes(const json::object& members) {
  const auto bucket = members.size() > unhashed_members_max ? sizeof(std::uint32_t) : 0;
  return members.empty() ? 0 : header_bytes + members.size() * (sizeof(json::key_value_pair) + bucket);
}

std::size_t table_bytes(const json::array& items) {
  return items.empty() ? 0 : header_bytes + items.size() * sizeof(json::value);
}

bool allocates(const json::value& value) {
  if (value.is_object()) return !value.get_object().empty();
  if (value.is_array()) return !value.get_array().empty();
  return value.is_string() && string_bytes(value.get_string()) > 0;
}

std::size_t extend_hash(std::size_t hash, std::size_t part) {
  return (std::rotl(hash, 23) ^ part) * 0x9E3779B97F4A7C15;
}

struct overlap : footprint {
  bool identical = false;

  void add_own(std::size_t bytes) {
    whole += bytes;
    own += bytes;
  }
  void add(const overlap& part) {
    whole += part.whole;
    own += part.own;
    identical = identical && part.identical;
  }
};

overlap borrow(json::value& draft, const json::value* model);

overlap borrow_members(json::object& draft, const json::object* model) {
  overlap out;
  out.identical = model && model->size() == draft.size();
  const bool hashed = draft.size() > unhashed_members_max;
  out.add_own(table_bytes(draft));
  std::size_t position = 0;
  for (auto& each : draft) {
    const auto* const other = counterpart(model, position, each.key());
    out.identical = out.identical && other == &model->begin()[position];
    out.add(borrow(each.value(), other ? &other->value() : nullptr));
    out.whole += each.key().size() + 2;
    if (!other || hashed) out.own += each.key().size() + 2;
    ++position;
  }
  return out;
}

overlap borrow_items(json::array& draft, const json::array* model) {
  overlap out;
  out.identical = model && model->size() == draft.size();
  out.add_own(table_bytes(draft));
  for (std::size_t i = 0; i < draft.size(); ++i)
    out.add(borrow(draft[i], model ? model->if_contains(i) : nullptr));
  return out;
}

overlap borrow(json::value& draft, const json::value* model) {
  overlap out;
  if (draft.is_object()) {
    out = borrow_members(draft.get_object(), model ? model->if_object() : nullptr);
  } else if (draft.is_array()) {
    out = borrow_items(draft.get_array(), model ? model->if_array() : nullptr);
  } else {
    out.identical = model && identical(draft, *model);
    if (draft.is_string()) out.add_own(string_bytes(draft.get_string()));
  }
  if (!out.identical || !model) return out;
  alias(draft, *model);
  out.own = 0;
  return out;
}

/// `to` is a null in the memory that is being filled.
void copy_own(json::value& to, const json::value& draft, const json::value* model);

void copy_own_members(json::object& to, const json::object& draft, const json::object& model) {
  to.reserve(draft.size());
  const bool borrows_keys = to.capacity() <= unhashed_members_max;
  for (const auto& each : draft) {
    const auto* const other = counterpart(&model, to.size(), each.key());
    json::key_value_pair* added = nullptr;
    if (other && borrows_keys) {
      const document_memory::discarding key_copy;
      added = to.emplace(each.key(), nullptr).first;
      alias(*added, *other);
      new (&added->value()) json::value(to.storage());
    } else {
      added = to.emplace(each.key(), nullptr).first;
    }
    copy_own(added->value(), each.value(), other ? &other->value() : nullptr);
  }
}

void copy_own_items(json::array& to, const json::array& draft, const json::array& model) {
  to.resize(draft.size());
  for (std::size_t i = 0; i < draft.size(); ++i)
    copy_own(to[i], draft[i], model.if_contains(i));
}

void copy_own(json::value& to, const json::value& draft, const json::value* model) {
  const bool borrowed = draft.storage().get() == to.storage().get();
  if (borrowed)
    alias(to, draft);
  else if (model && model->is_object() && draft.is_object())
    copy_own_members(to.emplace_object(), draft.get_object(), model->get_object());
  else if (model && model->is_array() && draft.is_array())
    copy_own_items(to.emplace_array(), draft.get_array(), model->get_array());
  else
    to = draft;
}

} // namespace

footprint borrow_values(json::object& draft, const json::object* model) {
  const auto found = borrow_members(draft, model);
  return {found.whole, found.own};
}

json::object copy_own_values(const json::object& draft, const json::object& model) {
  json::object out(document_memory::resource());
  copy_own_members(out, draft, model);
  return out;
}

deduplicator::deduplicator(const json::object& draft) : draft_(draft), nodes_(1), recent_(std::size_t{1} << 15) {
  scan_members(draft);
}

std::size_t deduplicator::scan_members(const json::object& members) {
  bytes_ += table_bytes(members);
  std::size_t hash = 1;
  for (const auto& each : members) {
    bytes_ += each.key().size() + 2;
    hash = extend_hash(extend_hash(hash, std::hash<std::string_view>{}(each.key())), scan(each.value()));
  }
  return hash;
}

std::size_t deduplicator::scan(const json::value& value) {
  if (!allocates(value)) return std::hash<json::value>{}(value);
  const auto index = static_cast<std::uint32_t>(nodes_.size());
  const auto bytes_before = bytes_;
  nodes_.emplace_back();
  std::size_t hash = 2;
  if (const auto* members = value.if_object()) {
    hash = scan_members(*members);
  } else if (const auto* items = value.if_array()) {
    bytes_ += table_bytes(*items);
    for (const auto& each : *items)
      hash = extend_hash(hash, scan(each));
  } else {
    bytes_ += string_bytes(value.get_string());
    hash = std::hash<std::string_view>{}(value.get_string());
  }
  auto& slot = recent_[(hash >> 32) % recent_.size()];
  const bool repeats = slot != 0 && nodes_[slot].hash == hash;
  nodes_[index] = {hash, static_cast<std::uint32_t>(nodes_.size()), repeats ? slot : 0};
  if (repeats)
    bytes_ = bytes_before;
  else
    slot = index;
  return hash;
}

json::object deduplicator::copy() {
  json::object out(document_memory::resource());
  copy_members(out, draft_);
  return out;
}

void deduplicator::copy_members(json::object& to, const json::object& from) {
  to.reserve(from.size()); // The nodes point to the values, so they must not move.
  for (const auto& each : from)
    copy_value(to.emplace(each.key(), nullptr).first->value(), each.value());
}

void deduplicator::copy_value(json::value& to, const json::value& from) {
  if (!allocates(from)) {
    to = from;
    return;
  }
  auto& current = nodes_[next_++];
  auto& original = nodes_[current.original];
  if (original.copied && identical(*original.copied, from)) {
    alias(to, *original.copied);
    next_ = current.end;
    return;
  }
  if (const auto* members = from.if_object()) {
    copy_members(to.emplace_object(), *members);
  } else if (const auto* items = from.if_array()) {
    to.emplace_array().resize(items->size());
    for (std::size_t i = 0; i < items->size(); ++i)
      copy_value(to.get_array()[i], (*items)[i]);
  } else {
    to = from;
  }
  // The original has no copy if it is inside a value that was shared as a whole.
  (current.original == 0 ? current : original).copied = &to;
}

} // namespace troupe::api
