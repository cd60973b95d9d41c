#include "policies/kubelet/offline/state_file.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/kubelet/offline/checkpoint.hpp"
#include "policies/kubelet/pod/references.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <boost/crc.hpp>
#include <fmt/format.h>
#include <set>
#include <utility>

// `<data-dir>/offline-state` is a text file with mode 0600 and one record per line:
//
//   troupe-offline-state 1 c/2
//   type secrets
//   put {"metadata":{"name":"s"}}
//   commit c15b225c
//
//   troupe-offline-state VERSION CLUSTER/NODE
//       The first line, with the format version, the cluster ID and the node ID
//   type RESOURCE[.GROUP]
//       Selects the type of the following records. A type without records has no objects.
//   put JSON
//       Adds or replaces an object
//   delete NAMESPACE/NAME
//       Deletes an object. The namespace is empty for cluster-scoped types.
//   commit CRC
//       Ends a batch. `CRC` is the CRC-32 (as in zlib) of all bytes since the previous `commit` line, as eight
//       hexadecimal digits.
//
// A host saves those of these types that its components need:
//
//   Pods
//       Those of this node
//   Secrets, ConfigMaps, PVCs, PersistentVolumes
//       Those that this node's pods use
//   Nodes
//       All, without images, condition timestamps and `resourceVersion`
//   Services, EndpointSlices, Namespaces, NetworkPolicies
//       All
//   podpeers.troupe.dev, servedingresses.troupe.dev
//       The projections for network policies and Ingress, which include TLS keys
//   podcheckpoints.troupe.dev
//       One per pod, named by its UID, with its `tokens`, `certificates` (including private keys), `trustBundles` and
//       `runtimeHandler`, and any `status` that is not yet reported
//
// The node collects changes for one second, appends them as one batch and syncs the file. It records at once that a pod
// is terminating, finished or deleted. Node heartbeats cause no writes. An idle node writes only when it renews a token
// or a pod certificate.
//
// The node rewrites the file when it has doubled in size and exceeds 256 KiB, and five minutes after a saved Secret
// changes or is no longer used. It writes `offline-state.new`, syncs it and renames it.
//
// The node reads and writes one record at a time. Of a file larger than 1/32 of its memory budget, it loads only the
// pods and their checkpoints at startup, and the rest if it cannot list them. A worker that is short of memory for its
// ConfigMaps and Secrets deletes the file.
//
// If the last appended batch is incomplete or has a wrong checksum, it is skipped. The whole file is ignored if any
// other batch is damaged, if the version is not 1, or if it belongs to another node or cluster.
//
// Before each write and every 20 seconds, the node checks whether another process has changed or deleted the file. It
// then rewrites the file and reports `FileRepaired`.
//
// If a write fails, the node reports `OfflineStateNotSaved` and retries every 30 seconds. It deletes the file if an
// object has changed or a pod has finished, because outdated state could start pods that must not run.

