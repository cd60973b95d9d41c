#include "policies/api/json.hpp"
#include "policies/store/interface/shard_map.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <array>
#include <charconv>
#include <fmt/format.h>
#include <limits>

// The key `/troupe/shards` in shard 0 holds a JSON object. Its `format` is 1, 2 with volatile shards, 3 with
// encryption, 4 if a shard has `hosts`, or 5 if encryption keys come from the keyring. A binary rejects a map with an
// unknown format or field, so that it cannot mishandle the data.
//
//   changes     A counter of changes to the map
//   shards      For each shard: `id`, and `founder`, the node that may start the shard's Raft group (0 once the group
//               is running). `hosts` lists the IDs of the nodes that have a member, and is absent if all nodes with the
//               store have one.
//   types       For each type: `shard`, `moves`, and the revisions of the new and old shard at the last move (`since`,
//               `until`)
//   moves       `type`, `from`, `to`, `phase`, `fence`
//   encryption  `key`, the ID of the key for new values (empty for plaintext), and the encrypted `types`
//
// A volatile shard also has a `volatile` object (`policies/store/interface/volatile_group.hpp`):
//
//   lives              For each node ID, its latest incarnation number, which increases at every start. The Raft member
//                      ID is that number * 2^32 + the node ID.
//   ended              An incarnation number. Incarnations with this number or a lower one belonged to earlier Raft
//                      groups of the shard.
//   voters, term       The voter sets that can commit, and the term of the leader that recorded them
//   waiting            Members that have been without a leader for a long time
//   begunAt, reserved  The group's first revision, and the highest revision that it may assign
//   losses             The number of resets

