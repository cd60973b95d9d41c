#include "policies/api/cel/value.hpp"
#include "policies/api/cel/cost.hpp"
#include "policies/api/cel/document_view.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/api/cel/time_text.hpp"
#include <algorithm>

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

} // namespace troupe::policies::cel
