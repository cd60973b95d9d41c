#include "policies/apiserver/validation/difference.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cstddef>
#include <fmt/format.h>
#include <unordered_map>
#include <vector>

namespace troupe::policies::validation {

namespace {

namespace json = api::json;

using lines = std::vector<std::string_view>;

lines split(std::string_view input) { return text::split(input, '\n'); }

/// Equal lines: `size` of them from line `a` of the one text and line `b` of the other.
struct block {
  std::size_t a, b, size;
};

/// Finds the longest run of equal lines, then looks before and behind it. In long texts, lines that are everywhere only
/// count next to others that are equal.
class matcher {
public:
  matcher(const lines& a, const lines& b) : a_(a), b_(b) {
    for (std::size_t i = 0; i < b.size(); ++i)
      places_[b[i]].push_back(i);
    constexpr std::size_t long_text = 200;
    if (b.size() < long_text) return;
    const std::size_t most = b.size() / 100 + 1;
    std::erase_if(places_, [&](auto& entry) { return entry.second.size() > most; });
  }

  /// All blocks in order, neighbours joined, and an empty one at the end.
  std::vector<block> blocks() {
    struct range {
      std::size_t a_from, a_to, b_from, b_to;
    };
    std::vector<block> found;
    std::vector<range> open{{0, a_.size(), 0, b_.size()}};
    while (!open.empty() && steps_ > 0) {
      auto r = open.back();
      open.pop_back();
      auto best = longest(r.a_from, r.a_to, r.b_from, r.b_to);
      if (best.size == 0) continue;
      found.push_back(best);
      if (r.a_from < best.a && r.b_from < best.b) open.push_back({r.a_from, best.a, r.b_from, best.b});
      if (best.a + best.size < r.a_to && best.b + best.size < r.b_to)
        open.push_back({best.a + best.size, r.a_to, best.b + best.size, r.b_to});
    }
    std::ranges::sort(found, {}, [](auto& one) { return std::pair(one.a, one.b); });
    std::vector<block> out;
    for (auto& next : found)
      if (!out.empty() && out.back().a + out.back().size == next.a && out.back().b + out.back().size == next.b)
        out.back().size += next.size;
      else
        out.push_back(next);
    out.push_back({a_.size(), b_.size(), 0});
    return out;
  }
  [[nodiscard]] bool gave_up() const noexcept { return steps_ <= 0; }

private:
  block longest(std::size_t a_from, std::size_t a_to, std::size_t b_from, std::size_t b_to) {
    block best{a_from, b_from, 0};
    std::unordered_map<std::size_t, std::size_t> ends, next; ///< length of the run that ends at a line of `b`
    for (std::size_t i = a_from; i < a_to; ++i) {
      next.clear();
      if (auto at = places_.find(a_[i]); at != places_.end())
        for (auto j : at->second) {
          --steps_;
          if (j < b_from) continue;
          if (j >= b_to) break;
          auto before = j > 0 ? ends.find(j - 1) : ends.end();
          auto size = next[j] = (before == ends.end() ? 0 : before->second) + 1;
          if (size > best.size) best = {i + 1 - size, j + 1 - size, size};
        }
      --steps_;
      ends.swap(next);
    }
    while (best.a > a_from && best.b > b_from && a_[best.a - 1] == b_[best.b - 1])
      best = {best.a - 1, best.b - 1, best.size + 1};
    while (best.a + best.size < a_to && best.b + best.size < b_to && a_[best.a + best.size] == b_[best.b + best.size])
      ++best.size;
    return best;
  }

  const lines &a_, &b_;
  std::unordered_map<std::string_view, std::vector<std::size_t>> places_;
  std::ptrdiff_t steps_ = 20'000'000; ///< what may be spent on one answer
};

/// A stretch that is equal or was replaced.
struct step {
  bool equal;
  std::size_t a_from, a_to, b_from, b_to;
};

std::vector<step> steps_of(const std::vector<block>& blocks) {
  std::vector<step> out;
  std::size_t a = 0, b = 0;
  for (auto& one : blocks) {
    if (a < one.a || b < one.b) out.push_back({false, a, one.a, b, one.b});
    a = one.a + one.size;
    b = one.b + one.size;
    if (one.size > 0) out.push_back({true, one.a, a, one.b, b});
  }
  return out;
}

std::string range_text(std::size_t from, std::size_t to) {
  auto length = to - from;
  if (length == 1) return std::to_string(from + 1);
  return fmt::format("{},{}", length == 0 ? from : from + 1, length);
}

void write_group(std::string& out, const std::vector<step>& group, const lines& a, const lines& b) {
  out += fmt::format("@@ -{} +{} @@\n", range_text(group.front().a_from, group.back().a_to),
                     range_text(group.front().b_from, group.back().b_to));
  auto write = [&](char mark, const lines& from, std::size_t first, std::size_t last) {
    for (auto i = first; i < last; ++i)
      (out += mark).append(from[i]) += '\n';
  };
  for (auto& one : group) {
    write(one.equal ? ' ' : '-', a, one.a_from, one.a_to);
    if (!one.equal) write('+', b, one.b_from, one.b_to);
  }
}

void write_pretty(std::string& out, const json::value& value, std::size_t depth) {
  auto* object = value.if_object();
  auto* array = value.if_array();
  if ((!object || object->empty()) && (!array || array->empty())) {
    out += json::serialize(value);
    return;
  }
  const std::string indent(depth + 1, ' ');
  char before = object ? '{' : '[';
  auto begin = [&] {
    out += before;
    (out += '\n') += indent;
    before = ',';
  };
  if (object)
    for (auto& member : *object) {
      begin();
      out += json::serialize(json::value(member.key())) + ": ";
      write_pretty(out, member.value(), depth + 1);
    }
  else
    for (auto& item : *array) {
      begin();
      write_pretty(out, item, depth + 1);
    }
  (out += '\n').append(depth, ' ') += object ? '}' : ']';
}

} // namespace

std::string unified_diff(std::string_view before, std::string_view after) {
  constexpr std::size_t around = 3;
  if (before == after) return {};
  const auto a = split(before), b = split(after);
  matcher work(a, b);
  auto steps = steps_of(work.blocks());
  if (work.gave_up()) return {};
  std::string out;
  std::vector<step> group;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    auto one = steps[i];
    const bool first = i == 0, last = i + 1 == steps.size();
    if (one.equal && first) {
      one.a_from = std::max(one.a_from, one.a_to - std::min(one.a_to, around));
      one.b_from = std::max(one.b_from, one.b_to - std::min(one.b_to, around));
    }
    if (one.equal && last) {
      one.a_to = std::min(one.a_to, one.a_from + around);
      one.b_to = std::min(one.b_to, one.b_from + around);
    }
    // A long equal stretch ends one group and begins the next.
    if (one.equal && one.a_to - one.a_from > 2 * around) {
      group.push_back({true, one.a_from, one.a_from + around, one.b_from, one.b_from + around});
      write_group(out, group, a, b);
      group.clear();
      one.a_from = one.a_to - around;
      one.b_from = one.b_to - around;
    }
    group.push_back(one);
  }
  if (group.size() > 1 || (group.size() == 1 && !group[0].equal)) write_group(out, group, a, b);
  return out;
}

std::string pretty(const json::value& document) {
  std::string out;
  write_pretty(out, document, 0);
  return out;
}

} // namespace troupe::policies::validation
