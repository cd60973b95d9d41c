// Kubernetes' library of semantic versions. One is held as its text without build metadata, which does not count.
#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cel {

namespace {

/// The parts between dots, before and behind the first dash.
struct version_parts {
  std::vector<std::string_view> numbers, prerelease;
};

version_parts parts_of_version(std::string_view text) {
  const auto dash = text.find('-');
  version_parts parts{split(text.substr(0, dash), '.')};
  if (dash != text.npos) parts.prerelease = split(text.substr(dash + 1), '.');
  return parts;
}

bool is_version_word(std::string_view word) {
  return !word.empty() &&
         std::all_of(word.begin(), word.end(), [](char c) { return is_letter(c) || is_digit(c) || c == '-'; });
}

error_or<> check_semver_text(std::string_view text) {
  if (text.empty()) return failure("Version string empty");
  const auto build = text.find('+');
  const auto parts = parts_of_version(text.substr(0, build));
  if (parts.numbers.size() < 3) return failure("No Major.Minor.Patch elements found");
  for (std::size_t i = 0; i < 3; ++i) {
    const auto number = parts.numbers[i];
    const auto* name = i == 0 ? "major" : i == 1 ? "minor" : "patch";
    if (!parse_integer<std::uint64_t>(number) || (i == 2 && parts.numbers.size() > 3))
      return failure(fmt::format("Invalid character(s) found in {} number {}", name, api::quote_string(number)));
    if (number.size() > 1 && number[0] == '0')
      return failure(fmt::format("{}{} number must not contain leading zeroes {}", char(name[0] - 32), name + 1,
                                 api::quote_string(number)));
  }
  for (const auto word : parts.prerelease) {
    if (!is_version_word(word)) return failure("Invalid character(s) found in prerelease " + api::quote_string(word));
    if (all_digits(word) && word.size() > 1 && word[0] == '0')
      return failure("Numeric PreRelease version must not contain leading zeroes " + api::quote_string(word));
  }
  if (build != text.npos)
    for (const auto word : split(text.substr(build + 1), '.'))
      if (!is_version_word(word))
        return failure("Invalid character(s) found in build meta data " + api::quote_string(word));
  return {};
}

/// Without "v" and leading zeros, with all three numbers.
std::string normalized_version(std::string_view text) {
  text.remove_prefix(text.starts_with('v'));
  const auto suffix = std::min(text.find_first_of("+-"), text.size());
  auto numbers = split(text.substr(0, suffix), '.');
  if (suffix == text.size() && numbers.size() < 3) numbers.resize(3, "0");
  std::string out;
  for (auto number : numbers) {
    while (number.size() > 1 && number[0] == '0')
      number.remove_prefix(1);
    out.append(number).append(".");
  }
  out.pop_back();
  return out.append(text.substr(suffix));
}

value version_from(const call& c) {
  const auto text = c.count() == 2 && c[1].boolean ? normalized_version(c[0].text()) : std::string(c[0].text());
  if (const auto valid = check_semver_text(text); !valid) return c.run.error(valid.error().message());
  return c.run.opaque(library_type("Semver"), text.substr(0, text.find('+')));
}

/// Numbers come before words.
int order_of_words(const std::vector<std::string_view>& a, const std::vector<std::string_view>& b) {
  for (std::size_t i = 0; i < a.size() && i < b.size(); ++i) {
    if (a[i] == b[i]) continue;
    if (all_digits(a[i]) != all_digits(b[i])) return all_digits(a[i]) ? -1 : 1;
    if (all_digits(a[i]) && a[i].size() != b[i].size()) return a[i].size() < b[i].size() ? -1 : 1;
    return a[i] < b[i] ? -1 : 1;
  }
  return a.size() < b.size() ? -1 : a.size() > b.size();
}

int version_order(const call& c) {
  c.run.work(c[0].size + c[1].size);
  const auto a = parts_of_version(c[0].text()), b = parts_of_version(c[1].text());
  if (const int order = order_of_words(a.numbers, b.numbers)) return order;
  if (a.prerelease.empty() != b.prerelease.empty()) return a.prerelease.empty() ? 1 : -1;
  return order_of_words(a.prerelease, b.prerelease);
}

value version_number(const call& c, std::size_t index) {
  c.run.work(c[0].size);
  return int_value(std::int64_t(parse_integer<std::uint64_t>(parts_of_version(c[0].text()).numbers[index]).value()));
}

value is_version(const call& c) { return bool_value(!version_from(c).failed()); }

constexpr declaration semver_table[] = {
    {"semver(string) -> Semver", version_from, pricing::scan},
    {"semver(string, bool) -> Semver", version_from, pricing::scan},
    {"isSemver(string) -> bool", is_version, pricing::scan},
    {"isSemver(string, bool) -> bool", is_version, pricing::scan},
    {"Semver::isGreaterThan(Semver) -> bool", [](const call& c) { return bool_value(version_order(c) > 0); }},
    {"Semver::isLessThan(Semver) -> bool", [](const call& c) { return bool_value(version_order(c) < 0); }},
    {"Semver::compareTo(Semver) -> int", [](const call& c) { return int_value(version_order(c)); }},
    {"Semver::major() -> int", [](const call& c) { return version_number(c, 0); }},
    {"Semver::minor() -> int", [](const call& c) { return version_number(c, 1); }},
    {"Semver::patch() -> int", [](const call& c) { return version_number(c, 2); }},
};

} // namespace

std::span<const declaration> semver_functions() { return semver_table; }

} // namespace troupe::policies::cel