namespace troupe::policies::offline {

namespace {

constexpr std::string_view magic = "troupe-offline-state";
constexpr int format_version = 1;

std::string commit_line(const boost::crc_32_type& crc) { return fmt::format("commit {:08x}\n", crc.checksum()); }

auto position(const api::object_ptr& object) { return std::pair(object->ns(), object->name()); }

/// Walks both tables in key order. Unchanged objects usually have the same address, so they are not compared.
void add_differences(const record_sink& out, const api::object_table& before, const api::object_table& after) {
  auto old = before.begin();
  const auto delete_old = [&] {
    out(fmt::format("delete {}/{}\n", (*old)->ns(), (*old)->name()));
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
    out("put " + api::json::serialize(object->body()) + '\n');
  }
  while (old != before.end())
    delete_old();
}

void encode_batch(std::string_view header, const tables& before, const tables& after, const record_sink& sink) {
  boost::crc_32_type crc;
  bool is_empty = true;
  const auto emit = [&](std::string_view record) {
    if (record.empty()) return;
    is_empty = false;
    crc.process_bytes(record.data(), record.size());
    sink(record);
  };
  emit(header);
  for (const auto& [type, objects] : after) {
    auto type_record = fmt::format("type {}\n", type.text());
    const auto emit_typed = [&](std::string_view record) {
      emit(std::exchange(type_record, {}));
      emit(record);
    };
    if (!before.contains(type)) emit_typed({});
    add_differences(emit_typed, table_of(before, type), objects);
  }
  if (!is_empty) sink(commit_line(crc));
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

void encode_file(std::string_view owner, const tables& state, const record_sink& sink) {
  encode_batch(fmt::format("{} {} {}\n", magic, format_version, owner), {}, state, sink);
}

void encode_changes(const tables& before, const tables& after, const record_sink& sink) {
  encode_batch({}, before, after, sink);
}

std::size_t size_of_changes(const tables& before, const tables& after) {
  std::size_t bytes = 0;
  encode_changes(before, after, [&bytes](std::string_view record) { bytes += record.size(); });
  return bytes;
}

void file_decoder::add(std::string_view bytes) {
  constexpr std::size_t record_max = std::size_t{16} << 20;
  while (!bytes.empty() && error_.empty()) {
    // Each batch is synced before the next one is written, so a crash can affect only the last.
    if (file_.torn) return reject_batch();
    const auto piece = bytes.substr(0, std::min(bytes.find('\n'), bytes.size() - 1) + 1);
    // A truncated record fails the checksum.
    if (line_.size() + piece.size() > record_max) line_.clear();
    line_ += piece;
    offset_ += piece.size();
    bytes.remove_prefix(piece.size());
    if (piece.ends_with('\n')) end_line();
  }
}

void file_decoder::end_line() {
  constexpr std::size_t later_checksums_max = 64;
  const auto record = std::string_view(line_).substr(0, line_.size() - 1);
  if (has_header_ && record.starts_with("commit ")) {
    commit();
  } else {
    if (!std::exchange(has_header_, true))
      check_header(record);
    else if (!apply(record))
      is_batch_valid_ = false;
    if (batch_offset_ > 0 && record.starts_with("type ") && later_checksums_.size() < later_checksums_max)
      later_checksums_.emplace_back();
    checksum_.process_bytes(line_.data(), line_.size());
    for (auto& each : later_checksums_)
      each.process_bytes(line_.data(), line_.size());
  }
  line_.clear();
}

void file_decoder::check_header(std::string_view header) {
  if (text::take_until(header, ' ') != magic) return reject_batch();
  if (const auto version = text::take_until(header, ' '); text::parse_integer<int>(version) != format_version)
    error_ = fmt::format("it has format {:.8}, and this release reads format {}", version, format_version);
  else if (header != owner_)
    error_ = "it belongs to another node or cluster";
}

bool file_decoder::apply(std::string_view record) {
  const auto verb = text::take_until(record, ' ');
  if (verb == "type") type_ = api::parse_group_resource(record);
  if (type_.resource.empty()) return false;
  if (is_wanted_ && !is_wanted_(type_)) {
    file_.has_skipped_types = true;
    return true;
  }
  auto& objects = pending_[type_];
  if (verb == "delete") {
    const auto ns = text::take_until(record, '/');
    objects.erase({std::string(ns), std::string(record)});
    return true;
  }
  auto object = verb == "put" ? api::object::parse(record) : nullptr;
  if (!object) return verb == "type";
  objects.put(std::move(object));
  return true;
}

void file_decoder::commit() {
  if (const auto expected = commit_line(checksum_); line_ != expected) {
    const auto matches = [this](const boost::crc_32_type& each) { return line_ == commit_line(each); };
    if (line_.size() > expected.size() || std::ranges::any_of(later_checksums_, matches)) reject_batch();
    file_.torn = true;
    return;
  }
  if (!is_batch_valid_) return reject_batch();
  file_.obsolete_secret = file_.obsolete_secret || has_obsolete_secret(file_.state, pending_);
  file_.state = pending_;
  if (std::exchange(batch_offset_, offset_) == 0) file_.first_batch_bytes = offset_;
  checksum_.reset();
  later_checksums_.clear();
  type_ = {};
}

void file_decoder::reject_batch() { error_ = fmt::format("it is damaged at byte {}", batch_offset_); }

error_or<decoded_file> file_decoder::finish() {
  if (error_.empty() && line_.starts_with("commit ")) commit();
  if (error_.empty() && batch_offset_ == 0) reject_batch();
  if (!error_.empty()) return failure(error_);
  file_.torn = offset_ > batch_offset_;
  return file_;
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
  return size_of_changes(saved, current) == 0;
}

} // namespace troupe::policies::offline
