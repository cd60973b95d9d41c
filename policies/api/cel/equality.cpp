// Equality and concatenation, which both know Kubernetes' lists of the types set and map.
#include "policies/api/cel/value.hpp"
#include <algorithm>
#include <unordered_map>

namespace troupe::policies::cel {

namespace {

list_type order_of(const value& list) { return list.declared ? list.declared->order : list_type::atomic; }

/// By its name in JSON. What is missing counts as null.
value property_of(context& run, const value& object, std::string_view name) {
  if (!object.has_entries()) return {};
  const auto escaped = object.viewed && object.kind == kind::object ? escape_name(name) : std::nullopt;
  return look_up(run, object, text_value(escaped ? std::string_view(*escaped) : name)).value_or(value{});
}

/// The same for equal values.
std::size_t hash_of(context& run, const value& v) {
  if (v.is_text()) return run.scan(v.text()), std::hash<std::string_view>{}(v.text());
  if (v.kind == kind::timestamp || v.kind == kind::duration) return std::size_t(v.integer);
  if (!v.is_number()) return 0;
  return std::hash<double>{}(v.kind == kind::float64 ? v.real
                             : v.kind == kind::int64 ? double(v.integer)
                                                     : double(v.natural));
}

/// The elements of a set, or of a list of type map, by what identifies them.
class keyed_elements {
public:
  keyed_elements(context& run, const value& list, int depth)
      : elements(elements_of(run, list)), run_(run), declared_(*list.declared), depth_(depth) {
    for (std::size_t i = 0; i < elements.size(); ++i)
      places_.emplace(identity_hash(elements[i]), i);
  }

  value* find(const value& wanted) {
    const auto [begin, end] = places_.equal_range(identity_hash(wanted));
    for (auto place = begin; place != end; ++place)
      if (same_identity(elements[place->second], wanted)) return &elements[place->second];
    return nullptr;
  }

  void add(const value& element) {
    places_.emplace(identity_hash(element), elements.size());
    elements.push_back(element);
  }

  std::vector<value> elements;

private:
  std::size_t identity_hash(const value& element) {
    run_.work(8);
    if (declared_.order == list_type::set) return hash_of(run_, element);
    std::size_t hash = 0;
    for (const auto& key : declared_.keys)
      hash = hash * 31 + hash_of(run_, property_of(run_, element, key));
    return hash;
  }

  bool same_identity(const value& a, const value& b) {
    if (declared_.order == list_type::set) return equal(run_, a, b, depth_);
    return std::all_of(declared_.keys.begin(), declared_.keys.end(), [&](const std::string& key) {
      return equal(run_, property_of(run_, a, key), property_of(run_, b, key), depth_);
    });
  }

  context& run_;
  const type& declared_;
  int depth_;
  std::unordered_multimap<std::size_t, std::size_t> places_;
};

bool equal_lists(context& run, const value& a, const value& b, int depth) {
  if (order_of(a) == list_type::atomic) {
    for (std::size_t i = 0; i < a.size; ++i)
      if (!equal(run, element_at(run, a, i), element_at(run, b, i), depth)) return false;
    return true;
  }
  keyed_elements left(run, a, depth);
  for (std::size_t i = 0; i < b.size; ++i) {
    const auto right = element_at(run, b, i);
    const auto* found = left.find(right);
    if (!found || (order_of(a) == list_type::map && !equal(run, *found, right, depth))) return false;
  }
  return true;
}

/// Goes by the names in JSON, so that fields count which no expression can reach.
bool equal_entries(context& run, const value& a, const value& b, int depth) {
  for (std::size_t i = 0; i < a.size; ++i) {
    const auto key = key_at(a, i);
    std::optional<value> other;
    if (!b.viewed) {
      other = look_up(run, b, key);
    } else if (key.kind == kind::string) {
      run.scan(key.text());
      const auto& members = b.document->get_object();
      if (const auto found = members.find(key.text()); found != members.end())
        other = content_at(run, b, std::size_t(found - members.begin()));
    }
    if (!other || !equal(run, content_at(run, a, i), *other, depth)) return false;
  }
  return true;
}

} // namespace

bool equal(context& run, const value& a, const value& b, int depth) {
  run.descend(depth);
  if (const auto order = compare(run, a, b)) return *order == 0;
  if (a.has_entries() && b.has_entries()) return a.size == b.size && equal_entries(run, a, b, depth + 1);
  if (a.kind != b.kind) return false;
  switch (a.kind) {
  case kind::null:
    return true;
  case kind::list:
    return a.size == b.size && equal_lists(run, a, b, depth + 1);
  case kind::optional:
    return a.size == b.size && (a.size == 0 || equal(run, *a.items, *b.items, depth + 1));
  case kind::type:
  case kind::opaque:
    run.scan(a.text());
    return a.declared == b.declared && a.text() == b.text();
  default:
    return false;
  }
}

bool list_contains(context& run, const value& list, const value& wanted) {
  for (std::size_t i = 0; i < list.size; ++i)
    if (equal(run, wanted, element_at(run, list, i))) return true;
  return false;
}

value concatenate(context& run, const value& a, const value& b) {
  const auto right = elements_of(run, b);
  if (order_of(a) == list_type::atomic) {
    auto all = elements_of(run, a);
    all.insert(all.end(), right.begin(), right.end());
    return run.list(all);
  }
  keyed_elements merged(run, a, 0);
  for (const auto& element : right) {
    if (auto* found = merged.find(element))
      *found = element;
    else
      merged.add(element);
  }
  auto out = run.list(merged.elements);
  out.declared = a.declared;
  return out;
}

} // namespace troupe::policies::cel
