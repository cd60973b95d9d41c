#include "policies/volumes/interface/backup_job.hpp"
#include "policies/api/json_fields.hpp"
#include "policies/api/untrusted_json.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

constexpr std::array<std::string_view, 6> volume_job_kind_names{"backup", "restore", "prune",
                                                                "check",  "drill",   "cleanup"};

/// The API server prints what a node reports, and does not trust it.
api::json::object parse_node_response(std::string_view encoded) {
  return api::parse_untrusted(encoded).value_or(api::json::object());
}

constexpr auto job_target_fields = [](auto& target, auto field) {
  field("namespace", target.ns);
  field("name", target.claim);
  field("volume", target.volume);
  field("handle", target.handle);
  field("capacity", target.capacity);
};

api::json::object encode_job_volume(const job_volume& volume, volume_job_kind kind) {
  api::json::object document{{"handle", volume.target.handle}};
  if (volume.target.has_claim()) document = api::encode_fields(volume.target, job_target_fields);
  document["repository"] = volume.repository;
  document["password"] = volume.password;
  document["locked"] = volume.is_locked;
  switch (kind) {
  case volume_job_kind::backup:
    if (volume.creates_repository)
      document["create"] = true;
    else
      document["repair"] = volume.repairs_index;
    if (volume.free_bytes) document["freeBytes"] = *volume.free_bytes;
    break;
  case volume_job_kind::restore:
    document["overwrite"] = volume.overwrites;
    document["snapshot"] = volume.snapshot;
    document["bytes"] = volume.bytes;
    break;
  case volume_job_kind::drill:
    document["bytes"] = volume.bytes;
    document["snapshot"] = volume.snapshot;
    break;
  case volume_job_kind::prune:
    document["repack"] = volume.repacks;
    document["prune"] = true;
    if (volume.has_spare_room) document["spareRoom"] = true;
    break;
  case volume_job_kind::check:
  case volume_job_kind::cleanup:
    break;
  }
  return document;
}

job_volume decode_job_volume(const api::json::value& document) {
  job_volume volume{api::decode_fields<job_target>(document, job_target_fields)};
  volume.repository = api::string_at(document, {"repository"});
  volume.password = api::string_at(document, {"password"});
  volume.is_locked = api::bool_at(document, {"locked"});
  volume.creates_repository = api::bool_at(document, {"create"});
  if (api::find(document, {"freeBytes"})) volume.free_bytes = api::int_at(document, {"freeBytes"});
  volume.has_spare_room = api::bool_at(document, {"spareRoom"});
  volume.snapshot = api::string_at(document, {"snapshot"});
  volume.bytes = api::int_at(document, {"bytes"});
  volume.overwrites = api::bool_at(document, {"overwrite"});
  // A release that lacks these keys expects both steps.
  volume.repairs_index = !volume.creates_repository && api::bool_at(document, {"repair"}, true);
  volume.repacks = api::bool_at(document, {"repack"}, true);
  return volume;
}

api::json::object encode_saved_snapshot(const saved_snapshot& snapshot) {
  api::json::object document{
      {"snapshot", snapshot.id}, {"bytes", snapshot.bytes}, {"warning", snapshot.warning}, {"caveat", snapshot.caveat}};
  if (snapshot.origin) document["origin"] = api::encode_fields(*snapshot.origin, volume_origin_fields);
  document["addedBytes"] = snapshot.added_bytes;
  if (snapshot.has_hook) document["hook"] = *snapshot.has_hook;
  return document;
}

saved_snapshot decode_saved_snapshot(const api::json::value& document) {
  saved_snapshot snapshot;
  snapshot.id = api::string_at(document, {"snapshot"});
  snapshot.bytes = api::int_at(document, {"bytes"});
  snapshot.added_bytes = api::int_at(document, {"addedBytes"});
  snapshot.warning = api::string_at(document, {"warning"});
  snapshot.caveat = api::string_at(document, {"caveat"});
  if (const auto* origin = api::object_at(document, {"origin"}))
    snapshot.origin = api::decode_fields<volume_origin>(*origin, volume_origin_fields);
  if (api::find(document, {"hook"})) snapshot.has_hook = api::bool_at(document, {"hook"});
  return snapshot;
}

