#pragma once
#include "policies/api/schema/descriptor.hpp"
#include "policies/api/schema/type_loader.hpp"
#include <vector>

namespace troupe::policies::schema {

/// The descriptors of a table in the form of `tables/resources.json`, in its order, with their types.
[[nodiscard]] std::vector<descriptor> load_descriptors(std::string_view table, const type_tables_loaded& types);

} // namespace troupe::policies::schema
