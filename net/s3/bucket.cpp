#include "net/s3/bucket.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <cstring>
#include <fmt/format.h>
#include <openssl/evp.h>
#include <utility>

namespace troupe::net::s3 {

namespace {

using policies::cluster::s3_elements;

/// Object Lock requires a checksum. Unlike the x-amz-checksum headers, Content-MD5 works on all compatible servers.
error_or<std::string> content_md5(const curl::body_stream& content) {
  const std::unique_ptr<EVP_MD, decltype(&EVP_MD_free)> md5(EVP_MD_fetch(nullptr, "MD5", "-fips"), EVP_MD_free);
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  // A host without MD5 can still upload to buckets that do not require it.
  if (!md5 || EVP_DigestInit_ex(context.get(), md5.get(), nullptr) != 1) return std::string();
  std::string buffer(64 << 10, '\0');
  for (auto left = content.size; left > 0;) {
    const auto count = content.read(buffer.data(), std::min<std::uint64_t>(left, buffer.size()));
    if (!count || *count == 0)
      return tl::unexpected(count ? std::string("the content ended early") : count.error().message());
    EVP_DigestUpdate(context.get(), buffer.data(), *count);
    left -= *count;
  }
  unsigned size = 0;
  EVP_DigestFinal_ex(context.get(), reinterpret_cast<unsigned char*>(buffer.data()), &size);
  return text::encode_base64(buffer.substr(0, size));
}

} // namespace

struct bucket::listing {
  std::string prefix{};
  bool is_recursive = true;
  object_sizes objects{};
  std::string continuation{};
  std::size_t pages = 0;
  bool is_complete = false;
};

bucket::bucket(bucket_config config, std::unique_ptr<transport> network, retry_options retries)
    : folder_(config.location.folder), client_(std::move(config), std::move(network), std::move(retries)) {}

attempt<void> bucket::list_page(listing& state) {
  http::query_parameters query{{"list-type", "2"}, {"prefix", folder_ + state.prefix}};
  if (!state.is_recursive) query.emplace_back("delimiter", "/");
  if (state.pages > 0) query.emplace_back("continuation-token", state.continuation);
  const auto page = client_.exchange({.query = std::move(query)});
  if (!page) return tl::unexpected(page.error());
  if (!policies::cluster::is_complete_s3_listing(*page)) {
    if (page->starts_with("<?xml") || page->starts_with("<List"))
      return client_.fail(s3_failure::temporary, "the object list is incomplete");
    return client_.fail(s3_failure::unexpected, "the server did not return an S3 object list; check the URL and port");
  }
  const auto keys = s3_elements(*page, "Key"), sizes = s3_elements(*page, "Size");
  for (std::size_t i = 0; i < keys.size(); ++i)
    if (keys[i].starts_with(folder_) && !keys[i].ends_with('/'))
      state.objects.emplace(keys[i].substr(folder_.size()),
                            i < sizes.size() ? text::leading_number<std::uint64_t>(sizes[i]) : 0);
  // A page can be short or empty, although more pages follow.
  state.is_complete = page->find("<IsTruncated>true<") == std::string::npos;
  if (state.is_complete) return {};
  const auto token = s3_elements(*page, "NextContinuationToken");
  if (token.empty()) return client_.fail(s3_failure::permanent, "the server does not support ListObjectsV2");
  if (++state.pages >= listed_objects_max / 100 || state.objects.size() > listed_objects_max)
    return client_.fail(s3_failure::permanent, fmt::format("{}{} has too many objects", folder_, state.prefix));
  state.continuation = token.front();
  return {};
}

error_or<object_sizes> bucket::list_objects(const std::string& prefix, bool recursive) {
  listing state{prefix, recursive};
  while (!state.is_complete)
    if (const auto listed = client_.retry([&] { return list_page(state); }); !listed)
      return tl::unexpected(listed.error());
  return std::move(state.objects);
}

attempt<void> bucket::look_up_size(download& from) {
  listing state{from.name};
  while (!state.is_complete && !state.objects.contains(from.name))
    if (auto listed = list_page(state); !listed) return listed;
  const auto found = state.objects.find(from.name);
  from.size = found == state.objects.end() ? std::nullopt : std::optional(found->second);
  return {};
}

attempt<std::optional<download::response>> bucket::request_rest(download& from) {
  operation call{.path = object_path(from.name)};
  if (from.position > 0 || from.limit)
    call.range = fmt::format("bytes={}-{}", from.position, from.limit ? std::to_string(*from.limit - 1) : "");
  const auto head = client_.send(call);
  if (!head) return tl::unexpected(head.error());
  auto start = client_.read_start(head->status);
  if (!start) return tl::unexpected(start.error());
  const auto extent = policies::cluster::locate_s3_body(
      {.offset = from.position,
       .length = from.limit ? *from.limit - from.position : 0,
       .object_size = from.size,
       .status = head->status,
       .content_range = head->fields.find("content-range"),
       .content_length = text::parse_integer<std::uint64_t>(head->fields.find("content-length"))});
  if (!extent) return std::nullopt;
  from.size = extent->object_size;
  return download::response{extent->begin, extent->end, std::move(*start)};
}

attempt<void> bucket::open_response(download& from) {
  // Only the listing can confirm that an object is missing or short, or explain an ambiguous response.
  for (;; from.needs_listing = true) {
    if (from.needs_listing)
      if (auto listed = look_up_size(from); !listed) return listed;
    if (from.is_complete()) return {};
    auto opened = request_rest(from);
    const int status = opened ? 0 : opened.error().status;
    if (!opened && status != 404 && status != 416) return tl::unexpected(opened.error());
    if (opened && *opened) {
      from.current = std::move(*opened);
      return {};
    }
    if (!from.needs_listing) continue;
    from.is_missing = status == 404 && !from.size;
    if (from.is_missing) return {};
    return client_.fail(s3_failure::temporary,
                        opened ? std::string("the response does not have the requested bytes")
                               : fmt::format("status {}, although the bucket lists the object", status));
  }
}

attempt<std::size_t> bucket::read_response(download::response& body, std::span<char> into) {
  attempt<std::size_t> count = body.buffered.copy(into.data(), into.size());
  body.buffered.erase(0, *count);
  if (*count == 0) count = client_.read(into);
  if (!count) return count;
  if (*count == 0) return client_.fail(s3_failure::temporary, "the response ended early");
  body.position += *count;
  if (body.position < body.end) return count;
  // Without a Content-Length, only the end of the body shows that it has the expected size.
  char extra = 0;
  auto more = client_.read({&extra, 1});
  if (!more) return more;
  if (*more > 0 || body.position > body.end || !body.buffered.empty())
    return client_.fail(s3_failure::temporary, "the response is longer than the object");
  return count;
}

attempt<std::size_t> bucket::read_once(download& from, std::span<char> into) {
  while (!from.is_complete()) {
    if (!from.current) {
      if (const auto opened = open_response(from); !opened) return tl::unexpected(opened.error());
      continue;
    }
    const auto first = from.current->position;
    invariant(first <= from.position, "a download skips no byte of its object");
    auto count = read_response(*from.current, into);
    if (!count || from.current->position == from.current->end) from.current.reset();
    if (!count) return count;
    // A server that ignores the range also sends the bytes before and after it.
    const auto end = std::min(first + *count, from.limit.value_or(first + *count));
    if (end <= from.position) continue;
    std::memmove(into.data(), into.data() + (from.position - first), end - from.position);
    return end - std::exchange(from.position, end);
  }
  return 0;
}

error_or<std::size_t> bucket::read(download& from, std::span<char> into) {
  std::size_t count = 0;
  const auto step = [&] { return read_once(from, into).map([&](std::size_t read) { count = read; }); };
  return client_.retry(step).map([&] { return count; });
}

error_or<std::optional<std::string>> bucket::read_all(const download& start, std::size_t bytes_max, bool resumes) {
  download from = start;
  std::string content;
  std::array<char, 16 << 10> buffer{};
  const auto done = client_.retry([&]() -> attempt<void> {
    if (!resumes) {
      from = start;
      content.clear();
    }
    const auto before = content.size();
    for (;;) {
      auto count = read_once(from, buffer);
      if (!count) count.error().has_progressed = resumes && content.size() > before;
      if (!count) return tl::unexpected(count.error());
      if (*count == 0) return {};
      if (content.size() + *count > bytes_max) return client_.fail(s3_failure::permanent, "the object is too large");
      content.append(buffer.data(), *count);
    }
  });
  if (!done) return tl::unexpected(done.error());
  return from.is_missing ? std::nullopt : std::optional(std::move(content));
}

error_or<std::optional<std::string>> bucket::get_range(const std::string& name, std::uint64_t offset,
                                                       std::uint64_t length, std::size_t bytes_max) {
  download from{.name = name, .position = offset};
  if (length > 0) from.limit = offset + length;
  // A whole object has no expected length. It may also be replaced between two attempts, which must not be joined.
  from.needs_listing = offset == 0 && length == 0;
  return read_all(from, bytes_max, !from.needs_listing);
}

error_or<std::optional<std::string>> bucket::get_hashed(const std::string& name, std::string_view sha256,
                                                        std::size_t bytes_max) {
  constexpr int downloads_max = 4;
  std::string previous;
  for (int i = 0; i < downloads_max; ++i) {
    auto content = read_all({.name = name, .needs_listing = i > 0}, bytes_max, true);
    if (!content) return content;
    const auto& found = *content;
    if (!found) return content;
    auto digest = text::sha256_hex(*found);
    if (digest == sha256 || digest == previous) return content;
    previous = std::move(digest);
  }
  return failure(client_.fail(s3_failure::permanent, "each download has different content").value().message);
}

error_or<> bucket::put(const std::string& name, const body_opener& open, const std::string& sha256) {
  const auto md5 = open().and_then(content_md5);
  if (!md5) return failure(fmt::format("read {}", name), md5.error());
  const operation call{.method = "PUT", .path = object_path(name), .sha256 = sha256, .md5 = *md5, .open = open};
  return client_.retry([&] { return client_.exchange(call).map([](const std::string&) {}); });
}

error_or<> bucket::remove(const std::string& name) {
  return client_.retry([&]() -> attempt<void> {
    const auto response = client_.exchange({.method = "DELETE", .path = object_path(name)});
    // Unlike AWS, Google Cloud Storage reports that the object does not exist.
    if (response || response.error().status == 404) return {};
    return tl::unexpected(response.error());
  });
}

} // namespace troupe::net::s3
