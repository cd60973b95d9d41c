#include "policies/controller_manager/job/job_indexes.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <optional>

namespace troupe::policies::controllers {

namespace {

std::optional<std::int64_t> read_index(std::string_view text) {
  const auto number = troupe::text::parse_integer<std::int32_t>(text);
  return number >= 0 ? number : std::nullopt;
}

} // namespace

job_indexes::job_indexes(const std::set<std::int64_t>& indexes) {
  for (auto index : indexes) append({index, index});
}

job_indexes job_indexes::parse(std::string_view text, std::int64_t completions) {
  job_indexes out;
  for (const auto part : troupe::text::split(text, ',')) {
    auto dash = part.find('-');
    auto first = read_index(part.substr(0, dash));
    auto last = dash == part.npos ? first : read_index(part.substr(dash + 1));
    if (!first || !last || *last < *first) continue;
    if (*first < completions) out.append({*first, std::min(*last, completions - 1)});
  }
  return out;
}

void job_indexes::append(range next) {
  if (ranges_.empty() || next.first > ranges_.back().last + 1) ranges_.push_back(next);
  else ranges_.back().last = std::max(ranges_.back().last, next.last);
}

void job_indexes::add(const job_indexes& others) {
  std::vector<range> all;
  std::ranges::merge(ranges_, others.ranges_, std::back_inserter(all), {}, &range::first, &range::first);
  ranges_.clear();
  for (auto& r : all) append(r);
}

bool job_indexes::contains(std::int64_t index) const noexcept {
  auto after = std::ranges::lower_bound(ranges_, index, {}, &range::last);
  return after != ranges_.end() && after->first <= index;
}

std::int64_t job_indexes::size() const noexcept {
  std::int64_t out = 0;
  for (auto& r : ranges_) out += r.last - r.first + 1;
  return out;
}

std::int64_t job_indexes::common_with(const job_indexes& others) const noexcept {
  std::int64_t out = 0;
  auto a = ranges_.begin(), b = others.ranges_.begin();
  while (a != ranges_.end() && b != others.ranges_.end()) {
    out += std::max<std::int64_t>(0, std::min(a->last, b->last) - std::max(a->first, b->first) + 1);
    if (a->last < b->last) ++a;
    else ++b;
  }
  return out;
}

std::vector<std::int64_t> job_indexes::missing(std::int64_t completions, std::size_t count_max) const {
  std::vector<std::int64_t> out;
  std::int64_t candidate = 0;
  auto fill_up_to = [&](std::int64_t end) {
    for (; candidate < std::min(end, completions) && out.size() < count_max; ++candidate) out.push_back(candidate);
  };
  for (auto& r : ranges_) {
    fill_up_to(r.first);
    candidate = r.last + 1;
  }
  fill_up_to(completions);
  return out;
}

std::string job_indexes::text() const {
  std::string out;
  for (auto& r : ranges_) {
    if (!out.empty()) out += ',';
    out += std::to_string(r.first);
    // Kubernetes writes two neighbours as "1,2".
    if (r.last > r.first) out += fmt::format("{}{}", r.last == r.first + 1 ? ',' : '-', r.last);
  }
  return out;
}

} // namespace troupe::policies::controllers
