#include "storage/restic/node.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/varint.hpp"
#include <absl/time/time.h>
#include <algorithm>
#include <fmt/format.h>

namespace troupe::storage::restic {

namespace {

struct node_type {
  mode_t format;
  std::string_view name;
  std::uint32_t go_mode; ///< The bits of Go's `fs.FileMode`
};
constexpr std::array<node_type, 6> node_types{{
    {S_IFREG, "file", 0},
    {S_IFDIR, "dir", 1U << 31},
    {S_IFLNK, "symlink", 1U << 27},
    {S_IFBLK, "dev", 1U << 26},
    {S_IFCHR, "chardev", (1U << 26) | (1U << 21)},
    {S_IFIFO, "fifo", 1U << 25},
}};

std::uint32_t go_permissions(mode_t mode) {
  const auto bit = [mode](mode_t flag, int position) { return (mode & flag) != 0 ? 1U << position : 0U; };
  return (mode & 0777) | bit(S_ISUID, 23) | bit(S_ISGID, 22) | bit(S_ISVTX, 20);
}

std::string json_string(std::string_view bytes) {
  return api::json::serialize(api::json::string_view(text::valid_utf8(bytes)));
}

/// restic reads a name as the inside of a Go string literal, which can represent any bytes.
std::string go_escaped(std::string_view name) {
  std::string escaped;
  for (const char each : name) {
    const auto byte = static_cast<unsigned char>(each);
    if (byte < ' ' || byte > '~' || each == '"' || each == '\\')
      escaped += fmt::format("\\x{:02x}", byte);
    else
      escaped += each;
  }
  return escaped;
}

void append_attributes(std::string& json, const node& entry) {
  if (entry.attributes.empty()) return;
  json += R"(,"extended_attributes":[)";
  for (const auto& [name, value] : entry.attributes)
    json += fmt::format(R"({{"name":{},"value":"{}"}},)", json_string(name), text::encode_base64(value));
  json.back() = ']';
}

void append_content(std::string& json, const node& entry) {
  std::uint64_t size = 0;
  json += R"(,"content":[)";
  for (const auto& each : entry.content) {
    json.append(size == 0 ? "\"" : ",\"").append(to_hex(each.id)).append("\"");
    size += each.size;
  }
  json += fmt::format(R"(],"size":{})", size);
}

template <class Status, class Visitor> void for_each_status_field(Status& status, const Visitor& visit) {
  visit(status.st_mode);
  visit(status.st_uid);
  visit(status.st_gid);
  visit(status.st_dev);
  visit(status.st_ino);
  visit(status.st_nlink);
  visit(status.st_rdev);
  visit(status.st_size);
  visit(status.st_mtim.tv_sec);
  visit(status.st_mtim.tv_nsec);
  visit(status.st_ctim.tv_sec);
  visit(status.st_ctim.tv_nsec);
}

} // namespace

bool is_same_version(const struct stat& first, const struct stat& second) {
  const auto version = [](const struct stat& status) {
    return std::tie(status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec, status.st_mtim.tv_sec,
                    status.st_mtim.tv_nsec);
  };
  return version(first) == version(second);
}

std::string format_timestamp(const timespec& time) {
  constexpr std::int64_t first_second = -62'167'219'200, last_second = 253'402'300'799;
  const timespec clamped{std::clamp<std::int64_t>(time.tv_sec, first_second, last_second), time.tv_nsec};
  return absl::FormatTime("%E4Y-%m-%dT%H:%M:%E*SZ", absl::TimeFromTimespec(clamped), absl::UTCTimeZone());
}

timespec parse_timestamp(std::string_view text) {
  absl::Time time;
  if (!absl::ParseTime(absl::RFC3339_full, std::string(text), &time, nullptr)) return {};
  return absl::ToTimespec(time);
}

std::string to_json(const node& entry) {
  const auto& status = entry.status;
  const auto type = std::ranges::find(node_types, status.st_mode & S_IFMT, &node_type::format);
  if (type == node_types.end()) throw std::runtime_error(fmt::format("{:?} has an unknown file type", entry.name));
  auto json = fmt::format(
      R"({{"name":{0},"type":"{1}","mode":{2},"mtime":"{3}","atime":"{3}","ctime":"{4}","uid":{5},"gid":{6},"inode":{7})",
      json_string(go_escaped(entry.name)), type->name, type->go_mode | go_permissions(status.st_mode),
      format_timestamp(status.st_mtim), format_timestamp(status.st_ctim), status.st_uid, status.st_gid, status.st_ino);
  // The device number can change at a reboot, and only hard links need it.
  if (!S_ISDIR(status.st_mode) && status.st_nlink > 1)
    json += fmt::format(R"(,"device_id":{},"links":{})", status.st_dev, status.st_nlink);
  append_attributes(json, entry);
  if (S_ISREG(status.st_mode)) append_content(json, entry);
  if (S_ISDIR(status.st_mode)) json += fmt::format(R"(,"subtree":"{}")", to_hex(entry.subtree));
  if (S_ISBLK(status.st_mode) || S_ISCHR(status.st_mode)) json += fmt::format(R"(,"device":{})", status.st_rdev);
  if (S_ISLNK(status.st_mode)) json += R"(,"linktarget":)" + json_string(entry.link_target);
  if (!text::is_utf8(entry.link_target))
    json += fmt::format(R"(,"linktarget_raw":"{}")", text::encode_base64(entry.link_target));
  return json += '}';
}

node summary_from_json(const api::json::object& element) {
  node entry;
  const auto type = std::ranges::find(node_types, api::string_at(element, {"type"}), &node_type::name);
  if (type != node_types.end()) entry.status.st_mode = type->format;
  if (const auto* inode = api::member(element, "inode"))
    entry.status.st_ino = inode->is_uint64() ? inode->get_uint64() : api::int_at(element, {"inode"});
  entry.status.st_size = api::int_at(element, {"size"});
  entry.status.st_mtim = parse_timestamp(api::string_at(element, {"mtime"}));
  entry.status.st_ctim = parse_timestamp(api::string_at(element, {"ctime"}));
  for (const auto& each : api::list_at(element, {"content"}))
    entry.content.push_back({id_from_hex(api::string_at(each, {}))});
  if (S_ISDIR(entry.status.st_mode)) entry.subtree = id_from_hex(api::string_at(element, {"subtree"}));
  return entry;
}

void put_node(std::string& record, const node& entry) {
  put_sized(record, entry.name);
  for_each_status_field(entry.status, [&](auto field) { text::put_varint(record, static_cast<std::uint64_t>(field)); });
  put_sized(record, entry.link_target);
  text::put_varint(record, entry.attributes.size());
  for (const auto& [name, value] : entry.attributes) {
    put_sized(record, name);
    put_sized(record, value);
  }
  text::put_varint(record, entry.content.size());
  for (const auto& each : entry.content) {
    put_sized(record, bytes_of(each.id));
    text::put_varint(record, each.size);
  }
}

node take_node(record_reader& record) {
  node entry{std::string(record.sized())};
  for_each_status_field(entry.status, [&]<class Field>(Field& field) { field = static_cast<Field>(record.number()); });
  entry.link_target = record.sized();
  for (auto count = record.number(); count > 0; --count) {
    const std::string name(record.sized());
    entry.attributes[name] = record.sized();
  }
  for (auto count = record.number(); count > 0; --count) {
    const auto id = id_from_digest(record.sized());
    entry.content.push_back({id, static_cast<std::uint32_t>(record.number())});
  }
  return entry;
}

} // namespace troupe::storage::restic
