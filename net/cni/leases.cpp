#include "net/cni/leases.hpp"
#include "net/owned/directory.hpp"
#include <array>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <stdexcept>
#include <sys/file.h>
#include <system_error>
#include <unistd.h>

namespace troupe::net::cni {

namespace {

/// Holds the lock of a network's directory. Methods throw `std::runtime_error`.
class lease_directory {
public:
  lease_directory(const bridge_network& network, const attachment& to)
      : path_(std::filesystem::path(network.data_dir) / network.name), owner_(to.id + "\r\n" + to.interface) {
    if (const auto made = owned::make_directories(path_, 0700); !made) throw std::runtime_error(made.error().message());
    lock_ = open("lock", O_RDONLY | O_CREAT);
    if (!lock_) fail("open", "lock");
    while (::flock(lock_.number(), LOCK_EX) != 0)
      if (errno != EINTR) fail("lock", "lock");
  }

  text::ip_address reserve(const policies::network::subnet& cidr, std::size_t position) const {
    // The network address, the gateway and the broadcast address of IPv4 are not available.
    const auto first = cidr.base.plus(2);
    const auto last = text::ip_address::from_number(cidr.family(), cidr.last().number() - (cidr.base.v6 ? 0 : 1));
    const auto cursor = fmt::format("last_reserved_ip.{}", position);
    auto previous = text::parse_strict_ip(read(cursor)).value_or(last);
    if (previous < first || previous > last) previous = last;
    auto address = previous;
    do {
      address = address == last ? first : address.plus(1);
      if (!write(address.to_string(), owner_, O_EXCL)) continue;
      write(cursor, address.to_string(), O_TRUNC);
      return address;
    } while (address != previous);
    throw std::runtime_error(
        fmt::format("failed to allocate for range {}: no IP addresses available in range set: {}-{}", position,
                    first.to_string(), last.to_string()));
  }

  void release() const {
    for (const auto& entry : std::filesystem::directory_iterator(path_))
      if (const std::string name = entry.path().filename(); entry.is_regular_file() && read(name) == owner_)
        if (::unlink(entry.path().c_str()) != 0) fail("remove", name);
  }

private:
  [[noreturn]] void fail(std::string_view action, const std::string& name, int error = errno) const {
    throw std::system_error(error, std::generic_category(), fmt::format("{} {}", action, (path_ / name).string()));
  }

  [[nodiscard]] process::fd open(const std::string& name, int flags) const {
    return process::fd(::open((path_ / name).c_str(), flags | O_CLOEXEC, 0600));
  }

  [[nodiscard]] std::string read(const std::string& name) const {
    const auto file = open(name, O_RDONLY);
    if (!file && errno == ENOENT) return {};
    std::array<char, 256> content{};
    const auto size = file ? ::read(file.number(), content.data(), content.size()) : -1;
    if (size < 0) fail("read", name);
    return {content.data(), static_cast<std::size_t>(size)};
  }

  /// Returns false if O_EXCL finds the file. The runtime's recovery removes a lease that a crash has left empty.
  bool write(const std::string& name, const std::string& content, int flags) const {
    const auto file = open(name, O_WRONLY | O_CREAT | flags);
    if (!file && errno == EEXIST) return false;
    if (!file) fail("create", name);
    const auto written = ::write(file.number(), content.data(), content.size());
    if (written == std::ssize(content)) return true;
    const int error = written < 0 ? errno : ENOSPC;
    ::unlink((path_ / name).c_str());
    fail("write", name, error);
  }

  std::filesystem::path path_;
  std::string owner_; ///< The content of this attachment's leases
  process::fd lock_;
};

} // namespace

error_or<std::vector<text::ip_range>> reserve_addresses(const bridge_network& network, const attachment& to) try {
  const auto cidrs = parse_pod_cidrs(network.subnet);
  if (!cidrs) return tl::unexpected(cidrs.error());
  const lease_directory leases(network, to);
  std::vector<text::ip_range> out;
  for (const auto& cidr : *cidrs)
    out.push_back({leases.reserve(cidr, out.size()), cidr.bits});
  return out;
} catch (const std::runtime_error& error) {
  return failure(error.what());
}

error_or<> release_addresses(const bridge_network& network, const attachment& to) try {
  lease_directory(network, to).release();
  return {};
} catch (const std::runtime_error& error) {
  return failure(error.what());
}

} // namespace troupe::net::cni