api::json::array encode_job_results(const job_results& results) {
  api::json::array items;
  for (const auto& each : results.snapshots)
    items.push_back(encode_saved_snapshot(each));
  if (results.has_stale_mount) items.push_back(api::json::object{{"staleMount", *results.has_stale_mount}});
  if (results.repository_error) items.push_back(api::json::object{{"error", *results.repository_error}});
  return items;
}

job_results decode_job_results(const api::json::array& items, volume_job_kind kind) {
  job_results results;
  if (items.empty()) return results;
  if (kind == volume_job_kind::backup)
    std::ranges::transform(items, std::back_inserter(results.snapshots), decode_saved_snapshot);
  else if (kind == volume_job_kind::restore)
    results.has_stale_mount = api::bool_at(items.front(), {"staleMount"});
  else
    results.repository_error = api::string_at(items.front(), {"error"});
  return results;
}

constexpr auto restic_request_fields = [](auto& request, auto field) {
  field("method", request.method);
  field("path", request.path);
  field("range", request.range);
  field("bytes", request.body_bytes);
};

} // namespace

std::string_view name_of(volume_job_kind kind) { return volume_job_kind_names.at(static_cast<std::size_t>(kind)); }

std::string volume_job::encode(std::string_view session) const {
  api::json::array items;
  for (const auto& each : volumes)
    items.push_back(encode_job_volume(each, kind));
  return api::json::serialize(api::json::object{{"kind", name_of(kind)}, {"volumes", items}, {"id", session}});
}

error_or<volume_job> volume_job::decode(std::string_view encoded) {
  using enum volume_job_kind;
  const auto document = api::parse_or_empty(encoded);
  const auto name = api::string_at(document, {"kind"});
  const auto* known = std::ranges::find(volume_job_kind_names, name);
  if (known == volume_job_kind_names.end())
    return failure(fmt::format("this release does not support the job kind {:?}; upgrade the node", name));
  volume_job job{static_cast<volume_job_kind>(known - volume_job_kind_names.begin())};
  for (const auto& each : api::list_at(document, {"volumes"})) {
    job.volumes.push_back(decode_job_volume(each));
    // A skipped volume stays in the list, because restic's requests name a repository by its position.
    job.volumes.back().is_skipped = job.kind == prune && !api::bool_at(each, {"prune"});
  }
  if ((job.kind == restore || job.kind == check || job.kind == drill) && job.volumes.size() != 1)
    return failure(fmt::format("a {} job needs exactly one volume", name));
  return job;
}

std::string volume_job_status::encode() const {
  api::json::object document;
  if (!progress.empty()) document["progress"] = progress;
  if (request) document["request"] = api::encode_fields(*request, restic_request_fields);
  if (outcome) {
    if (outcome->is_repository_error) document["cause"] = "repository";
    if (outcome->results)
      document["results"] = encode_job_results(*outcome->results);
    else
      document["error"] = outcome->error;
    document["done"] = true;
  }
  return api::json::serialize(document);
}

volume_job_status volume_job_status::decode(std::string_view encoded, volume_job_kind kind) {
  const auto document = parse_node_response(encoded);
  volume_job_status status{std::string(api::string_at(document, {"progress"}))};
  if (const auto* head = api::object_at(document, {"request"}))
    status.request = api::decode_fields<restic_request>(*head, restic_request_fields);
  if (!document.contains("done")) return status;
  volume_job_outcome ended;
  if (const auto* items = api::array_at(document, {"results"})) ended.results = decode_job_results(*items, kind);
  if (document.contains("error")) ended.error = api::string_at(document, {"error"});
  ended.is_repository_error = api::string_at(document, {"cause"}) == "repository";
  status.outcome = std::move(ended);
  return status;
}

