#include "policies/api/editor.hpp"

namespace troupe::api {

void editor::set(std::string_view name, json::value value) const { (*document_)[name] = std::move(value); }
void editor::erase(std::string_view name) const noexcept { document_->erase(name); }
json::object& editor::child(std::string_view name) const { return ensure_object(*document_, {name}); }

json::value& editor::append(std::string_view name, json::value item) const {
  auto& list = (*document_)[name];
  return (list.is_array() ? list.get_array() : list.emplace_array()).emplace_back(std::move(item));
}

void editor::set_entry(std::string_view name, std::string_view key, json::value value) const {
  child(name)[key] = std::move(value);
}

void editor::erase_entry(std::string_view name, std::string_view key) const noexcept {
  if (erase_at(*document_, {name, key}) && object_at(*document_, {name})->empty()) erase(name);
}

} // namespace troupe::api
