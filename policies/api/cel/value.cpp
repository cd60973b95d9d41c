#include "policies/api/cel/value.hpp"
#include "policies/api/cel/document_view.hpp"
#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/api/cel/time_text.hpp"
#include <algorithm>
#include <unordered_map>

namespace troupe::policies::cel {

namespace {

constexpr std::uint64_t memory_max = 64 << 20, work_per_cost = 32, least_work = 32'000'000;
constexpr int nesting_max = 1000;

long double exact(const value& number) {
  static_assert(std::numeric_limits<long double>::digits >= 64);
  if (number.kind == kind::float64) return number.real;
  if (number.kind == kind::int64) return number.integer;
  return number.natural;
}

bool key_before(context& run, const value& a, const value& b) {
  const auto order = compare(run, a, b);
  return order ? *order < 0 : a.kind < b.kind;
}

} // namespace

context::context(std::uint64_t cost_limit) noexcept { restart(cost_limit); }

void context::restart(std::uint64_t cost_limit) noexcept {
  cost_ = 0;
  cost_limit_ = cost_limit;
  work_left_ = std::max(least_work, times(cost_limit, work_per_cost));
}

void context::charge(std::uint64_t cost) {
  cost_ = plus(cost_, cost);
  if (cost_ > cost_limit_) throw limit_exceeded{};
}

void context::expect_room(std::uint64_t bytes) const {
  if (bytes > memory_max - allocated_) throw limit_exceeded{};
}

void context::descend(int depth) {
  if (depth > nesting_max) throw limit_exceeded{};
  work(1);
}

void* context::allocate(std::size_t bytes) {
  expect_room(bytes);
  bytes = (bytes + alignof(value) - 1) / alignof(value) * alignof(value);
  if (bytes > free_.size()) {
    const auto block = std::max(bytes, std::clamp<std::size_t>(allocated_, 1024, 65536));
    free_ = {blocks_.emplace_back(new char[block]).get(), block};
  }
  allocated_ += bytes;
  auto* place = free_.data();
  free_ = free_.subspan(bytes);
  return place;
}

value context::text(std::string_view content, kind k) {
  if (content.empty()) return text_value("", k);
  auto* copy = static_cast<char*>(allocate(content.size()));
  return text_value({copy, content.copy(copy, content.size())}, k);
}

value context::opaque(const type_ptr& of, std::string_view canonical) {
  auto out = text(canonical, kind::opaque);
  out.declared = of.get();
  return out;
}

value context::optional(const value& content) {
  if (content.failed()) return content;
  auto out = list({&content, 1});
  out.kind = kind::optional;
  return out;
}

value context::list(std::span<const value> elements) {
  auto* copy = static_cast<value*>(allocate(elements.size_bytes()));
  std::uninitialized_copy(elements.begin(), elements.end(), copy);
  return {.kind = kind::list, .items = copy, .size = elements.size()};
}

value context::map(std::vector<entry> entries) {
  for (const auto& [key, content] : entries)
    if (key.kind != kind::string && key.kind != kind::boolean && key.kind != kind::int64 && key.kind != kind::uint64)
      return error("unsupported key type: " + std::string(type_name(key)));
  std::sort(entries.begin(), entries.end(),
            [this](const entry& a, const entry& b) { return key_before(*this, a.key, b.key); });
  std::vector<value> flat;
  for (const auto& [key, content] : entries) {
    if (!flat.empty() && equal(*this, flat[flat.size() - 2], key))
      return error("insert failed: key " + scalar_text(key) + " already exists");
    flat.insert(flat.end(), {key, content});
  }
  return {.kind = kind::map, .items = list(flat).items, .size = entries.size()};
}

value element_at(context& run, const value& list, std::size_t index) {
  run.work(1);
  if (!list.viewed) return list.items[index];
  return view(run, list.document->get_array()[index], list.declared ? list.declared->parameters[0].get() : nullptr);
}

std::vector<value> elements_of(context& run, const value& list) {
  run.expect_room(list.size * sizeof(value));
  std::vector<value> all;
  all.reserve(list.size);
  for (std::size_t i = 0; i < list.size; ++i)
    all.push_back(element_at(run, list, i));
  return all;
}

value key_at(const value& map, std::size_t index) {
  return map.viewed ? text_value(map.document->get_object().begin()[index].key()) : map.items[2 * index];
}

value content_at(context& run, const value& map, std::size_t index) {
  run.work(1);
  if (!map.viewed) return map.items[2 * index + 1];
  const auto& member = map.document->get_object().begin()[index];
  return view(run, member.value(), member_type(map.declared, member.key()));
}

std::optional<value> look_up(context& run, const value& map, const value& wanted) {
  if (map.viewed) return wanted.kind == kind::string ? view_member(run, map, wanted.text()) : std::nullopt;
  // A constructed object has its fields by their names in JSON.
  const auto* declared = map.declared && wanted.is_text() ? find_field(*map.declared, wanted.text()) : nullptr;
  const auto key = declared ? text_value(declared->name) : wanted;
  std::size_t low = 0, high = map.size;
  while (low < high) {
    const auto middle = (low + high) / 2;
    if (key_before(run, map.items[2 * middle], key))
      low = middle + 1;
    else
      high = middle;
  }
  if (low == map.size || !equal(run, map.items[2 * low], key)) return std::nullopt;
  return map.items[2 * low + 1];
}

std::optional<std::partial_ordering> compare(context& run, const value& a, const value& b) {
  run.work(1);
  if (a.kind != b.kind) {
    if (!a.is_number() || !b.is_number()) return std::nullopt;
    // As in cel-go, an integer that meets a double is rounded to one.
    if (a.kind == kind::float64 || b.kind == kind::float64) return double(exact(a)) <=> double(exact(b));
    return exact(a) <=> exact(b);
  }
  switch (a.kind) {
  case kind::boolean:
    return a.boolean <=> b.boolean;
  case kind::int64:
  case kind::duration:
    return a.integer <=> b.integer;
  case kind::uint64:
    return a.natural <=> b.natural;
  case kind::float64:
    return a.real <=> b.real;
  case kind::timestamp:
    return a.integer == b.integer ? a.size <=> b.size : a.integer <=> b.integer;
  case kind::string:
  case kind::bytes:
    run.work(std::min(a.size, b.size) / 64);
    return a.text() <=> b.text();
  default:
    return std::nullopt;
  }
}

std::uint64_t size_of(context& run, const value& v) {
  switch (v.kind) {
  case kind::string:
    run.scan(v.text());
    return count_characters(v.text());
  case kind::bytes:
  case kind::list:
  case kind::map:
  case kind::object:
    return v.size;
  default:
    return 1;
  }
}

std::string_view type_name(const value& v) noexcept {
  static constexpr std::string_view names[] = {"dyn",
                                               "null_type",
                                               "bool",
                                               "int",
                                               "uint",
                                               "double",
                                               "string",
                                               "bytes",
                                               "google.protobuf.Timestamp",
                                               "google.protobuf.Duration",
                                               "list",
                                               "map",
                                               "",
                                               "optional_type",
                                               "type",
                                               "",
                                               "",
                                               "error"};
  return v.kind == kind::object || v.kind == kind::opaque ? v.declared->name : names[std::size_t(v.kind)];
}

std::string scalar_text(const value& v) {
  switch (v.kind) {
  case kind::null:
    return "null";
  case kind::boolean:
    return v.boolean ? "true" : "false";
  case kind::int64:
    return std::to_string(v.integer);
  case kind::uint64:
    return std::to_string(v.natural);
  case kind::float64:
    return double_text(v.real);
  case kind::timestamp:
    return timestamp_text({v.integer, std::int64_t(v.size)});
  case kind::duration:
    return duration_text(v.integer);
  case kind::string:
  case kind::bytes:
  case kind::type:
    return std::string(v.text());
  default:
    return std::string(type_name(v));
  }
}

// Equality and concatenation, which both know Kubernetes' lists of the types set and map.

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