std::string session_arguments::encode() const {
  api::json::object document;
  if (waits) document["wait"] = true;
  if (offset) document["offset"] = *offset;
  if (response_status) document["status"] = *response_status;
  if (scope.kind != job_class::exclusive) {
    document["class"] = scope.kind == job_class::restore ? "restore" : "regular";
    document["namespace"] = scope.ns;
    document["claims"] = api::json::array(scope.claims.begin(), scope.claims.end());
    document["scheduled"] = is_scheduled;
    document["longestRunMs"] = longest_run.count();
  }
  document["id"] = session;
  return api::json::serialize(document);
}

session_arguments session_arguments::decode(std::string_view encoded) {
  const auto document = api::parse_or_empty(encoded);
  session_arguments arguments{std::string(api::string_at(document, {"id"})), api::bool_at(document, {"wait"})};
  if (document.contains("offset")) arguments.offset = static_cast<std::size_t>(api::int_at(document, {"offset"}));
  if (document.contains("status")) arguments.response_status = static_cast<int>(api::int_at(document, {"status"}));
  const auto kind = api::string_at(document, {"class"});
  if (kind != "restore" && kind != "regular") return arguments;
  arguments.scope.kind = kind == "restore" ? job_class::restore : job_class::regular;
  arguments.scope.ns = api::string_at(document, {"namespace"});
  arguments.scope.claims = api::strings_at(document, {"claims"});
  arguments.is_scheduled = api::bool_at(document, {"scheduled"});
  arguments.longest_run = std::chrono::milliseconds(api::int_at(document, {"longestRunMs"}));
  return arguments;
}

std::string session_grant::encode() const {
  if (revocation == session_revocation::yielded) return R"({"revoked":"yielded"})";
  if (revocation == session_revocation::canceled) return R"({"revoked":"canceled"})";
  return is_busy ? R"({"busy":true})" : "{}";
}

session_grant session_grant::decode(std::string_view encoded) {
  const auto document = parse_node_response(encoded);
  session_grant grant{.is_busy = document.contains("busy")};
  if (const auto reason = api::string_at(document, {"revoked"}); !reason.empty())
    grant.revocation = reason == "yielded" ? session_revocation::yielded : session_revocation::canceled;
  return grant;
}

std::string canceled_jobs::encode() const {
  api::json::object document;
  for (const auto& [label, text] : progress)
    document[label] = text;
  return api::json::serialize(document);
}

canceled_jobs canceled_jobs::decode(std::string_view encoded) {
  constexpr std::size_t jobs_max = 128, text_bytes_max = 400;
  const auto printable = [](std::string_view value) {
    return text::escape_controls(text::first_bytes(value, text_bytes_max));
  };
  canceled_jobs jobs;
  for (const auto& each : parse_node_response(encoded))
    if (each.value().is_string() && jobs.progress.size() < jobs_max)
      jobs.progress[printable(each.key())] = printable(each.value().get_string());
  return jobs;
}

std::string measure_request::encode() const {
  api::json::object document;
  if (seconds) document["seconds"] = *seconds;
  document["handles"] = api::json::array(handles.begin(), handles.end());
  return api::json::serialize(document);
}

measure_request measure_request::decode(std::string_view encoded) {
  const auto document = api::parse_or_null(encoded);
  measure_request request{api::strings_at(document, {"handles"})};
  if (api::find(document, {"seconds"})) request.seconds = api::int_at(document, {"seconds"});
  return request;
}

std::string encode_sizes(const directory_sizes& sizes) {
  api::json::object document;
  for (const auto& [handle, size] : sizes) {
    auto& value = document[handle];
    if (size.is_unknown())
      value = size.error;
    else if (size.is_missing())
      value = -1;
    else if (size.bytes)
      value = *size.bytes;
  }
  return api::json::serialize(document);
}

directory_sizes decode_sizes(std::string_view encoded, const measure_request& request) {
  auto document = parse_node_response(encoded);
  directory_sizes sizes;
  for (const auto& handle : request.handles) {
    const auto& value = document[handle];
    auto& size = sizes[handle];
    if (value.is_string())
      size = {.state = directory_size::status::unknown, .error = std::string(value.get_string())};
    else if (value == -1)
      size.state = directory_size::status::missing;
    else if (value.is_int64())
      size.bytes = value.get_int64();
  }
  return sizes;
}

} // namespace troupe::policies::cluster
