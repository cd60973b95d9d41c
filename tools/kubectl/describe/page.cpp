#include "tools/kubectl/describe/page.hpp"
#include "policies/api/cli/table_output.hpp"
#include "policies/api/cli/three_way.hpp"
#include <algorithm>
#include <ctime>

namespace troupe::tools::kubectl {

void page::put(int level, const std::string& text) {
  open_.append(2 * static_cast<std::size_t>(level), ' ').append(printable(text)).append("\n");
}

void page::optional(int level, std::string_view title, view value) {
  if (value != "") field(level, title, value);
}

void page::list(int level, std::string_view title, const words& values, std::string_view continued) {
  field(level, title, values.empty() ? "<none>" : join(values, fmt::format("\n{}\t", continued)));
}

void page::table_head(int level, std::string_view titles) {
  std::string dashes(titles);
  std::replace_if(dashes.begin(), dashes.end(), [](char c) { return c != '\t'; }, '-');
  put(level, std::string(titles));
  put(level, dashes);
}

void page::names(view object) {
  field(0, "Name", object["metadata.name"]);
  optional(0, "Namespace", object["metadata.namespace"]);
}

void page::marks(int level, view metadata) {
  list(level, "Labels", pair_lines(metadata["labels"]));
  annotations(level, metadata);
}

void page::annotations(int level, view metadata) {
  constexpr std::size_t line_max = 140;
  words lines;
  for (const auto& [key, each] : metadata["annotations"].members()) {
    if (key == last_applied) continue;
    auto value = each.text();
    if (value.ends_with('\n')) value.pop_back();
    const bool fits = key.size() + value.size() + 2 <= line_max && !has(value, "\n");
    lines.push_back(fits ? fmt::format("{}: {}", key, value) : key + ":");
    for (const auto& part : split(fits ? "" : value, '\n'))
      lines.push_back("  " + (part.size() > line_max - 2 ? part.substr(0, line_max - 2) + "..." : part));
  }
  if (level == 0 || !lines.empty()) list(level, "Annotations", lines);
}

void page::controller(view object) {
  if (const auto owner = object["metadata.ownerReferences"].item_with("controller", "true"))
    line(0, "Controlled By:\t{}/{}", owner["kind"], owner["name"]);
}

void page::flush() { done_ += aligned_description(std::exchange(open_, {})); }

std::string page::finished() {
  flush();
  return done_;
}

std::string long_time(view time) {
  const auto point = api::parse_time(time.text());
  if (!point) return "Mon, 01 Jan 0001 00:00:00 +0000";
  const std::time_t seconds = point->time_since_epoch() / 1s;
  std::tm local{};
  localtime_r(&seconds, &local);
  char text[64];
  return {text, std::strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S %z", &local)};
}

std::string bracketed(view list) { return "[" + join(list.texts(), " ") + "]"; }

words pair_lines(view map) {
  words out;
  for (const auto& [key, value] : map.members())
    out.push_back(key + "=" + value.text());
  return out;
}

std::string selector_or(view selector, std::string_view missing, std::string_view empty) {
  return selector ? or_else(selector_query(selector), empty) : std::string(missing);
}

std::vector<item> related(session& s, const resource_type& type, const std::string& ns, const std::string& labels,
                          const std::string& fields) {
  try {
    return select_items(s, type, ns, labels, fields);
  } catch (const failure& why) {
    if (why.code != 403 && !why.not_found()) throw;
    if (why.code == 403) fmt::print(stderr, "Warning: the description is incomplete: {}\n", why.message);
    return {};
  }
}

} // namespace troupe::tools::kubectl