namespace troupe::policies::cluster {

namespace {

namespace json = api::json;

/// Format 2 adds volatile shards, 3 encrypted values, 4 the hosts of a shard and 5 keys from the keyring.
constexpr std::int64_t durable_format = 1, volatile_format = 2, encrypted_format = 3, hosts_format = 4,
                       keyring_format = 5;
constexpr std::array<std::string_view, 3> phase_names{"begun", "copying", "placed"};

/// Reads one object and remembers the first thing that is wrong with it.
class strict {
public:
  strict(const json::value& v, std::string_view what) : object_(v.if_object()), what_(what) {
    if (!object_) fail("is not an object");
  }
  std::int64_t number(std::string_view name, std::int64_t least,
                      std::int64_t most = std::numeric_limits<std::int64_t>::max()) {
    auto* v = member(name);
    if (!v) return least;
    auto* n = v->if_int64();
    if (n && *n >= least && *n <= most) return *n;
    fail(fmt::format("has no number {}", name));
    return least;
  }
  std::uint32_t id(std::string_view name) {
    return static_cast<std::uint32_t>(number(name, 0, std::numeric_limits<std::uint32_t>::max()));
  }
  std::string text(std::string_view name) {
    auto* v = member(name);
    if (!v) return {};
    if (!v->is_string() || v->get_string().empty()) fail(fmt::format("has no string {}", name));
    return v->is_string() ? std::string(v->get_string()) : std::string();
  }
  const json::value* member(std::string_view name) {
    auto* v = optional(name);
    if (!v) fail(fmt::format("has no {}", name));
    return v;
  }
  const json::value* optional(std::string_view name) {
    auto* v = object_ ? object_->if_contains(name) : nullptr;
    seen_ += v ? 1 : 0;
    return v;
  }
  void fail(std::string why) {
    if (error_.empty()) error_ = fmt::format("shard map: {} {}", what_, why);
  }
  /// To be called when everything has been read.
  std::string error() {
    if (object_ && object_->size() != seen_) fail("has fields that this version does not support");
    return error_;
  }

private:
  const json::object* object_;
  std::string what_, error_;
  std::size_t seen_ = 0;
};

/// A member's id has both in it, and is a positive number of 64 bits.
constexpr std::int64_t node_max = std::numeric_limits<std::uint32_t>::max();
constexpr std::int64_t life_max = std::numeric_limits<std::int32_t>::max();

bool read_ids(const json::value& from, std::vector<std::uint64_t>& to) {
  auto* all = from.if_array();
  if (!all) return false;
  for (auto& v : *all) {
    auto* n = v.if_int64();
    if (!n || *n <= 0) return false;
    to.push_back(static_cast<std::uint64_t>(*n));
  }
  return true;
}

std::string read_group(const json::value& from, volatile_group& to) {
  strict in(from, "a volatile group");
  to.ended = static_cast<std::uint64_t>(in.number("ended", 0, life_max));
  to.term = static_cast<std::uint64_t>(in.number("term", 0));
  to.begun_at = in.number("begunAt", 1);
  to.reserved = in.number("reserved", to.begun_at);
  to.losses = in.number("losses", 0);
  auto *lives = in.member("lives"), *voters = in.member("voters"), *waiting = in.member("waiting");
  auto* numbers = lives ? lives->if_object() : nullptr;
  auto* configurations = voters ? voters->if_array() : nullptr;
  std::vector<std::uint64_t> ids;
  if (!numbers || !configurations || !waiting || !read_ids(*waiting, ids)) in.fail("does not list its members");
  if (auto error = in.error(); !error.empty()) return error;
  to.waiting = {ids.begin(), ids.end()};
  for (auto& [name, life] : *numbers) {
    std::uint64_t node = 0;
    auto end = name.data() + name.size();
    auto* n = life.if_int64();
    if (std::from_chars(name.data(), end, node) != std::from_chars_result{end, {}} || node == 0 || node > node_max ||
        !n || *n <= 0 || *n > life_max)
      return "shard map: a member of a volatile group has an invalid incarnation number";
    to.lives[node] = static_cast<std::uint64_t>(*n);
  }
  for (auto& c : *configurations)
    if (!read_ids(c, to.voters.emplace_back()) || to.voters.back().empty())
      return "shard map: a volatile group has no voters";
  return {};
}

json::object written(const volatile_group& g) {
  json::object lives;
  json::array voters, waiting(g.waiting.begin(), g.waiting.end());
  for (auto& [node, life] : g.lives) lives[std::to_string(node)] = life;
  for (auto& c : g.voters) voters.push_back(json::array(c.begin(), c.end()));
  return {{"lives", std::move(lives)}, {"ended", g.ended},       {"term", g.term},
          {"voters", std::move(voters)}, {"waiting", std::move(waiting)}, {"begunAt", g.begun_at},
          {"reserved", g.reserved},      {"losses", g.losses}};
}

std::string read_shards(const json::value& from, std::int64_t format, shard_map& to) {
  auto* all = from.if_array();
  if (!all || all->empty()) return "shard map: no shards";
  to.shards.clear();
  for (auto& v : *all) {
    strict in(v, "a shard");
    shard s{in.id("id"), static_cast<std::uint64_t>(in.number("founder", 0))};
    if (to.shards.empty() ? s.id != 0 : s.id <= to.shards.back().id) in.fail("is out of order");
    if (auto* group = format >= volatile_format ? in.optional("volatile") : nullptr) {
      if (s.id == 0 || s.founder != 0) in.fail("can't be volatile");
      if (auto error = read_group(*group, s.in_memory.emplace()); !error.empty()) return error;
    }
    if (auto* hosts = format >= hosts_format ? in.optional("hosts") : nullptr) {
      std::vector<std::uint64_t> ids;
      if (s.id == 0 || !read_ids(*hosts, ids) || ids.empty()) in.fail("has invalid hosts");
      s.hosts = {ids.begin(), ids.end()};
    }
    if (auto error = in.error(); !error.empty()) return error;
    to.shards.push_back(s);
  }
  return {};
}

std::string read_types(const json::value& from, shard_map& to) {
  auto* all = from.if_object();
  if (!all) return "shard map: no types";
  for (auto& [type, v] : *all) {
    strict in(v, "a type");
    type_location p{in.id("shard"), in.number("since", 1), in.number("until", 1), in.number("moves", 1)};
    if (type.empty() || !to.find(p.shard)) in.fail("is in a shard that does not exist");
    if (auto error = in.error(); !error.empty()) return error;
    to.types.emplace(std::string(type), p);
  }
  return {};
}

std::string read_moves(const json::value& from, shard_map& to) {
  auto* all = from.if_array();
  if (!all) return "shard map: no moves";
  for (auto& v : *all) {
    strict in(v, "a move");
    shard_move m{in.text("type"), in.id("from"), in.id("to"), move_phase::begun, in.number("fence", 0)};
    auto phase = in.text("phase");
    auto known = std::find(phase_names.begin(), phase_names.end(), phase);
    if (known == phase_names.end()) in.fail("is in a phase that this version does not support");
    else m.phase = static_cast<move_phase>(known - phase_names.begin());
    if (!to.find(m.from) || !to.find(m.to) || m.from == m.to) in.fail("is between shards that do not exist");
    if (to.move_of(m.type)) in.fail("of this type already exists");
    if (shard_of(to, m.type) != (m.phase == move_phase::placed ? m.to : m.from))
      in.fail("contradicts the type's current shard");
    if ((m.fence > 0) != (m.phase != move_phase::begun)) in.fail("has a fence that does not match its phase");
    if (auto error = in.error(); !error.empty()) return error;
    to.moves.push_back(std::move(m));
  }
  return {};
}

std::string read_encryption(const json::value& from, shard_map& to) {
  strict in(from, "encryption");
  auto& e = to.encrypted.emplace();
  auto *key = in.member("key"), *types = in.member("types");
  if (key && key->is_string()) e.key = key->get_string();
  else in.fail("has no key");
  auto* all = types ? types->if_array() : nullptr;
  if (!all) in.fail("has no types");
  else
    for (auto& each : *all) {
      if (!each.is_string()) in.fail("has a type without a name");
      else e.types.insert(std::string(each.get_string()));
    }
  return in.error();
}

} // namespace

std::int64_t format_of(const shard_map& map) {
  if (map.encrypted && map.encrypted->needs_keyring) return keyring_format;
  auto format = map.encrypted ? encrypted_format : durable_format;
  for (const auto& s : map.shards) {
    if (!s.hosts.empty()) return hosts_format;
    if (s.in_memory) format = std::max(format, volatile_format);
  }
  return format;
}

std::string encode(const shard_map& map) {
  json::array shards, moves;
  json::object types;
  for (auto& s : map.shards) {
    json::object one{{"id", s.id}, {"founder", s.founder}};
    if (s.in_memory) one["volatile"] = written(*s.in_memory);
    if (!s.hosts.empty()) one["hosts"] = json::array(s.hosts.begin(), s.hosts.end());
    shards.push_back(std::move(one));
  }
  for (auto& [type, p] : map.types)
    types[type] = json::object{{"shard", p.shard}, {"since", p.since}, {"until", p.until}, {"moves", p.moves}};
  for (auto& m : map.moves)
    moves.push_back(json::object{{"type", m.type}, {"from", m.from}, {"to", m.to},
                                 {"phase", phase_names[static_cast<std::size_t>(m.phase)]}, {"fence", m.fence}});
  json::object out{{"format", format_of(map)},
                   {"changes", map.changes},
                   {"shards", std::move(shards)},
                   {"types", std::move(types)},
                   {"moves", std::move(moves)}};
  if (map.encrypted) {
    auto& e = *map.encrypted;
    out["encryption"] = json::object{{"key", e.key}, {"types", json::array(e.types.begin(), e.types.end())}};
  }
  return json::serialize(out);
}

error_or<shard_map> decode_shard_map(std::string_view text) {
  boost::system::error_code error;
  auto value = json::parse(text, error, {}, {.max_depth = 8});
  if (error) return failure("shard map: invalid JSON: " + error.message());
  if (!value.is_object()) return failure("shard map: it is not an object");
  strict in(value, "it");
  auto format = in.number("format", 0);
  if (format < durable_format || format > newest_shard_map_format)
    return failure(fmt::format("shard map: format {} is not supported by this version", format));
  shard_map map;
  map.changes = in.number("changes", 0);
  auto *shards = in.member("shards"), *types = in.member("types"), *moves = in.member("moves");
  auto* encrypted = format == encrypted_format ? in.member("encryption") : nullptr;
  if (format >= hosts_format) encrypted = in.optional("encryption");
  if (auto why = in.error(); !why.empty()) return tl::make_unexpected(why);
  for (auto& why : {read_shards(*shards, format, map), read_types(*types, map), read_moves(*moves, map)})
    if (!why.empty()) return tl::make_unexpected(why);
  if (encrypted)
    if (auto why = read_encryption(*encrypted, map); !why.empty()) return tl::make_unexpected(why);
  if (map.encrypted) map.encrypted->needs_keyring = format == keyring_format;
  return map;
}

} // namespace troupe::policies::cluster
