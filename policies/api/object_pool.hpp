#pragma once
#include "policies/api/document_sharing.hpp"
#include "policies/api/object.hpp"
#include <unordered_map>

namespace troupe::api {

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
