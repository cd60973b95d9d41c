#pragma once
#include "policies/api/documents/document.hpp"
#include "policies/diagnostics/chaos/scenario.hpp"
#include "policies/text/error.hpp"
#include <string>

namespace troupe::tools::chaos {

/// Reads a scenario from a YAML or JSON file; the error is a sentence with the file's name.
[[nodiscard]] error_or<policies::chaos::scenario> load_scenario(const std::string& file);
/// The two steps of `load_scenario`, because a pipe can be read only once.
[[nodiscard]] error_or<policies::documents::document> load_document(const std::string& file);
[[nodiscard]] error_or<policies::chaos::scenario> scenario_in(const policies::documents::document& document,
                                                              const std::string& file);

} // namespace troupe::tools::chaos
