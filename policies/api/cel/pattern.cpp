#include "policies/api/cel/pattern.hpp"
#include <fmt/format.h>
#include <re2/re2.h>

namespace troupe::policies::cel {

namespace {

std::string_view complaint_of(RE2::ErrorCode code) {
  switch (code) {
  case RE2::ErrorBadEscape:
    return "invalid escape sequence";
  case RE2::ErrorBadCharClass:
    return "invalid character class";
  case RE2::ErrorBadCharRange:
    return "invalid character class range";
  case RE2::ErrorMissingBracket:
    return "missing closing ]";
  case RE2::ErrorMissingParen:
    return "missing closing )";
  case RE2::ErrorUnexpectedParen:
    return "unexpected )";
  case RE2::ErrorTrailingBackslash:
    return "trailing backslash at end of expression";
  case RE2::ErrorRepeatArgument:
    return "missing argument to repetition operator";
  case RE2::ErrorRepeatSize:
    return "invalid repeat count";
  case RE2::ErrorRepeatOp:
    return "invalid nested repetition operator";
  case RE2::ErrorBadPerlOp:
    return "invalid or unsupported Perl syntax";
  case RE2::ErrorBadUTF8:
    return "invalid UTF-8";
  case RE2::ErrorBadNamedCapture:
    return "invalid named capture";
  case RE2::ErrorPatternTooLarge:
    return "expression too large";
  default:
    return "internal error";
  }
}

/// RE2's limit on memory does not hold while it parses, when each of them takes up to 30 KB.
std::size_t count_unicode_classes(std::string_view source) {
  std::size_t count = 0;
  for (auto at = source.find('\\'); at < source.size() - 1 && at != source.npos; at = source.find('\\', at + 2))
    count += source[at + 1] == 'p' || source[at + 1] == 'P';
  return count;
}

} // namespace

error_or<pattern> pattern::compile(std::string_view source) {
  constexpr std::size_t pattern_bytes_max = 100'000, unicode_classes_max = 500;
  if (source.size() > pattern_bytes_max || count_unicode_classes(source) > unicode_classes_max)
    return troupe::failure("error parsing regexp: expression too large");
  RE2::Options how;
  how.set_log_errors(false);
  auto compiled = std::make_shared<const RE2>(re2::StringPiece(source.data(), source.size()), how);
  if (compiled->ok()) return pattern(std::move(compiled));
  const std::string_view part = compiled->error_code() == RE2::ErrorPatternTooLarge ? source : compiled->error_arg();
  return tl::unexpected(fmt::format("error parsing regexp: {}: `{}`", complaint_of(compiled->error_code()), part));
}

bool pattern::matches(std::string_view text) const {
  return compiled_->Match({text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED, nullptr, 0);
}

std::optional<std::string_view> pattern::find(std::string_view text, std::size_t from) const {
  re2::StringPiece found;
  if (!compiled_->Match({text.data(), text.size()}, from, text.size(), RE2::UNANCHORED, &found, 1)) return std::nullopt;
  return std::string_view(found.data(), found.size());
}

std::vector<std::string_view> pattern::groups(std::string_view text) const {
  const int count = compiled_->NumberOfCapturingGroups() + 1;
  std::vector<re2::StringPiece> found(static_cast<std::size_t>(count));
  if (!compiled_->Match({text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED, found.data(), count)) return {};
  std::vector<std::string_view> out;
  out.reserve(found.size());
  for (const auto& each : found)
    out.emplace_back(each.data(), each.size());
  return out;
}

std::optional<int> pattern::group_index(std::string_view name) const {
  const auto& named = compiled_->NamedCapturingGroups();
  const auto found = named.find(std::string(name));
  return found == named.end() ? std::nullopt : std::optional(found->second);
}

const std::string& pattern::source() const noexcept { return compiled_->pattern(); }
std::size_t pattern::size() const noexcept { return std::size_t(compiled_->ProgramSize()); }

} // namespace troupe::policies::cel
