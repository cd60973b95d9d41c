#pragma once
#include "policies/api/schema/yaml_reader.hpp"
#include <string>
#include <string_view>

/// The readers of files and bodies that people write: settings, scenarios, policies, secrets.
namespace troupe::policies::documents {

using schema::text_place;

/// Something wrong in a text that somebody wrote.
struct fault {
  std::string what;   ///< "there is no setting log-levle"
  std::string advice; ///< what would be right: "did you mean log-level?"; may be empty
  text_place at{};

  /// `settings.yaml: line 3, column 1: there is no setting log-levle; did you mean log-level?`
  [[nodiscard]] std::string text(std::string_view file = {}) const;
};

} // namespace troupe::policies::documents
