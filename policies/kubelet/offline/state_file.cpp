#include "policies/kubelet/offline/state_file.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/kubelet/offline/checkpoint.hpp"
#include "policies/kubelet/pod/references.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <boost/crc.hpp>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::offline {

namespace {

constexpr std::string_view magic = "troupe-offline-state", commit_mark = "\ncommit ";
constexpr int format_version = 1;

std::string commit_line(std::string_view batch) {
  boost::crc_32_type crc;
  crc.process_bytes(batch.data(), batch.size());
  return fmt::format("commit {:08x}\n", crc.checksum());
}

/// Whether an intact batch follows the start of `bytes`. A damaged commit line would otherwise join two batches.
bool ends_with_intact_batch(std::string_view bytes) {
  constexpr std::string_view type_mark = "\ntype ";
  const auto end = bytes.rfind(commit_mark);
  if (end == bytes.npos) return false;
  for (auto start = bytes.find(type_mark); start < end; start = bytes.find(type_mark, start + 1))
    if (bytes.substr(end + 1) == commit_line(bytes.substr(start + 1, end - start))) return true;
  return false;
}

auto position(const api::object_ptr& object) { return std::pair(object->ns(), object->name()); }

/// Walks both tables in key order. Unchanged objects usually have the same address, so they are not compared.
void add_differences(std::string& out, const api::object_table& before, const api::object_table& after) {
  auto old = before.begin();
  const auto delete_old = [&] {
    out += fmt::format("delete {}/{}\n", (*old)->ns(), (*old)->name());
    ++old;
  };
  for (const auto& object : after) {
    while (old != before.end() && position(*old) < position(object))
      delete_old();
    if (old != before.end() && position(*old) == position(object)) {
      const bool same = *old == object || text::equal_json((*old)->body(), object->body());
      ++old;
      if (same) continue;
    }
    out.append("put ").append(api::json::serialize(object->body())).push_back('\n');
  }
  while (old != before.end())
    delete_old();
}

std::string records_between(const tables& before, const tables& after) {
  std::string out;
  for (const auto& [type, objects] : after) {
    const auto old = before.find(type);
    std::string records;
    add_differences(records, old == before.end() ? api::object_table() : old->second, objects);
    if (old == before.end() || !records.empty()) out.append("type ").append(type.text()).append("\n").append(records);
  }
  return out;
}

bool apply_records(tables& state, std::string_view records) {
  api::object_table* table = nullptr;
  while (!records.empty()) {
    auto argument = text::take_until(records, '\n');
    const auto verb = text::take_until(argument, ' ');
    if (verb == "type") {
      table = &state[api::parse_group_resource(argument)];
    } else if (table && verb == "delete") {
      const auto ns = text::take_until(argument, '/');
      table->erase({std::string(ns), std::string(argument)});
    } else if (auto object = table && verb == "put" ? api::object::parse(argument) : nullptr) {
      table->put(std::move(object));
    } else {
      return false;
    }
  }
  return true;
}

} // namespace

api::object_table table_of(const tables& state, const api::group_resource& type) {
  const auto found = state.find(type);
  return found == state.end() ? api::object_table() : found->second;
}

bool has_obsolete_secret(const tables& before, const tables& after) {
  const auto old = table_of(before, secrets_type), current = table_of(after, secrets_type);
  return std::any_of(old.begin(), old.end(), [&](const api::object_ptr& secret) {
    const auto now = current.find(secret->key());
    return !now || now->revision() != secret->revision();
  });
}

std::string encode_file(std::string_view owner, const tables& state) {
  const auto batch = fmt::format("{} {} {}\n{}", magic, format_version, owner, records_between({}, state));
  return batch + commit_line(batch);
}

std::string encode_changes(const tables& before, const tables& after) {
  const auto batch = records_between(before, after);
  return batch.empty() ? batch : batch + commit_line(batch);
}

