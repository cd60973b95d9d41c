#include "policies/apiserver/custom_resources/pruning.hpp"
#include "policies/api/schema/go_text.hpp"
#include "policies/apiserver/validation/field_path.hpp"
#include <algorithm>
#include <cmath>

namespace troupe::policies::custom_resources {

namespace {

using validation::field_path;

constexpr std::size_t unknown_fields_max = 100;

bool is_common_member(const structural& of, std::string_view key) {
  return of.is_resource && (key == "apiVersion" || key == "kind" || key == "metadata");
}

/// Such a null stands for a member that is not there.
bool is_void(const json::value& value, const structural& of) { return value.is_null() && !of.nullable; }

class pruner {
public:
  std::vector<std::string> unknown;
  std::string error;

  void prune_value(json::value& value, const structural& of, const field_path& at, bool keeps) {
    if (auto* members = value.if_object()) prune_members(*members, of, at, keeps);
    auto* items = of.items ? value.if_array() : nullptr;
    for (std::size_t i = 0; items && i < items->size(); ++i)
      prune_value((*items)[i], *of.items, at[i], keeps || of.keeps_unknown);
  }

  /// `keeps`: a list around it keeps unknown fields.
  void prune_members(json::object& members, const structural& of, const field_path& at, bool keeps) {
    for (auto member = members.begin(); member != members.end();) {
      const std::string_view key = member->key();
      auto* known = of.member(key);
      bool stays = true;
      if (is_common_member(of, key)) {
        stays = !member->value().is_null();
        if (stays && key == "metadata") read_metadata(member->value(), at / key);
      } else if (known) {
        stays = !is_void(member->value(), *known) || known->default_value;
        prune_value(member->value(), *known, at / key, false);
      } else if (!keeps && !of.keeps_unknown) {
        stays = false;
        if (unknown.size() < unknown_fields_max)
          unknown.push_back("unknown field " + schema::go_quote((at / key).text()));
      }
      member = stays ? member + 1 : members.erase(member);
    }
  }

private:
  void read_metadata(json::value& metadata, const field_path& at) {
    static const auto& type = *schema::registry::builtin().type("io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta");
    auto read = schema::conform(metadata, type);
    if (!read) {
      error = std::move(read.error().message());
      return;
    }
    metadata = std::move(read->body);
    for (auto& text : read->strict_errors)
      unknown.push_back(text.insert(text.find('"') + 1, at.text() + "."));
  }
};

/// About the size of the value as JSON.
std::size_t approximate_bytes(const json::value& value) {
  std::size_t bytes = 4 + (value.is_string() ? value.get_string().size() : 0);
  if (auto* members = value.if_object())
    for (auto& member : *members)
      bytes += member.key().size() + approximate_bytes(member.value());
  if (auto* items = value.if_array())
    for (auto& item : *items)
      bytes += approximate_bytes(item);
  return bytes;
}

class defaulter {
public:
  bool fill_members(json::object& members, const structural& of) {
    for (auto& property : of.properties) {
      if (!property.default_value || members.contains(property.name)) continue;
      if (!fits(property)) return false;
      members.emplace(property.name, *property.default_value);
    }
    return std::ranges::all_of(members, [&](auto& member) {
      auto* known = of.member(member.key());
      return !known || fill_value(member.value(), *known);
    });
  }

private:
  bool fits(const structural& of) {
    added_ += of.name.size() + approximate_bytes(*of.default_value);
    return added_ <= defaults_bytes_max;
  }

  bool fill_value(json::value& value, const structural& of) {
    if (is_void(value, of) && of.default_value) {
      if (!fits(of)) return false;
      value = *of.default_value;
    }
    if (auto* members = value.if_object()) return fill_members(*members, of);
    auto* items = of.items ? value.if_array() : nullptr;
    return !items || std::ranges::all_of(*items, [&](auto& item) { return fill_value(item, *of.items); });
  }

  std::size_t added_ = 0;
};

void make_integers_in(json::value& value) {
  if (auto* members = value.if_object()) return make_integers(*members);
  if (is_whole_double(value)) value = static_cast<std::int64_t>(value.get_double());
  if (auto* items = value.if_array())
    for (auto& item : *items)
      make_integers_in(item);
}

bool are_members_settled(const json::object& members, const structural& of, bool keeps);

bool is_value_settled(const json::value& value, const structural& of, bool keeps) {
  if (auto* members = value.if_object()) return are_members_settled(*members, of, keeps);
  if (is_whole_double(value)) return false;
  auto* items = of.items ? value.if_array() : nullptr;
  return !items || std::ranges::all_of(*items, [&](auto& item) {
    return is_value_settled(item, *of.items, keeps || of.keeps_unknown);
  });
}

bool are_members_settled(const json::object& members, const structural& of, bool keeps) {
  auto lacks_default = [&](auto& property) { return property.default_value && !members.contains(property.name); };
  return std::ranges::none_of(of.properties, lacks_default) && std::ranges::all_of(members, [&](auto& member) {
           if (is_common_member(of, member.key())) return true;
           auto* known = of.member(member.key());
           if (!known) return keeps || of.keeps_unknown;
           return !is_void(member.value(), *known) && is_value_settled(member.value(), *known, false);
         });
}

} // namespace

error_or<schema::conformed> prune(json::object body, const structural& root) {
  pruner work;
  work.prune_members(body, root, field_path(), false);
  if (!work.error.empty()) return tl::unexpected(std::move(work.error));
  std::ranges::sort(work.unknown);
  return schema::conformed{std::move(body), std::move(work.unknown)};
}

bool has_unknown_fields(json::value value, const structural& of) {
  pruner work;
  work.prune_value(value, of, field_path(), false);
  return !work.unknown.empty();
}

bool set_defaults(json::object& body, const structural& root) { return defaulter().fill_members(body, root); }

bool is_whole_double(const json::value& value) noexcept {
  constexpr double exact_up_to = 9007199254740992.0;
  auto* number = value.if_double();
  return number && std::abs(*number) <= exact_up_to && std::trunc(*number) == *number;
}

void make_integers(json::object& body) {
  for (auto& member : body)
    make_integers_in(member.value());
}

bool is_settled(const json::object& body, const structural& root) { return are_members_settled(body, root, false); }

} // namespace troupe::policies::custom_resources
