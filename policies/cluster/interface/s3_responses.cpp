#include "policies/cluster/interface/s3_responses.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

/// Returns the character that a reference such as "amp", "#43" or "#x2B" stands for, or 0.
char32_t referenced_character(std::string_view reference) {
  constexpr std::pair<std::string_view, char32_t> named[] = {
      {"amp", '&'}, {"lt", '<'}, {"gt", '>'}, {"quot", '"'}, {"apos", '\''}};
  for (const auto& [name, character] : named)
    if (reference == name) return character;
  if (!reference.starts_with('#')) return 0;
  const bool hexadecimal = reference.starts_with("#x");
  const auto* end = reference.data() + reference.size();
  std::uint32_t number = 0;
  const auto parsed = std::from_chars(reference.data() + (hexadecimal ? 2 : 1), end, number, hexadecimal ? 16 : 10);
  return parsed.ptr == end && number <= 0x10FFFF ? number : 0;
}

std::string unescape_xml(std::string_view content) {
  constexpr std::size_t reference_size_max = 12;
  std::string out;
  for (auto at = content.find('&'); at != std::string_view::npos; at = content.find('&')) {
    out += content.substr(0, at);
    content.remove_prefix(at + 1);
    const auto end = content.substr(0, reference_size_max).find(';');
    const auto character = end == std::string_view::npos ? U'\0' : referenced_character(content.substr(0, end));
    text::append_utf8(out, character != 0 ? character : U'&');
    if (character != 0) content.remove_prefix(end + 1);
  }
  return out.append(content);
}

bool s3_error_mentions(std::string_view body, std::initializer_list<std::string_view> phrases) {
  return std::ranges::any_of(phrases, [&](auto each) { return body.find(each) != std::string_view::npos; });
}

/// Parses "bytes FIRST-LAST/SIZE". The size may be an asterisk.
std::optional<s3_extent> parse_s3_content_range(std::string_view range) {
  if (text::take_until(range, ' ') != "bytes") return std::nullopt;
  const auto first = text::parse_integer<std::uint64_t>(text::take_until(range, '-'));
  const auto last = text::parse_integer<std::uint64_t>(text::take_until(range, '/'));
  const auto size = text::parse_integer<std::uint64_t>(range);
  if (!first || !last || *last < *first || (size && *last >= *size)) return std::nullopt;
  return s3_extent{*first, *last + 1, size};
}

s3_extent infer_s3_extent_from_size(const s3_download_head& head, std::uint64_t size) {
  const s3_extent whole{0, size, size};
  const s3_extent part{head.offset, head.length == 0 ? size : std::min(size, head.offset + head.length), size};
  if (!head.content_length) return head.status == 206 ? part : whole;
  return *head.content_length == size ? whole : part;
}

std::optional<s3_extent> infer_s3_extent(const s3_download_head& head) {
  if (head.object_size) return infer_s3_extent_from_size(head, *head.object_size);
  if (!head.content_length) return std::nullopt;
  const auto bytes = *head.content_length;
  if (head.length == 0) return head.offset == 0 ? std::optional(s3_extent{0, bytes, bytes}) : std::nullopt;
  if (head.status == 206 && bytes == head.length) return s3_extent{head.offset, head.offset + bytes};
  if (head.status == 200 && bytes >= head.offset + head.length) return s3_extent{0, bytes};
  return std::nullopt;
}

} // namespace

std::vector<std::string> s3_elements(std::string_view xml, std::string_view name) {
  const auto open = fmt::format("<{}>", name);
  std::vector<std::string> out;
  for (auto at = xml.find(open); at != std::string_view::npos; at = xml.find(open)) {
    xml.remove_prefix(at + open.size());
    out.push_back(unescape_xml(xml.substr(0, xml.find('<'))));
  }
  return out;
}

bool is_s3_error_document(std::string_view start) {
  start = text::trim(start);
  if (start.starts_with("<?xml")) text::take_until(start, '>');
  const auto root = text::lower(text::trim(start).substr(0, 16));
  return root.starts_with("<error>") || root.starts_with("<error ") || root.starts_with("<html>") ||
         root.starts_with("<html ") || root.starts_with("<!doctype html");
}

bool is_complete_s3_listing(std::string_view xml) {
  xml = text::trim(xml);
  const auto last_tag = xml.substr(std::min(xml.rfind('<'), xml.size()));
  return last_tag == "</ListBucketResult>" || (last_tag.starts_with("<ListBucketResult") && last_tag.ends_with("/>"));
}

std::string s3_error_text(int status, std::string_view body) {
  auto out = fmt::format("status {}", status);
  for (const auto* name : {"Code", "Message"})
    if (const auto found = s3_elements(body, name); !found.empty()) out += fmt::format(": {:.300}", found.front());
  return out;
}

s3_failure classify_s3_error(std::string_view method, int status, std::string_view body) {
  // Backblaze B2 and Garage report their quotas as AccessDenied, so only the message identifies them.
  const bool is_full = status == 507 || s3_error_mentions(body, {"QuotaExceeded</Code>", "StorageFull</Code>",
                                                                 "storage cap exceeded", "quota is reached"});
  if (is_full && method == "PUT") return s3_failure::full;
  // An archived object stays unreadable until the user restores it.
  if (status == 501 || s3_error_mentions(body, {"<Code>InvalidObjectState<"})) return s3_failure::permanent;
  if (status / 100 == 2 || status / 100 == 5 || status == 408 || status == 429 ||
      s3_error_mentions(body, {"<Code>RequestTimeout<", "<Code>SlowDown", "<Code>Throttl", "<Code>BadDigest<",
                               "<Code>IncompleteBody<", "<Code>OperationAborted<", "cap exceeded"}))
    return s3_failure::temporary;
  // Credentials that may read but not write or delete are common, and waiting does not change them.
  return method == "GET" ? s3_failure::unexpected : s3_failure::permanent;
}

std::optional<std::chrono::milliseconds> s3_retry_delay(const s3_attempts& attempts, std::chrono::milliseconds period,
                                                        std::uint8_t jitter) {
  constexpr int attempts_min = 3;
  // A waiting job occupies its node, so it must notice soon that the server is back.
  constexpr std::chrono::seconds backoff_max{8}, retry_after_max{30};
  using enum s3_failure;
  if (attempts.last == full || attempts.last == permanent || attempts.last == canceled) return std::nullopt;
  if (attempts.last == unexpected && !attempts.has_succeeded) return std::nullopt;
  const auto backoff = queueing::backoff_delay(std::chrono::milliseconds(256 + jitter), backoff_max, attempts.count);
  if (attempts.elapsed < period && (attempts.last == temporary || attempts.has_succeeded))
    return std::max<std::chrono::milliseconds>(backoff, std::min(attempts.retry_after, retry_after_max));
  return attempts.count < attempts_min ? std::optional(backoff) : std::nullopt;
}

std::optional<s3_extent> locate_s3_body(const s3_download_head& head) {
  auto extent = head.content_range.empty() ? infer_s3_extent(head) : parse_s3_content_range(head.content_range);
  if (!extent || head.offset < extent->begin || head.offset >= extent->end) return std::nullopt;
  if (head.content_length && *head.content_length != extent->end - extent->begin) return std::nullopt;
  if (!extent->object_size) extent->object_size = head.object_size;
  if (head.object_size && extent->object_size != head.object_size) return std::nullopt;
  return extent;
}

} // namespace troupe::policies::cluster
