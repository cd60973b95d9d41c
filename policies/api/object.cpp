#include "policies/api/object.hpp"
#include "policies/api/document_memory.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <stdexcept>

namespace troupe::api {

namespace {

const json::object& no_members() {
  static const json::object none;
  return none;
}

const json::object* member_or_none(const json::object& parent, std::string_view name) {
  auto* found = object_at(parent, {name});
  return found ? found : &no_members();
}

/// Bytes of the texts that stand for `fieldsV1` of managed fields: half of many documents.
std::size_t folded_bytes(std::string_view text) {
  constexpr std::string_view begin = R"("fieldsV1":")", end = R"(}")";
  std::size_t out = 0;
  for (auto at = text.find(begin); at != std::string_view::npos; at = text.find(begin, at)) {
    at += begin.size();
    auto stop = text.find(end, at);
    if (stop == std::string_view::npos) break;
    out += stop - at;
    at = stop;
  }
  return out;
}

/// What the values of a document take: about three times their text, but for long strings.
std::size_t memory_of(std::string_view text) {
  constexpr std::size_t mostly_long_strings = 16 << 10;
  auto folded = folded_bytes(text), rest = text.size() - folded;
  return (rest < mostly_long_strings ? rest * 25 / 8 + 64 : rest + 2 * mostly_long_strings) + folded;
}

std::int64_t parse_revision(std::string_view text) { return text::parse_integer<std::int64_t>(text).value_or(0); }

} // namespace

object::object(json::object&& body, std::int64_t revision) : object(std::move(body), revision, nullptr) {}

object::object(json::object&& body, std::int64_t revision, std::unique_ptr<document_memory> memory, source_text source)
    : source_(source), memory_(std::move(memory)), body_(std::move(body)) {
  if (revision != 0) ensure_object(body_, {"metadata"})["resourceVersion"] = std::to_string(revision);
  metadata_ = member_or_none(body_, "metadata");
  spec_ = member_or_none(body_, "spec");
  status_ = member_or_none(body_, "status");
  labels_ = member_or_none(*metadata_, "labels");
  annotations_ = member_or_none(*metadata_, "annotations");
  name_ = string_at(*metadata_, {"name"});
  ns_ = string_at(*metadata_, {"namespace"});
  revision_ = revision != 0 ? revision : parse_revision(string_at(*metadata_, {"resourceVersion"}));
}

object::~object() {
  clear_encoding(encoded_);
  clear_encoding(encoded_message_);
  if (!memory_) body_.~object();
}

object_ptr object::make(json::object body, std::int64_t revision) {
  return std::make_shared<object>(std::move(body), revision);
}

object_ptr object::parse(std::string_view bytes, std::int64_t revision) {
  auto memory = std::make_unique<document_memory>(memory_of(bytes));
  const document_memory::filling here(*memory);
  auto value = parse_stored(bytes, document_memory::resource());
  auto* body = value.if_object();
  const source_text source{static_cast<std::uint32_t>(bytes.size()), false};
  return body ? std::make_shared<object>(std::move(*body), revision, std::move(memory), source) : nullptr;
}

const json::object* object::controller_owner() const noexcept {
  for (auto& owner : list_at(*metadata_, {"ownerReferences"}))
    if (bool_at(owner, {"controller"})) return owner.if_object();
  return nullptr;
}

void object::reject_partial() const {
  throw std::logic_error("the body of " + std::string(kind()) + " " + key().text() + " was used but not loaded");
}

std::size_t object::text_bytes() const noexcept {
  return source_.bytes > 0 ? source_.bytes : static_cast<std::size_t>(document_size(body_));
}

std::size_t object::memory_bytes() const noexcept {
  if (memory_) return sizeof(object) + sizeof(document_memory) + memory_->size();
  return sizeof(object) + 3 * (is_partial() ? static_cast<std::size_t>(document_size(body_)) : text_bytes());
}

std::shared_ptr<const std::string> object::encoded() const {
  if (auto kept = encoded_.load(std::memory_order_acquire)) return kept;
  return cache_encoding(encoded_, document_text(body()));
}

std::shared_ptr<const std::string> object::encoded_message(const std::function<std::string()>& encode) const {
  if (is_partial()) reject_partial();
  if (auto kept = encoded_message_.load(std::memory_order_acquire)) return kept;
  return cache_encoding(encoded_message_, encode());
}

std::shared_ptr<const std::string> object::cache_encoding(encoding_slot& slot, std::string text) const {
  // Large objects, such as CRDs, are rarely read, so their text would only displace others.
  constexpr std::size_t kept_bytes_max = 32 << 10;
  const auto owner = text.size() <= kept_bytes_max ? weak_from_this().lock() : nullptr;
  if (owner) text.shrink_to_fit();
  auto bytes = std::make_shared<const std::string>(std::move(text));
  if (owner) admit_encoding({owner, &slot}, bytes);
  return bytes;
}

namespace {

/// A ring of the slots that were filled. If threads race, an entry is cleared early, or when it is overwritten.
struct encoding_queue {
  std::array<std::atomic<std::weak_ptr<encoding_slot>>, object::encodings_kept + 1> slots;
  std::atomic<std::size_t> oldest{0}, next{0};

  void replace(std::size_t position, std::weak_ptr<encoding_slot> slot) {
    if (const auto previous = slots[position % slots.size()].exchange(std::move(slot)).lock())
      clear_encoding(*previous);
  }
};

constinit std::atomic<std::size_t> encoded_bytes{0}, encoded_bytes_limit{encoding_bytes_max};

} // namespace

void admit_encoding(const std::shared_ptr<encoding_slot>& slot, std::shared_ptr<const std::string> text) {
  static auto& queue = *new encoding_queue; // Threads may still encode while the process exits.
  // An entry keeps the allocation of a destroyed object, so a small limit also allows fewer entries.
  constexpr std::size_t bytes_per_entry = 1024;
  encoded_bytes += text->size();
  if (const auto concurrent = slot->exchange(std::move(text))) {
    encoded_bytes -= concurrent->size();
    return;
  }
  const std::size_t limit = encoded_bytes_limit;
  const auto entries_max = std::min(object::encodings_kept, limit / bytes_per_entry);
  const auto end = ++queue.next;
  queue.replace(end - 1, slot);
  for (std::size_t at = queue.oldest; at < end && (end - at > entries_max || encoded_bytes > limit);)
    if (queue.oldest.compare_exchange_weak(at, at + 1)) queue.replace(at++, {});
}

void clear_encoding(encoding_slot& slot) noexcept {
  if (const auto text = slot.exchange(nullptr)) encoded_bytes -= text->size();
}

void limit_cached_encodings(std::size_t bytes) noexcept { encoded_bytes_limit = bytes; }

std::size_t cached_encoding_bytes() noexcept { return encoded_bytes; }

} // namespace troupe::api
