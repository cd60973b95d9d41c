#include "policies/volumes/interface/job_journal.hpp"
#include "policies/api/json_fields.hpp"

namespace troupe::policies::cluster {

namespace {

struct hook_timeout_codec {
  static api::json::value write(std::chrono::milliseconds timeout) { return timeout.count(); }
  static auto read(const api::json::object& document, std::string_view key) {
    return std::chrono::milliseconds(api::int_at(document, {key}));
  }
};

constexpr auto backup_hook_fields = [](auto& hook, auto field) {
  field("label", hook.label);
  field("container", hook.container);
  field("command", hook.command);
  field.custom("timeoutMs", hook.timeout, hook_timeout_codec());
  field.omit_empty("podUID", hook.pod_uid);
  field.omit_empty("containerName", hook.container_name);
};

constexpr auto job_journal_fields = [](auto& journal, auto field) {
  field.omit_empty("directories", journal.directories);
  field.omit_empty("freezers", journal.freezers);
  field.omit_empty("preHookContainer", journal.pre_hook_container);
  field.omit_empty("namespace", journal.ns);
};

} // namespace

bool job_journal::is_empty() const {
  return directories.empty() && freezers.empty() && post_hooks.empty() && pre_hook_container.empty();
}

std::string job_journal::encode() const {
  auto document = api::encode_fields(*this, job_journal_fields);
  for (const auto& each : post_hooks)
    api::ensure_array(document, "hooks").push_back(api::encode_fields(each, backup_hook_fields));
  return api::json::serialize(document);
}

std::optional<job_journal> job_journal::decode(std::string_view encoded) {
  const auto document = api::parse_or_empty(encoded);
  if (document.empty()) return std::nullopt;
  auto journal = api::decode_fields<job_journal>(document, job_journal_fields);
  for (const auto& each : api::list_at(document, {"hooks"}))
    journal.post_hooks.push_back(api::decode_fields<backup_hook>(each, backup_hook_fields));
  return journal;
}

} // namespace troupe::policies::cluster
