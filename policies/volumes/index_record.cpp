#include "policies/volumes/index_record.hpp"
#include "policies/api/json_fields.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/text/encoding.hpp"

namespace troupe::policies::cluster {

namespace {

struct verbatim_object_codec {
  static api::json::value write(const api::json::object& value) { return value; }
  static api::json::object read(const api::json::object& document, std::string_view key) {
    return api::object_or_empty(document, {key});
  }
};

constexpr auto index_record_fields = [](auto& record, auto field) {
  field("node", record.node);
  field("handle", record.handle);
  field("reclaimPolicy", record.reclaim_policy);
  field.custom("labels", record.labels, verbatim_object_codec());
  field.custom("annotations", record.annotations, verbatim_object_codec());
  field("selected", record.selection);
  field("scheduled", record.is_scheduled);
  field.custom("spec", record.spec, verbatim_object_codec());
  field("hook", record.needs_hook);
  field("group", record.group);
  field("caveat", record.caveat);
  field.nested("origin", record.origin, volume_origin_fields);
};

/// A restore or a move creates a directory. One that existed all along was hidden by a mount.
bool is_uncovered_directory(const volume_origin& before, const volume_origin& now) {
  return now.mount_path_length < before.mount_path_length && now.created != before.created && now.created < before.seen;
}

} // namespace

std::string index_record::encode() const {
  return api::json::serialize(api::encode_fields(*this, index_record_fields));
}

std::optional<index_record> index_record::decode(std::string_view encoded) {
  const auto document = api::parse_or_empty(encoded);
  if (!document.contains("spec")) return std::nullopt;
  return api::decode_fields<index_record>(document, index_record_fields);
}

index_record describe_claim(const local_claim& local, const std::vector<local_claim>& group) {
  index_record record;
  record.node = volumes::node_of(*local.volume);
  record.handle = volumes::handle_of(*local.volume);
  record.reclaim_policy = corev1::persistent_volume(*local.volume).spec().persistent_volume_reclaim_policy();
  record.labels = local.claim->labels();
  record.annotations = local.claim->annotations();
  record.spec = local.claim->spec();
  record.selection = volumes::annotation(*local.claim, "troupe.dev/backup");
  record.is_scheduled = local.selected;
  for (const auto& each : group)
    record.group.emplace_back(each.claim->name());
  return record;
}

index_record complete_record(index_record record, const saved_snapshot& snapshot, const earlier_records& earlier) {
  // The store or another lineage may know of a hook that this lineage's records do not show.
  const bool had_hook = record.needs_hook || earlier.previous.needs_hook || earlier.newest.needs_hook;
  record.needs_hook = snapshot.has_hook.value_or(had_hook);
  record.caveat = text::valid_utf8(std::string_view(snapshot.caveat).substr(0, 500));
  if (had_hook && !snapshot.has_hook)
    record.caveat = "the pre hook was skipped, because no running pod has one; if none is needed, set the pod's "
                    "troupe.dev/backup-pre-hook to an empty value";

  const auto before = earlier.is_same_repository ? earlier.previous.origin : volume_origin();
  record.origin = snapshot.origin.value_or(before);
  if (is_uncovered_directory(before, record.origin)) {
    record.caveat =
        "the volume's disk was not mounted, so the data may be outdated; mount it, or recreate the directory";
    record.origin = before; // Later backups get the same caveat until the disk is back.
  }
  return record;
}

} // namespace troupe::policies::cluster
