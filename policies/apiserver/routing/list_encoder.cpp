#include "policies/apiserver/routing/list_encoder.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/schema/protobuf.hpp"
#include "policies/api/schema/protobuf_wire.hpp"
#include "policies/api/schema/registry.hpp"
#include <array>
#include <bit>
#include <fmt/format.h>

// A list of more than 1 MiB is compressed in runs of about 256 KiB. Later lists reuse each run whose objects are
// unchanged. Runs end at objects chosen by a hash of the name, so a new or deleted object changes only nearby runs.
// They share the memory limit of cached encodings. Tables, converted objects and objects whose bodies stay in the store
// are compressed for each request.
//
// A protobuf list begins with its length, so a first pass measures the items. Each object remembers its size for later
// lists.

namespace troupe::policies::routing {

namespace {

constexpr std::uint32_t items_field = 2;

/// Adds the tag and the length.
std::size_t item_size(std::size_t message_bytes) {
  return 1 + (std::bit_width(message_bytes | 1U) + 6) / 7 + message_bytes;
}

/// A large object has no cached encodings, so it is written directly into the list.
bool is_cacheable(const api::object& item) { return item.text_bytes() <= 32 << 10; }

std::shared_ptr<const std::string> cached_message(const api::object& item, const schema::type_info& type) {
  return item.encoded_message([&] { return schema::encode_message(item.body(), type); });
}

/// The items of a built-in list have no `kind` and `apiVersion`, which precede the metadata in a stored object.
void append_cached_json(std::string& out, const api::object& item, bool with_kind) {
  const auto text = item.encoded();
  const auto* const members = item.body().begin();
  const auto is_text = [&](int at, std::string_view key) {
    return members[at].key() == key && members[at].value().is_string();
  };
  if (with_kind)
    out += *text;
  else if (item.body().size() > 2 && is_text(0, "kind") && is_text(1, "apiVersion") && members[2].key() == "metadata")
    out.append(1, '{').append(*text, text->find(R"(,"metadata":)") + 1);
  else
    api::append_document(out, item.body(), false);
}

/// The string holds the key and then the compressed bytes, so both count toward the limit of cached encodings.
struct compressed_run : std::string {
  std::weak_ptr<const api::object> first; ///< Distinguishes stores whose UIDs and revisions are the same.
  text::gzip_segment segment;
};

/// The slots hold only `compressed_run`s. A run replaces any other run that has the same slot.
std::shared_ptr<api::encoding_slot> run_slot(std::size_t hash) {
  using table = std::array<api::encoding_slot, 4096>;
  // Threads may still encode while the process exits.
  static const auto& slots = *new std::shared_ptr<table>(std::make_shared<table>());
  return {slots, &(*slots)[hash % slots->size()]};
}

} // namespace

list_encoder::list_encoder(const schema::descriptor& type, representation form, api::json::object metadata,
                           printing::table_request table)
    : type_(&type), form_(form), metadata_(std::move(metadata)), table_(std::move(table)),
      list_kind_{type.gvk.group, type.gvk.version, type.list_kind} {
  if (form.what == representation::shape::partial_metadata)
    list_kind_ = {"meta.k8s.io", std::string(meta_version()), "PartialObjectMetadataList"};
  if (form.bytes == representation::encoding::protobuf) list_type_ = schema::registry::builtin().type(list_kind_);
  if (list_type_) item_type_ = list_type_->find("items")->value.element->type;
}

bool list_encoder::encodes_stored_objects() const {
  return form_.what == representation::shape::object && !type_->convert;
}

std::size_t list_encoder::measure(const api::object& item, const api::object& stored) const {
  if (!encodes_stored_objects()) return item_size(schema::encode_message(item.body(), *item_type_).size());
  const auto bytes = cached_message(item, *item_type_)->size();
  stored.protobuf_bytes.store(static_cast<std::uint32_t>(bytes), std::memory_order_relaxed);
  return item_size(bytes);
}

std::size_t list_encoder::known_size(const api::object& stored) const {
  const auto bytes = stored.protobuf_bytes.load(std::memory_order_relaxed);
  return bytes > 0 && encodes_stored_objects() ? item_size(bytes) : 0;
}

std::string list_encoder::head(std::size_t item_bytes) const {
  if (list_type_) {
    const auto metadata = schema::encode_message({{"metadata", metadata_}}, *list_type_);
    return schema::envelope_head(list_kind_.api_version(), list_kind_.kind, metadata.size() + item_bytes) + metadata;
  }
  if (form_.what == representation::shape::table)
    return printing::table_head(metadata_, table_, printing::head::with_columns);
  return fmt::format(R"({{"kind":"{}","apiVersion":"{}","metadata":{},"items":[)", list_kind_.kind,
                     list_kind_.api_version(), api::json::serialize(metadata_));
}

void list_encoder::append(std::string& out, const api::object& item) { append_item(out, item, true); }

void list_encoder::append_item(std::string& out, const api::object& item, bool use_cache) {
  const bool cached = use_cache && encodes_stored_objects() && is_cacheable(item);
  if (list_type_ && cached) return schema::wire_writer(out).bytes(items_field, *cached_message(item, *item_type_));
  if (list_type_) return schema::append_message_field(out, items_field, item.body(), *item_type_);
  if (has_items_) out += ',';
  has_items_ = true;
  switch (form_.what) {
  case representation::shape::object:
    if (cached) return append_cached_json(out, item, type_->custom != nullptr);
    return api::append_document(out, item.body(), type_->custom != nullptr);
  case representation::shape::table:
    return printing::append_row(out, type_->gvk, item.body(), table_);
  case representation::shape::partial_metadata:
    return api::append_partial_metadata(out, api::object_or_empty(item.body(), {"metadata"}), meta_version());
  }
}

std::shared_ptr<const text::gzip_segment> list_encoder::compress_run(std::string& out,
                                                                     std::span<const api::object_ptr> items) {
  constexpr std::size_t plain_bytes_min = 64 << 10;
  auto key = fmt::format("{} {} {} {} {}", list_kind_.api_version(), list_kind_.kind, is_protobuf(), has_items_,
                         items.front()->uid());
  const auto slot = run_slot(std::hash<std::string>{}(key));
  std::size_t text_bytes = 0;
  key.append(fmt::format_int(items.size()).c_str()).push_back(' ');
  for (const auto& item : items) {
    // An address can be reused, and one transaction can give several objects the same revision.
    const std::array<std::uint64_t, 3> identity{reinterpret_cast<std::uintptr_t>(item.get()),
                                                static_cast<std::uint64_t>(item->revision()),
                                                std::hash<std::string_view>{}(item->uid())};
    key.append(reinterpret_cast<const char*>(identity.data()), sizeof identity);
    text_bytes += item->text_bytes();
  }
  const auto cached = std::static_pointer_cast<const compressed_run>(slot->load());
  if (cached && cached->starts_with(key) && cached->first.lock() == items.front()) {
    has_items_ = !is_protobuf();
    return {cached, &cached->segment};
  }
  const auto start = out.size();
  out.reserve(start + text_bytes);
  // The encodings of single objects are worth their memory only in a run that changes, or if `measure` made them.
  for (const auto& item : items)
    append_item(out, *item, cached || (is_protobuf() && known_size(*item) > 0));
  if (out.size() - start < plain_bytes_min) return nullptr;
  const auto run = std::make_shared<compressed_run>();
  run->assign(key);
  run->first = items.front();
  run->segment = text::gzip_writer::make_segment(*run, std::string_view(out).substr(start));
  out.resize(start);
  api::clear_encoding(*slot);
  if (run->segment.compresses_well()) api::admit_encoding(slot, run);
  return {run, &run->segment};
}

std::string list_encoder::tail() const { return list_type_ ? schema::envelope_tail() : "]}\n"; }

} // namespace troupe::policies::routing
