#include "policies/diagnostics/inspector/memory_report.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

std::string size_cell(const api::json::object& holder, std::string_view key) {
  const auto bytes = api::int_at(holder, {key}, -1);
  return bytes < 0 ? "unknown" : short_bytes(static_cast<std::uint64_t>(bytes));
}

/// Returns a row with the name and size of each entry, largest first.
cells size_rows(std::vector<std::string> header, const api::json::array& entries, std::string_view key,
                std::size_t rows) {
  std::vector<std::pair<std::uint64_t, std::string>> sizes;
  for (const auto& each : entries)
    if (const auto bytes = api::int_at(each, {key}); bytes > 0)
      sizes.emplace_back(bytes, kubectl::printable(api::string_at(each, {"name"})));
  std::ranges::stable_sort(sizes, [](const auto& a, const auto& b) { return a.first > b.first; });
  cells out;
  out.push_back(std::move(header));
  std::uint64_t omitted = 0;
  for (const auto& [bytes, name] : sizes) {
    if (rows == 0 || out.size() <= rows)
      out.push_back({name.empty() ? "(cluster-scoped)" : name, short_bytes(bytes)});
    else
      omitted += bytes;
  }
  if (omitted > 0) out.push_back({fmt::format("({} more)", sizes.size() - rows), short_bytes(omitted)});
  return out;
}

} // namespace

std::string memory_text(const api::json::object& node, std::size_t rows) {
  // A worker must not be able to send escape sequences to an administrator's terminal.
  const auto word = [&](api::path where) { return kubectl::printable(api::string_at(node, where)); };
  if (!node.contains("owners"))
    return fmt::format("The memory of {} is unknown: {}\n", word({"name"}), word({"error"}));
  auto out =
      fmt::format("Node:     {}\nResident: {} ({} anonymous, {} mapped files)\n", word({"name"}),
                  size_cell(node, "residentBytes"), size_cell(node, "anonymousBytes"), size_cell(node, "fileBytes"));
  if (const auto* budget = api::object_at(node, {"budget"}))
    out += fmt::format("Budget:   {} (source: {}, pressure: {})\n", size_cell(*budget, "limitBytes"),
                       word({"budget", "source"}), word({"budget", "pressure"}));
  auto owners = size_rows({"OWNER", "MEMORY"}, api::list_at(node, {"owners"}), "bytes", 0);
  owners.push_back({"(unattributed heap)", size_cell(node, "unattributedBytes")});
  owners.push_back({"(allocator, stacks, static data)", size_cell(node, "overheadBytes")});
  out += "\n" + rendered(owners);
  if (api::int_at(node, {"unattributedBytes"}) < 0)
    out += fmt::format("The owners' estimates exceed the heap, which is {}.\n", size_cell(node, "heapBytes"));
  for (const auto& table :
       {size_rows({"RESOURCE TYPE", "MEMORY"}, api::list_at(node, {"types"}), "bytes", rows),
        size_rows({"NAMESPACE", "STORED"}, api::list_at(node, {"namespaces"}), "storedBytes", rows)})
    if (table.size() > 1) out.append("\n").append(rendered(table));
  return out;
}

} // namespace troupe::policies::inspection
