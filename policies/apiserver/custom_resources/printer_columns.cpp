#include "policies/apiserver/custom_resources/printer_columns.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/jsonpath.hpp"
#include "policies/apiserver/printing/cells.hpp"

namespace troupe::policies::custom_resources {

namespace {

namespace json = api::json;

json::value cell_of(kubectl::view found, std::string_view type, api::time_point now) {
  auto& value = found.value();
  if (!found) return nullptr;
  if (type == "string") return json::value(found.text());
  if (type == "integer" && value.is_double()) return static_cast<std::int64_t>(value.get_double());
  if (type == "date" && value.is_string())
    return json::value(api::parse_time(value.get_string()) ? printing::age(value.get_string(), now) : "<invalid>");
  const bool fits = type == "boolean" ? value.is_bool() : type != "date" && value.is_number();
  return fits ? value : nullptr;
}

} // namespace

printer_columns::printer_columns(const json::object& declared) : columns_{printing::name_column} {
  if (auto* more = api::array_at(declared, {"additionalPrinterColumns"})) {
    for (auto& one : *more) {
      columns_.push_back({api::string_at(one, {"name"}), api::string_at(one, {"type"}), api::string_at(one, {"format"}),
                          static_cast<int>(api::int_at(one, {"priority"})), api::string_at(one, {"description"}),
                          nullptr});
      paths_.push_back(api::string_at(one, {"jsonPath"}));
    }
  } else {
    columns_.push_back({"Age", "date", "", 0, printing::age_column.description, nullptr});
    paths_.emplace_back(".metadata.creationTimestamp");
  }
  heads_ = columns_;
}

json::array printer_columns::cells(const printing::row& of) const {
  const json::value body = of.body;
  json::array out{printing::name_cell(of)};
  for (std::size_t i = 0; i < paths_.size(); ++i) {
    auto& cell = out.emplace_back(nullptr);
    try {
      auto found = kubectl::find_by_path(body, paths_[i]);
      if (!found.empty()) cell = cell_of(found.front(), columns_[i + 1].type, of.now);
    } catch (const kubectl::failure&) { // NOLINT(bugprone-empty-catch): a path that does not fit finds nothing.
    }
  }
  return out;
}

} // namespace troupe::policies::custom_resources
