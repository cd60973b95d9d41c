#include "actors/cluster/backup/archive.hpp"
#include "net/certificates/digest.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include "storage/backup/digest.hpp"
#include <fmt/format.h>

namespace troupe::actors::backup {

namespace {

struct fingerprint {
  std::uint64_t bytes = 0;
  std::string sha256;
  bool operator==(const fingerprint&) const = default;
};

/// Verifies a backup, and returns the size and hash of the whole file.
error_or<fingerprint> verified_fingerprint(const storage::backup::reader::source& source) {
  storage::backup::digest digest;
  std::uint64_t bytes = 0;
  const auto verified = storage::backup::verify([&](char* to, std::size_t max) {
    return source(to, max).map([&](std::size_t count) {
      digest.add({to, count});
      bytes += count;
      return count;
    });
  });
  if (!verified) return tl::unexpected(verified.error().text());
  return fingerprint{bytes, text::to_hex(digest.finish())};
}

class backup_bucket final : public remote_archive {
public:
  backup_bucket(net::s3::bucket_config config, net::tls::context trust, net::curl::session_limits limits)
      : place_(config.location), bucket_(std::move(config), std::move(trust), std::move(limits)) {}

  [[nodiscard]] std::string location() const override {
    return fmt::format("s3:{}/{}/{}", place_.endpoint, place_.bucket, place_.folder);
  }
  std::map<std::string, std::uint64_t> list(const std::string& folder) override {
    return unwrap(bucket_.list_objects(folder));
  }
  std::optional<std::string> read(const std::string& name, std::uint64_t offset, std::uint64_t length) override {
    auto content = bucket_.get_range(name, offset, length, object_bytes_max);
    // With invalid credentials, the listing fails too.
    if (!content && bucket_.was_denied() && bucket_.list_objects(name))
      throw unreadable_backup(content.error().message());
    return unwrap(std::move(content));
  }
  void write(const std::string& name, std::string_view content) override {
    const auto source = [rest = content](char* to, std::size_t max) mutable -> error_or<std::size_t> {
      const auto count = rest.copy(to, max);
      rest.remove_prefix(count);
      return count;
    };
    const auto open = [&] { return net::curl::body_stream{content.size(), source}; };
    const auto sent = bucket_.put(name, open, net::certificates::sha256(content));
    if (!sent && bucket_.was_full()) throw destination_full(sent.error().message());
    unwrap(sent);
  }
  void remove(const std::string& name) override { unwrap(bucket_.remove(name)); }

  std::map<std::string, std::uint64_t> list_top_level(const std::string& prefix) override {
    return unwrap(bucket_.list_objects(prefix, false));
  }
  error_or<> stream(const std::string& name, const consumer& consume) override {
    const auto download = [this](char* to, std::size_t max) { return bucket_.read({to, max}); };
    return bucket_.get(name, [&] { return consume(download); });
  }

  error_or<> copy(local_archive& from, const std::string& file, const std::string& name) override {
    const auto original = from.open(file).and_then(verified_fingerprint);
    if (!original) return failure(fmt::format("verify {}", file), original.error());
    const auto open = [&] {
      return from.open(file).map(
          [&](auto source) { return net::curl::body_stream{original->bytes, std::move(source)}; });
    };
    if (auto sent = bucket_.put(name, open, original->sha256); !sent) return sent;

    fingerprint found;
    const auto stored = stream(name, [&](const storage::backup::reader::source& download) {
      return verified_fingerprint(download).map([&](const fingerprint& result) { found = result; });
    });
    if (stored && found == *original) return {};
    const auto removed = bucket_.remove(name); // Otherwise the next round would take the copy for a good one.
    return failure(fmt::format(
        "verify the uploaded {}: {}{}", name, stored ? "it differs" : stored.error().message(),
        removed ? "" : "; delete it from the bucket, because Troupe could not: " + removed.error().message()));
  }

private:
  policies::cluster::s3_location place_;
  net::s3::bucket bucket_;
};

} // namespace

std::unique_ptr<remote_archive> bucket_archive(net::s3::bucket_config config, net::tls::context trust,
                                               net::curl::session_limits limits) {
  return std::make_unique<backup_bucket>(std::move(config), std::move(trust), std::move(limits));
}

} // namespace troupe::actors::backup
