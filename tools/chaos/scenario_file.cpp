#include "tools/chaos/scenario_file.hpp"
#include "policies/api/documents/document.hpp"
#include "tools/options/text_file.hpp"
#include <fmt/format.h>

namespace troupe::tools::chaos {

tl::expected<policies::chaos::scenario, std::string> load_scenario(const std::string& file) {
  const auto bytes = read_bytes(file);
  if (!bytes) return tl::make_unexpected(bytes.error());
  const auto document = policies::documents::document::read(*bytes);
  if (!document) return tl::make_unexpected(document.error().text(file));
  auto out = policies::chaos::read_scenario(*document);
  if (!out) return tl::make_unexpected(fmt::format("{}: {}", file, out.error()));
  return out;
}

} // namespace troupe::tools::chaos
