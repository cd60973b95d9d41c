#pragma once
#include "policies/api/json.hpp"
#include "policies/api/object.hpp"
#include <boost/version.hpp>
#include <cstddef>
#include <unordered_map>
#include <vector>

namespace troupe::api {

// Lets a document point to the equal values and keys of another one, its model, instead of having copies.
//
// Boost.JSON has no shared values, so a borrowed value is a bitwise copy of the model's. That is valid only for
// documents in a `document_memory`: they never change, their destructors never run, and their resource is not counted.

/// Borrowing relies on the layout of Boost.JSON. Add a version after this file's tests and those of `object_pool` have
/// passed with it under the sanitizers. With any other version, the functions below must not be called.
inline constexpr bool can_share_documents = BOOST_VERSION == 108100 || BOOST_VERSION == 108300;

/// Bytes of memory that a document needs, without and with borrowing.
struct footprint {
  std::size_t whole = 0, own = 0;
};

/// Replaces each value in `draft` by that of `model` if they are identical. `draft` must be in a monotonic resource,
/// so that it does not destroy them. `model` may be null.
footprint borrow_values(json::object& draft, const json::object* model);

/// Copies the result of `borrow_values` into the `document_memory` that is being filled. The copy still borrows those
/// values, and also the keys that `model` has.
[[nodiscard]] json::object copy_own_values(const json::object& draft, const json::object& model);

/// Copies a document so that a value that occurs several times is stored once.
class deduplicator {
public:
  /// `draft` must outlive this object.
  explicit deduplicator(const json::object& draft);
  /// The memory that the copy is expected to need.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  /// Copies into the `document_memory` that is being filled. Call it once.
  [[nodiscard]] json::object copy();

private:
  struct node {
    std::size_t hash = 0;
    std::uint32_t end = 0;      ///< The index after its last descendant
    std::uint32_t original = 0; ///< An earlier node with the same hash, or 0
    const json::value* copied = nullptr;
  };
  std::size_t scan(const json::value& value);
  std::size_t scan_members(const json::object& members);
  void copy_value(json::value& to, const json::value& from);
  void copy_members(json::object& to, const json::object& from);

  const json::object& draft_;
  std::vector<node> nodes_;           ///< The root and all values that allocate memory, in document order
  std::vector<std::uint32_t> recent_; ///< Nodes by hash. A collision replaces the entry and only reduces sharing.
  std::size_t bytes_ = 0, next_ = 1;
};

/// Parses the objects of one cache so that similar ones share memory.
///
/// Objects with the same controller and about the same size form a group. One of them, the model, has a complete
/// document, and later ones borrow from it. An object keeps its model alive, and a model borrows nothing, so there are
/// no chains. Only one thread may use a pool, but its objects are as thread-safe as any.
class object_pool {
public:
  object_pool() = default;
  /// Without sharing, each object has a complete document.
  explicit object_pool(bool shares) : shares_(shares && can_share_documents) {}

  /// Returns the same as `object::parse`.
  [[nodiscard]] object_ptr parse(std::string_view text, std::int64_t revision);
  /// Returns an object with a copy of `document`.
  [[nodiscard]] object_ptr copy(const json::object& document, object::source_text source);
  [[nodiscard]] std::size_t groups() const noexcept { return groups_.size(); }

private:
  struct group {
    std::weak_ptr<const object> model;
    std::size_t least_own = SIZE_MAX; ///< Bytes of the object that was most similar to the model.
    std::size_t excess = 0;           ///< What all objects have needed beyond `least_own`.

    /// Records an object, and returns whether it should borrow. If not, it should replace the model.
    [[nodiscard]] bool admits(std::size_t whole, std::size_t own);
  };
  /// `draft` must be in a monotonic resource.
  object_ptr from_draft(json::object& draft, object::source_text source);
  group& group_of(const json::object& document, std::size_t text_size);

  std::unordered_map<std::size_t, group> groups_; ///< By a hash. A collision only reduces sharing.
  std::size_t sweep_at_ = 0;
  bool shares_ = can_share_documents;
};

} // namespace troupe::api
