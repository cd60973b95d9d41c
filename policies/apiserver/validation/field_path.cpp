#include "policies/apiserver/validation/field_path.hpp"
#include "policies/apiserver/fields/names.hpp"
#include "policies/apiserver/validation/field_view.hpp"

namespace troupe::policies::validation {

std::string field_path::text() const {
  std::string out = parent_ ? parent_->text() : std::string();
  const auto add_name = [&](std::string_view name) { out.append(out.empty() || name.empty() ? "" : ".").append(name); };
  const auto add_subscript = [&](std::string_view subscript) { out.append("[").append(subscript).append("]"); };
  if (index_ == none)
    add_name(names_);
  else
    add_subscript(index_ == map_key ? std::string(names_) : std::to_string(index_));
  for (std::size_t i = 0; i < depth_; ++i)
    if (steps_[i] & item_bit)
      add_subscript(std::to_string(steps_[i] & ~item_bit));
    else
      add_name(field_names_by_id[steps_[i]]);
  return out;
}

any_field::any_field(const field_path& at, const json::value* value) noexcept
    : field_path(at), value_(value), object_(value ? value->if_object() : nullptr) {}

any_field::any_field(const any_field& parent, std::string_view name, std::uint32_t id) noexcept
    : any_field(parent, parent.object_ ? api::member(*parent.object_, name) : nullptr) {
  if (depth_ < depth_max) steps_[depth_++] = id;
}

any_field::any_field(const any_field& list, std::size_t index) noexcept
    : any_field(list, list.if_array() ? list.if_array()->if_contains(index) : nullptr) {
  if (depth_ < depth_max) steps_[depth_++] = static_cast<std::uint32_t>(index) | item_bit;
}

} // namespace troupe::policies::validation
