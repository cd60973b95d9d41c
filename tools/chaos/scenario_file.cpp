#include "tools/chaos/scenario_file.hpp"
#include "policies/api/documents/document.hpp"
#include "tools/options/text_file.hpp"
#include <fmt/format.h>

namespace troupe::tools::chaos {

error_or<policies::documents::document> load_document(const std::string& file) {
  return read_bytes(file).and_then([&](const std::string& bytes) {
    return policies::documents::document::read(bytes).map_error(
        [&](const auto& fault) { return error(fault.text(file)); });
  });
}

error_or<policies::chaos::scenario> load_scenario(const std::string& file) {
  const auto document = load_document(file);
  if (!document) return tl::make_unexpected(document.error());
  return scenario_in(*document, file);
}

error_or<policies::chaos::scenario> scenario_in(const policies::documents::document& document,
                                                const std::string& file) {
  auto out = policies::chaos::read_scenario(document);
  if (!out) return failure(fmt::format("{}", file), out.error());
  return out;
}

} // namespace troupe::tools::chaos