error_or<decoded_file> decode_file(std::string_view owner, std::string_view bytes) {
  const auto damaged = [](std::size_t offset) { return failure(fmt::format("it is damaged at byte {}", offset)); };
  auto header = bytes.substr(0, bytes.find('\n'));
  const auto header_bytes = header.size() + 1;
  if (text::take_until(header, ' ') != magic) return damaged(0);
  if (const auto version = text::take_until(header, ' '); text::parse_integer<int>(version) != format_version)
    return failure(fmt::format("it has format {:.8}, and this release reads format {}", version, format_version));
  if (header != owner) return failure("it belongs to another node or cluster");

  decoded_file out;
  for (std::size_t offset = 0; offset < bytes.size();) {
    const auto rest = bytes.substr(offset);
    const auto mark = rest.find(commit_mark);
    const auto batch = mark == rest.npos ? rest : rest.substr(0, mark + 1);
    const auto commit = commit_line(batch);
    if (!rest.substr(batch.size()).starts_with(commit)) {
      // Each batch is synced before the next one is written, so a crash can affect only the last.
      if (offset == 0 || rest.size() > batch.size() + commit.size() || ends_with_intact_batch(rest))
        return damaged(offset);
      out.torn = true;
      break;
    }
    const auto before = out.state;
    if (!apply_records(out.state, batch.substr(offset == 0 ? header_bytes : 0))) return damaged(offset);
    out.obsolete_secret = out.obsolete_secret || has_obsolete_secret(before, out.state);
    if (offset == 0) out.first_batch_bytes = batch.size() + commit.size();
    offset += batch.size() + commit.size();
  }
  return out;
}

namespace {

using key_set = std::set<api::object_key>;

void keep_only(tables& state, const api::group_resource& type, const key_set& keys) {
  const auto found = state.find(type);
  if (found == state.end()) return;
  api::object_table kept;
  for (const auto& key : keys)
    if (auto object = found->second.find(key)) kept.put(std::move(object));
  found->second = std::move(kept);
}

} // namespace

api::object_ptr without_heartbeats(const api::object& node) {
  auto body = node.body();
  const corev1::node_editor edit(body);
  edit.metadata().clear_resource_version().clear_managed_fields();
  edit.status().clear_images().clear_conditions();
  for (const auto condition : corev1::node(node).status().conditions())
    edit.status().add_to_conditions().set_type(condition.type()).set_status(condition.status());
  return api::object::make(std::move(body));
}

tables objects_to_save(tables known) {
  const api::group_resource claims_type{"", "persistentvolumeclaims"};
  key_set config_maps, secrets, claims, volumes, checkpoints;
  for (const auto& pod : table_of(known, pods_type)) {
    const auto add = [&](key_set& to, const std::set<std::string>& names) {
      for (const auto& name : names)
        to.insert({std::string(pod->ns()), name});
    };
    const auto references = node::references_of(*pod);
    add(config_maps, references.config_maps);
    add(secrets, references.secrets);
    add(claims, references.claims);
    checkpoints.insert(checkpoint_key(*pod));
  }
  keep_only(known, {"", "configmaps"}, config_maps);
  keep_only(known, secrets_type, secrets);
  keep_only(known, claims_type, claims);
  keep_only(known, checkpoints_type, checkpoints);
  for (const auto& claim : table_of(known, claims_type))
    volumes.insert({"", std::string(corev1::persistent_volume_claim(*claim).spec().volume_name())});
  keep_only(known, {"", "persistentvolumes"}, volumes);
  return known;
}

bool may_keep_saved(tables saved, tables current) {
  const auto before = table_of(saved, checkpoints_type), after = table_of(current, checkpoints_type);
  for (const auto& pod : table_of(saved, pods_type)) {
    const auto starts = [&](const api::object_table& checkpoints) {
      return may_start_offline(*with_local_status(pod, checkpoint_of(*pod, checkpoints)), true);
    };
    if (starts(before) && !starts(after)) return false;
  }
  saved.erase(checkpoints_type);
  current.erase(checkpoints_type);
  return encode_changes(saved, current).empty();
}

} // namespace troupe::policies::offline
