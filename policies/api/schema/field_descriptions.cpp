#include "policies/api/schema/field_descriptions.hpp"
#include "policies/api/schema/embedded_tables.hpp"
#include "policies/text/strings.hpp"

namespace troupe::policies::schema {

namespace {

/// Returns "apps" for "io.k8s.api.apps.v1.Deployment".
std::string_view table_name(const type_info& type) {
  const auto package = type.name.substr(0, type.name.size() - type.go_type.size() - 1);
  return package.substr(package.rfind('.') + 1);
}

} // namespace

const field_descriptions& field_descriptions::builtin() {
  static const field_descriptions all = [] {
    field_descriptions out;
    for (const auto& file : description_tables())
      out.add(file.name, file.text);
    return out;
  }();
  return all;
}

void field_descriptions::add(std::string_view group, std::string_view file) {
  std::vector<std::string_view> types;
  for (const auto raw : text::split(file, '\n')) {
    const auto line = text::trim_blanks(raw);
    if (line.empty() || line.starts_with('#')) continue;
    const auto colon = line.find(':');
    const auto name = line.substr(0, colon);
    const bool is_field = raw.starts_with(' ');
    if (!is_field) types = text::split(name, ' ');
    if (colon == std::string_view::npos) continue;
    for (const auto type : types) {
      const key added{group, type, is_field ? name : std::string_view()};
      if (type.starts_with('*'))
        patterns_.push_back(entries_.size());
      else
        exact_.emplace(added, entries_.size());
      entries_.push_back({added, text::trim_blanks(line.substr(colon + 1))});
    }
  }
}

const field_descriptions::entry* field_descriptions::find_exact(const type_info& type, std::string_view field) const {
  if (const auto found = exact_.find({table_name(type), type.short_name, field}); found != exact_.end())
    return &entries_[found->second];
  for (const auto& inner : type.embedded)
    if (inner.type->find(field) != nullptr) return find_exact(*inner.type, field);
  return nullptr;
}

const field_descriptions::entry* field_descriptions::find(const type_info& type, std::string_view field) const {
  if (const auto* exact = find_exact(type, field)) return exact;
  for (const auto index : patterns_) {
    const auto& pattern = entries_[index].name;
    if (pattern.field == field && type.short_name.ends_with(pattern.type.substr(1)) &&
        (pattern.group.empty() || pattern.group == table_name(type)))
      return &entries_[index];
  }
  return nullptr;
}

std::string_view field_descriptions::text_of(const type_info& type, std::string_view field) const {
  const auto* found = find(type, field);
  return found != nullptr ? found->text : std::string_view();
}

} // namespace troupe::policies::schema
