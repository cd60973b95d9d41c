#include "policies/text/strings.hpp"
#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_replace.h>

namespace troupe::text {

namespace {
// Debian 12's Abseil has its own string_view type.
absl::string_view to_absl(std::string_view input) { return {input.data(), input.size()}; }
} // namespace

std::string lower(std::string_view input) { return absl::AsciiStrToLower(to_absl(input)); }
std::string upper(std::string_view input) { return absl::AsciiStrToUpper(to_absl(input)); }
std::string to_hex(std::string_view bytes) { return absl::BytesToHexString(to_absl(bytes)); }

std::string replace_all(std::string_view input, std::string_view from, std::string_view to) {
  return absl::StrReplaceAll(to_absl(input), {{to_absl(from), to_absl(to)}});
}

std::vector<std::string_view> split(std::string_view input, char separator) {
  std::vector<std::string_view> parts;
  for (auto end = input.find(separator); end != input.npos; end = input.find(separator)) {
    parts.push_back(input.substr(0, end));
    input.remove_prefix(end + 1);
  }
  parts.push_back(input);
  return parts;
}

} // namespace troupe::text
