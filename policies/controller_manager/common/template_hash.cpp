#include "policies/controller_manager/common/template_hash.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <vector>

namespace troupe::policies::controllers {

namespace {

namespace json = boost::json;

class fnv1a {
public:
  void add(std::string_view bytes) noexcept {
    for (unsigned char c : bytes) value_ = (value_ ^ c) * 1099511628211u;
  }
  [[nodiscard]] std::uint64_t value() const noexcept { return value_; }

private:
  std::uint64_t value_ = 14695981039346656037u;
};

bool empty(const json::value& v) {
  if (v.is_null()) return true;
  if (auto* list = v.if_array()) return list->empty();
  auto* object = v.if_object();
  return object && std::ranges::all_of(*object, [](auto& m) { return empty(m.value()); });
}

void add(fnv1a& hash, const json::value& v) {
  if (auto* object = v.if_object()) {
    hash.add("{");
    for (auto* m : api::members_by_key(*object)) {
      if (empty(m->value())) continue;
      hash.add(json::serialize(json::value(m->key())));
      hash.add(":");
      add(hash, m->value());
      hash.add(",");
    }
    hash.add("}");
  } else if (auto* list = v.if_array()) {
    hash.add("[");
    for (auto& item : *list) {
      add(hash, item);
      hash.add(",");
    }
    hash.add("]");
  } else {
    hash.add(json::serialize(v));
  }
}

json::object without_hash(const json::object& pod_template) {
  json::object out(pod_template, json::storage_ptr());
  corev1::pod_template_spec_editor(out).metadata().erase_from_labels(template_hash_label);
  return out;
}

std::string ten_digits(std::uint64_t number, std::string_view alphabet) {
  std::string out;
  for (int i = 0; i < 10; ++i, number /= alphabet.size())
    out += alphabet[number % alphabet.size()];
  return out;
}

} // namespace

std::string template_hash(const json::object& pod_template, std::optional<std::int64_t> collisions,
                          std::span<const api::object_ptr> pods) {
  fnv1a hash;
  add(hash, json::value(without_hash(pod_template)));
  if (collisions) hash.add(fmt::format("#{}", *collisions));
  auto legacy = ten_digits(hash.value(), "bcdfghjklmnpqrstvwxz2456789");
  for (const auto& pod : pods)
    if (label_of(*pod, template_hash_label) == legacy || label_of(*pod, revision_hash_label).ends_with(legacy))
      return legacy;
  // The number always has ten digits, because some collectors do not recognize a short hash.
  constexpr std::uint64_t lowest = 1'000'000'000, limit = std::uint64_t{1} << 32;
  auto out = ten_digits(lowest + hash.value() % (limit - lowest), "456789bcdf");
  std::ranges::reverse(out);
  return out;
}

std::string name_with_hash(std::string_view owner, std::string_view hash) {
  constexpr std::size_t name_max = 253;
  owner = owner.substr(0, name_max - 1 - hash.size());
  if (owner.ends_with('.')) owner.remove_suffix(1);
  return fmt::format("{}-{}", owner, hash);
}

bool same_template(const json::object& a, const json::object& b) {
  return schema::equal(schema::builtin_type("core.v1.PodTemplateSpec"), without_hash(a), without_hash(b));
}

} // namespace troupe::policies::controllers
