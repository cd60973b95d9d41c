#pragma once
#include "policies/api/view.hpp"

namespace troupe::api {

/// The base of the typed editors in "policies/api/editors/<group>_<version>.hpp", which tools/tables/views.py
/// generates. An editor changes a document that its caller owns. As with a reference into a vector, adding a field or
/// an item invalidates the editors and views of its siblings.
class editor {
public:
  explicit editor(json::object& document) noexcept : document_(&document) {}
  [[nodiscard]] json::object& document() const noexcept { return *document_; }

protected:
  void set(std::string_view name, json::value value) const;
  void erase(std::string_view name) const noexcept;
  /// These three create the field if it is missing, and replace one that has another type.
  [[nodiscard]] json::object& child(std::string_view name) const;
  json::value& append(std::string_view name, json::value item) const;
  void set_entry(std::string_view name, std::string_view key, json::value value) const;
  /// Also removes the map if it becomes empty.
  void erase_entry(std::string_view name, std::string_view key) const noexcept;

private:
  json::object* document_;
};

} // namespace troupe::api
