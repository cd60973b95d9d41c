#include "actors/runtime/interface/image_reserve.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::actors::runtime {

namespace {

std::string image_reserve_file(const std::string& store) { return store + "/reserve"; }

} // namespace

image_reserve image_reserve::load(const std::string& store) {
  const auto content = files::read(image_reserve_file(store)).value_or("");
  std::string_view rest = content;
  const auto bytes = text::leading_number<std::uint64_t>(text::take_until(rest, ' '));
  return {bytes, text::leading_number<std::uint64_t>(rest)};
}

error_or<> image_reserve::save(const std::string& store) const {
  const auto content = fmt::format("{} {}\n", bytes, inodes);
  if (files::read(image_reserve_file(store)) == content) return {};
  return files::write_durably(image_reserve_file(store), content);
}

} // namespace troupe::actors::runtime
