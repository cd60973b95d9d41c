#include "policies/apiserver/printing/printer.hpp"
#include "policies/apiserver/printing/cells.hpp"

namespace troupe::policies::printing {

namespace {

constexpr column name_and_creation[] = {
    name_column,
    {"Created At", "date", "", 0, "Time at which the object was created.",
     [](const row& r) -> json::value {
       auto created = api::parse_time(api::string_at(r.body, {"metadata", "creationTimestamp"}));
       return json::value(created ? api::format_time(*created) : std::string());
     }},
};

} // namespace

columns default_columns() noexcept { return name_and_creation; }

} // namespace troupe::policies::printing
