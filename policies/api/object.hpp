#pragma once
#include "policies/api/json.hpp"
#include "policies/api/resource.hpp"
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::api {

class document_memory;
class object;
/// API objects travel as immutable shared handles; a change is a new object.
using object_ptr = std::shared_ptr<const object>;

/// One API object of any kind: its JSON document and what everybody asks of it. Immutable once made, so it may be read
/// from all threads. The document always has `apiVersion`, `kind` and `metadata`.
///
/// Watch caches and informers hold some objects only in part (partial_object.hpp). For those, `body`, `spec`, `status`,
/// `annotations` and the encodings throw `std::logic_error`, so missing data is never taken for empty data.
class object : public std::enable_shared_from_this<object> {
public:
  /// Takes over `body`. A `metadata.resourceVersion` is set to `revision` unless that is 0.
  [[nodiscard]] static object_ptr make(json::object body, std::int64_t revision = 0);
  /// Parses JSON bytes that the store wrote; null pointer if they are not a JSON object.
  [[nodiscard]] static object_ptr parse(std::string_view bytes, std::int64_t revision = 0);

  [[nodiscard]] const json::object& body() const { return if_complete(body_); }
  /// That of a partial object has no annotations and no managed fields.
  [[nodiscard]] const json::object& metadata() const noexcept { return *metadata_; }
  /// The member, or an empty object if it is missing.
  [[nodiscard]] const json::object& spec() const { return if_complete(*spec_); }
  [[nodiscard]] const json::object& status() const { return if_complete(*status_); }

  [[nodiscard]] std::string_view api_version() const noexcept { return string_at(body_, {"apiVersion"}); }
  [[nodiscard]] std::string_view kind() const noexcept { return string_at(body_, {"kind"}); }
  [[nodiscard]] std::string_view name() const noexcept { return name_; }
  [[nodiscard]] std::string_view ns() const noexcept { return ns_; }
  [[nodiscard]] std::string_view uid() const noexcept { return string_at(*metadata_, {"uid"}); }
  [[nodiscard]] object_key key() const { return {std::string(ns_), std::string(name_)}; }
  /// `metadata.resourceVersion` as a number; 0 where it is unset.
  [[nodiscard]] std::int64_t revision() const noexcept { return revision_; }
  [[nodiscard]] std::int64_t generation() const noexcept { return int_at(*metadata_, {"generation"}); }
  [[nodiscard]] bool deleting() const noexcept { return metadata_->contains("deletionTimestamp"); }
  /// The members, or an empty object.
  [[nodiscard]] const json::object& labels() const noexcept { return *labels_; }
  [[nodiscard]] const json::object& annotations() const { return if_complete(*annotations_); }
  /// The owner reference with `controller: true`, or null.
  [[nodiscard]] const json::object* controller_owner() const noexcept;

  [[nodiscard]] bool is_partial() const noexcept { return source_.partial; }
  /// The body, or what a partial object has of it. Never serve or store this document.
  [[nodiscard]] const json::object& resident_fields() const noexcept { return body_; }
  /// The approximate size of the complete object as JSON. It takes constant time for a parsed object.
  [[nodiscard]] std::size_t text_bytes() const noexcept;
  /// The approximate memory of this object, without cached encodings and values that it borrows.
  [[nodiscard]] std::size_t memory_bytes() const noexcept;

  /// Returns the document as compact JSON. The latest encodings are cached, up to `encodings_kept` and a limit in
  /// bytes, unless they are large.
  [[nodiscard]] std::shared_ptr<const std::string> encoded() const;
  /// Returns the protobuf message that `encode` creates, and caches it in the same way.
  [[nodiscard]] std::shared_ptr<const std::string> encoded_message(const std::function<std::string()>& encode) const;

  static constexpr std::size_t encodings_kept = 16384;
  /// The size of the protobuf message, or 0 until an encoder has measured it.
  mutable std::atomic<std::uint32_t> protobuf_bytes{0};

  /// The text from which an object was parsed.
  struct source_text {
    std::uint32_t bytes; ///< 0 if there was none.
    bool partial;
  };

  object(json::object&& body, std::int64_t revision);
  /// What `body` has taken from `memory` lives as long as the object.
  object(json::object&& body, std::int64_t revision, std::unique_ptr<document_memory> memory, source_text source = {});
  ~object();
  object(const object&) = delete;
  object& operator=(const object&) = delete;

private:
  using encoding_slot = std::atomic<std::shared_ptr<const std::string>>;

  [[nodiscard]] const json::object& if_complete(const json::object& part) const {
    if (source_.partial) [[unlikely]]
      reject_partial();
    return part; // NOLINT(bugprone-return-const-ref-from-parameter): Callers pass a member.
  }
  [[noreturn]] void reject_partial() const;
  std::shared_ptr<const std::string> cache_encoding(encoding_slot& slot, std::string text) const;

  source_text source_;
  std::unique_ptr<document_memory> memory_; ///< null if the body is on the heap
  union {
    json::object body_; ///< goes with `memory_` where there is one: to visit all its values would take longer
  };
  const json::object* metadata_;
  const json::object* spec_;
  const json::object* status_;
  const json::object* labels_;
  const json::object* annotations_;
  std::string_view name_;
  std::string_view ns_;
  std::int64_t revision_;
  mutable encoding_slot encoded_, encoded_message_;
};

// Limits the encodings that the objects of this process cache. Thread safe.

using encoding_slot = std::atomic<std::shared_ptr<const std::string>>;

/// Stores `text` in `slot`, which shares ownership with its object, and clears the oldest slots beyond the limits.
void admit_encoding(const std::shared_ptr<encoding_slot>& slot, std::shared_ptr<const std::string> text);
/// An object calls this for its slots when it is destroyed.
void clear_encoding(encoding_slot& slot) noexcept;

inline constexpr std::size_t encoding_bytes_max = std::size_t{64} << 20;
/// Takes effect with the next encoding.
void limit_cached_encodings(std::size_t bytes) noexcept;
[[nodiscard]] std::size_t cached_encoding_bytes() noexcept;

} // namespace troupe::api
