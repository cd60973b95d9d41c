#include "policies/apiserver/pipeline/shard_selector.hpp"
#include "policies/api/schema/fingerprint.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::pipeline {

namespace {

api::failure invalid_shard_selector(std::string_view reason) {
  return api::failure(api::bad_request(fmt::format("invalid shard selector: {}", reason)));
}

bool skip_shard_token(std::string_view& input, std::string_view token) {
  input = text::trim(input);
  if (!input.starts_with(token)) return false;
  input.remove_prefix(token.size());
  return true;
}

/// Takes an argument such as `, '0x1f'` and returns its digits, or an empty string if it is malformed.
std::string_view take_shard_bound(std::string_view& input) {
  if (!skip_shard_token(input, ",")) return {};
  const bool single_quotes = skip_shard_token(input, "'0x");
  if (!single_quotes && !skip_shard_token(input, "\"0x")) return {};
  const auto digits = text::take_while(input, text::is_hex);
  return skip_shard_token(input, single_quotes ? "'" : "\"") ? digits : std::string_view();
}

} // namespace

api::result<shard_selector> shard_selector::parse(std::string_view input) {
  constexpr std::string_view syntax = "expected shardRange(FIELD, '0xSTART', '0xEND') terms that are joined with ||";
  shard_selector out;
  do {
    if (!skip_shard_token(input, "shardRange") || !skip_shard_token(input, "(")) return invalid_shard_selector(syntax);
    const bool by_namespace = skip_shard_token(input, "object.metadata.namespace");
    if (!by_namespace && !skip_shard_token(input, "object.metadata.uid"))
      return invalid_shard_selector("the field must be object.metadata.uid or object.metadata.namespace");
    if (!out.ranges_.empty() && by_namespace != out.by_namespace_)
      return invalid_shard_selector("all ranges must use the same field");
    out.by_namespace_ = by_namespace;
    const auto start_digits = take_shard_bound(input);
    const auto end_digits = take_shard_bound(input);
    if (start_digits.empty() || end_digits.empty() || !skip_shard_token(input, ")"))
      return invalid_shard_selector(syntax);
    const auto start = text::parse_integer<std::uint64_t>(start_digits, 16);
    const auto end = text::parse_integer<std::uint64_t>(end_digits, 16).value_or(0);
    const bool is_unbounded = end_digits == "10000000000000000";
    if (!start || (!is_unbounded && *start >= end))
      return invalid_shard_selector("a range must start before its end, which is at most 0x10000000000000000");
    out.ranges_.push_back({*start, is_unbounded ? UINT64_MAX : end - 1});
  } while (skip_shard_token(input, "||"));
  if (!input.empty()) return invalid_shard_selector(syntax);
  std::ranges::sort(out.ranges_, {}, &hash_range::first);
  for (std::size_t i = 1; i < out.ranges_.size(); ++i)
    out.ranges_[i].last = std::max(out.ranges_[i].last, out.ranges_[i - 1].last);
  return out;
}

bool shard_selector::matches(const api::object& object) const {
  if (ranges_.empty()) return true;
  const auto hash = schema::fingerprint(by_namespace_ ? object.ns() : object.uid());
  const auto found = std::ranges::lower_bound(ranges_, hash, {}, &hash_range::last);
  return found != ranges_.end() && found->first <= hash;
}

} // namespace troupe::policies::pipeline
