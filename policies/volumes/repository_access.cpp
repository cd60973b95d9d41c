#include "policies/volumes/repository_access.hpp"
#include "policies/api/json.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

bool read_byte_range(std::string_view range, repository_access& access) {
  if (range.empty()) return true;
  if (text::take_until(range, '=') != "bytes") return false;
  const auto first = text::parse_integer<std::uint32_t>(text::take_until(range, '-'));
  const auto last = text::parse_integer<std::uint32_t>(range);
  if (!first || (!range.empty() && last < first)) return false;
  access.offset = *first;
  if (last) access.length = *last - access.offset + 1;
  return true;
}

} // namespace

std::optional<repository_access> parse_repository_access(std::string_view method, std::string_view path,
                                                         std::string_view range) {
  using action = repository_access::action;
  constexpr std::array<std::string_view, 5> types{"data", "index", "keys", "locks", "snapshots"};
  const auto number = text::parse_integer<std::size_t>(text::take_until(path, '/'));
  if (!number) return std::nullopt;
  repository_access access{.repository = *number, .file = std::string(path)};
  if (method == "POST" && path.empty()) return access;
  const auto type = text::take_until(path, '/');
  if (access.file != "config") {
    if (std::ranges::find(types, type) == types.end()) return std::nullopt;
    if (method == "GET" && path.empty()) return repository_access{action::list, *number, fmt::format("{}/", type)};
    if (path.size() != 64 || !std::ranges::all_of(path, text::is_hex)) return std::nullopt;
    access.sha256 = path;
    if (type == "data") access.file = fmt::format("data/{}/{}", path.substr(0, 2), path);
  }
  if ((method == "GET" || method == "HEAD") && read_byte_range(range, access))
    access.verb = action::read;
  else if (method == "POST")
    access.verb = action::write;
  else if (method == "DELETE" && (type == "data" || type == "index" || type == "locks"))
    access.verb = action::remove;
  else
    return std::nullopt;
  return access;
}

bool job_may_access(volume_job_kind kind, const repository_access& access) {
  using action = repository_access::action;
  if (access.verb == action::read || access.verb == action::list) return true;
  if (kind != volume_job_kind::backup && kind != volume_job_kind::prune) return false;
  // restic can rebuild its index from the data.
  return access.verb != action::remove || kind == volume_job_kind::prune || access.file.starts_with("locks/") ||
         access.file.starts_with("index/");
}

std::optional<repository_access> authorize(const volume_job& job, const restic_request& request,
                                           std::string_view body) {
  auto access = parse_repository_access(request.method, request.path, request.range);
  if (!access || access->repository >= job.volumes.size() || !job_may_access(job.kind, *access)) return std::nullopt;
  const bool names_its_content = access->verb == repository_access::action::write && !access->sha256.empty();
  if (names_its_content && text::sha256_hex(body) != access->sha256) return std::nullopt;
  return access;
}

std::string encode_listing(const job_volume& volume, const std::map<std::string, std::uint64_t>& files) {
  api::json::array listing;
  for (const auto& [name, size] : files)
    if (!volume.hidden.contains(name.substr(volume.repository.size())))
      listing.push_back(api::json::object{{"name", name.substr(name.rfind('/') + 1)}, {"size", size}});
  return api::json::serialize(listing);
}

} // namespace troupe::policies::cluster
