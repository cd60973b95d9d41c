#pragma once
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// How a client interprets the responses of S3-compatible servers, and when it repeats a request. The table in
/// `tests/actors/volumes/model/fake_bucket.hpp` lists how the servers differ.
namespace troupe::policies::cluster {

/// Returns the content of each element with this name. S3 writes the elements that Troupe reads without attributes.
[[nodiscard]] std::vector<std::string> s3_elements(std::string_view xml, std::string_view name);
/// Whether a body that starts with these bytes is an S3 error or a proxy's HTML page. Both can have status 200.
[[nodiscard]] bool is_s3_error_document(std::string_view start);
/// Whether the document is a whole page of a listing. A truncated page would make objects seem deleted.
[[nodiscard]] bool is_complete_s3_listing(std::string_view xml);
[[nodiscard]] std::string s3_error_text(int status, std::string_view body);

enum class s3_failure : std::uint8_t {
  temporary,   ///< The server is busy or limits the client, or the response is incomplete.
  unreachable, ///< There is no connection. Before the first success, the URL may be wrong.
  unexpected,  ///< Before the first success, a setting is probably wrong. Afterwards, it counts as temporary.
  full,        ///< A quota or a disk has no room for an upload.
  permanent,
  canceled,
};
[[nodiscard]] s3_failure classify_s3_error(std::string_view method, int status, std::string_view body);

/// The failed attempts of one request.
struct s3_attempts {
  s3_failure last{};
  int count = 0;
  std::chrono::milliseconds elapsed{};
  std::chrono::seconds retry_after{}; ///< From the last response's header
  bool has_succeeded = false;         ///< An earlier request of the client has succeeded.
};
/// Returns the delay before the next attempt, or nothing if the request has failed. A request that may still succeed
/// gets three attempts, and more until `period` has elapsed. `jitter` keeps hosts from retrying together.
[[nodiscard]] std::optional<std::chrono::milliseconds>
s3_retry_delay(const s3_attempts& attempts, std::chrono::milliseconds period, std::uint8_t jitter);

/// A GET request, and the head of its successful response.
struct s3_download_head {
  std::uint64_t offset{}, length{};           ///< The requested range. A length of 0 means the rest.
  std::optional<std::uint64_t> object_size{}; ///< From a listing or an earlier response
  int status = 200;
  std::string_view content_range{};
  std::optional<std::uint64_t> content_length{};
};
/// The part of an object that a response's body has. It includes the first requested byte.
struct s3_extent {
  std::uint64_t begin{}, end{};
  std::optional<std::uint64_t> object_size{};
  bool operator==(const s3_extent&) const = default;
};
/// The status alone does not tell: servers ignore ranges, or send them with status 200 or without a Content-Range.
/// Returns nothing if the head contradicts the request, or if the result depends on the unknown size of the object.
[[nodiscard]] std::optional<s3_extent> locate_s3_body(const s3_download_head& head);

} // namespace troupe::policies::cluster
