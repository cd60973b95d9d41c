#pragma once
#include "net/s3/client.hpp"
#include <map>

namespace troupe::net::s3 {

/// A longer listing is an error. It would take about 100 MB.
inline constexpr std::size_t listed_objects_max = 400'000;

using object_sizes = std::map<std::string, std::uint64_t>;

/// The progress of reading one object. Positions are offsets in the object.
struct download {
  struct response {
    std::uint64_t position{}, end{};
    std::string buffered{}; ///< The bytes at `position` that have already arrived
  };

  [[nodiscard]] bool is_complete() const {
    return is_missing || (limit && position >= *limit) || (size && position >= *size);
  }

  std::string name{};
  std::uint64_t position = 0;
  std::optional<std::uint64_t> limit{}; ///< The end of the requested range
  bool needs_listing = true;            ///< The size comes from a listing, and not from the response's own head.
  std::optional<std::uint64_t> size{};
  bool is_missing = false; ///< Both a request and the listing lack the object.
  std::optional<response> current{};
};

/// A blocking client for one folder of an S3-compatible bucket. Names are relative to the folder. A read returns the
/// stored bytes or an error: an incomplete response or an error page never passes as content.
class bucket {
public:
  bucket(bucket_config config, std::unique_ptr<transport> network, retry_options retries);

  /// Returns the names with this prefix, and their sizes. Unless it is `recursive`, a server leaves out the names that
  /// have a slash after the prefix.
  [[nodiscard]] error_or<object_sizes> list_objects(const std::string& prefix, bool recursive = true);
  /// Returns part of an object, or nothing if it does not exist. A length of 0 means the rest.
  [[nodiscard]] error_or<std::optional<std::string>> get_range(const std::string& name, std::uint64_t offset,
                                                               std::uint64_t length, std::size_t bytes_max);
  /// Returns a whole object that should have this SHA-256, in hexadecimal. It returns other content only after two
  /// complete downloads agree.
  [[nodiscard]] error_or<std::optional<std::string>> get_hashed(const std::string& name, std::string_view sha256,
                                                                std::size_t bytes_max);
  /// Returns the next bytes of an object that never changes, or 0 at its end. After a failure, it resumes where the
  /// response broke off. No other request may run until the download ends.
  [[nodiscard]] error_or<std::size_t> read(download& from, std::span<char> into);
  /// The server rejects the object unless its content has this SHA-256, in hexadecimal.
  [[nodiscard]] error_or<> put(const std::string& name, const body_opener& open, const std::string& sha256);
  /// Also succeeds if the object does not exist.
  [[nodiscard]] error_or<> remove(const std::string& name);
  /// Why the last call failed. It is unset after a success.
  [[nodiscard]] std::optional<s3_failure> last_failure() const { return client_.last_failure(); }

private:
  struct listing;

  [[nodiscard]] std::string object_path(const std::string& name) const { return "/" + folder_ + name; }
  attempt<void> list_page(listing& state);
  attempt<void> look_up_size(download& from);
  /// Returns nothing if the response does not fit the request.
  attempt<std::optional<download::response>> request_rest(download& from);
  /// Sets `from.current`, unless the download turns out to be complete.
  attempt<void> open_response(download& from);
  attempt<std::size_t> read_response(download::response& body, std::span<char> into);
  attempt<std::size_t> read_once(download& from, std::span<char> into);
  error_or<std::optional<std::string>> read_all(const download& start, std::size_t bytes_max, bool resumes);

  std::string folder_;
  client client_;
};

} // namespace troupe::net::s3
