#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/diagnostics/inspector/recording_files.hpp"
#include "actors/process/version.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/http/target.hpp"
#include "net/process/process.hpp"
#include "policies/diagnostics/doctor/support_bundle.hpp"
#include "policies/diagnostics/inspector/recording.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/strings.hpp"
#include "tools/bench/progress.hpp"
#include "tools/doctor/checks.hpp"
#include "tools/options/output.hpp"
#include "tools/options/text_file.hpp"
#include "tools/troupe/openrc.hpp"
#include <archive.h>
#include <archive_entry.h>
#include <deque>
#include <fcntl.h>
#include <fmt/format.h>
#include <map>

namespace troupe::tools::doctor {

using actors::cluster::load_instance, actors::cluster::version_document;

namespace {

using bundle_files = std::map<std::string, std::string>;

/// Returns the number of bytes that it has added.
std::size_t add_recording(bundle_files& to, std::string_view node, const std::string& id,
                          const api::json::object* recording) {
  const auto name = fmt::format("recordings/{}-{}.json", text::replace_all(node, "/", "_"), id);
  if (!recording) {
    if (!to.contains(name)) to["errors.txt"] += fmt::format("cannot read {}\n", name);
    return 0;
  }
  to[name] = document_text(rules::select_fields(*recording, rules::recording_fields), "json");
  return to[name].size();
}

/// Reads the files directly, because the node may hang or be stopped.
void add_local_recordings(bundle_files& to, const std::string& node, const std::string& data_dir) {
  const auto ids = actors::inspector::saved_recording_ids(data_dir);
  if (!ids) {
    to["errors.txt"] += ids.error().message() + "\n";
    return;
  }
  for (const auto id : *ids) {
    const auto saved = actors::inspector::read_recording(data_dir, id);
    add_recording(to, node, std::to_string(id), saved ? &*saved : nullptr);
  }
}

void add_cluster_recordings(bundle_files& to, api_client& cluster, bench::progress& progress) {
  constexpr std::size_t bytes_max = std::size_t{64} << 20;
  const auto list = cluster.get(policies::inspection::recordings_path);
  if (!list) {
    to["errors.txt"] += fmt::format("cannot list the recordings: status {}\n", list.error().code);
    return;
  }
  std::deque<std::pair<std::string, std::string>> wanted; // Saved recordings come first.
  for (const auto& node : api::list_at(*list, {"nodes"})) {
    const std::string name(api::string_at(node, {"name"}));
    if (api::find(node, {"error"})) to["errors.txt"] += fmt::format("cannot list the recordings of {}\n", name);
    const auto& saved = api::list_at(node, {"recordings"});
    for (std::size_t i = 0; i < std::min(saved.size(), policies::inspection::saved_recordings_max); ++i)
      wanted.emplace_front(name, std::to_string(api::int_at(saved[i], {"id"})));
    wanted.emplace_back(name, "live");
  }
  for (std::size_t bytes = 0; !wanted.empty() && bytes < bytes_max; wanted.pop_front()) {
    const auto& [node, id] = wanted.front();
    progress.say(fmt::format("Writing the bundle: recordings ({} left)", wanted.size()));
    const auto path =
        fmt::format("{}?id={}&node={}", policies::inspection::recording_path, id, net::http::percent_encode(node));
    const auto response = cluster.get(path).value_or(api::json::object());
    const auto& nodes = api::list_at(response, {"nodes"});
    bytes += add_recording(to, node, id, nodes.empty() ? nullptr : api::object_at(nodes[0], {"recording"}));
  }
  if (!wanted.empty()) to["errors.txt"] += fmt::format("recordings beyond the size limit: {}\n", wanted.size());
}

std::string outline_of_log_files(const std::string& path) {
  const auto current = read_or_empty(path, text_file_max);
  return rules::log_outline(read_or_empty(path + ".1", text_file_max - current.size()) + current);
}

void add_node(bundle_files& to, const std::string& data_dir) {
  const auto node = load_instance(data_dir);
  if (!node) return;
  add_local_recordings(to, node->node_name, data_dir);
  to["node.json"] = document_text(rules::select_fields(instance_document(*node), rules::node_fields), "json");
  if (const auto log = outline_of_log_files(data_dir + "/troupe.log"); !log.empty()) to["troupe.log"] = log;
  const auto journal = net::process::run({.argv = {"journalctl", "-u", "troupe", "-o", "cat", "-n", "5000"}});
  if (const auto log = rules::log_outline(journal.out); !log.empty()) to["journal.log"] = log;
  if (const auto log = outline_of_log_files(openrc::log_file); !log.empty()) to["openrc.log"] = log;
}

void add_cluster(bundle_files& to, api_client& cluster) {
  bench::progress progress;
  for (const auto& source : rules::bundle_sources()) {
    progress.say(fmt::format("Writing the bundle: {}", source.file));
    if (const auto response = cluster.get(std::string(source.path)))
      to[std::string(source.file)] = document_text(rules::select_items(*response, source), "json");
    else
      to["errors.txt"] += fmt::format("cannot read {}: status {}\n", source.path, response.error().code);
  }
  add_cluster_recordings(to, cluster, progress);
}

bool write_archive(int descriptor, const bundle_files& content) {
  const std::unique_ptr<archive, int (*)(archive*)> out(archive_write_new(), archive_write_free);
  archive_write_set_format_pax_restricted(out.get());
  archive_write_add_filter_gzip(out.get());
  if (archive_write_open_fd(out.get(), descriptor) != ARCHIVE_OK) return false;
  for (const auto& [name, bytes] : content) {
    const std::unique_ptr<archive_entry, void (*)(archive_entry*)> entry(archive_entry_new(), archive_entry_free);
    archive_entry_set_pathname(entry.get(), ("troupe-doctor/" + name).c_str());
    archive_entry_set_mode(entry.get(), AE_IFREG | 0600);
    archive_entry_set_mtime(entry.get(), std::time(nullptr), 0);
    archive_entry_set_size(entry.get(), std::ssize(bytes));
    if (archive_write_header(out.get(), entry.get()) != ARCHIVE_OK ||
        archive_write_data(out.get(), bytes.data(), bytes.size()) != std::ssize(bytes))
      return false;
  }
  return archive_write_close(out.get()) == ARCHIVE_OK;
}

} // namespace

void write_bundle(const std::string& path, const rules::findings& report, const std::string& data_dir,
                  api_client* cluster) {
  bundle_files content{
      {"report.json",
       document_text(rules::select_fields(rules::report_document(report), rules::report_fields), "json")},
      {"version.json", version_document()}};
  add_node(content, data_dir);
  if (cluster) add_cluster(content, *cluster);
  const net::process::fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file && write_archive(file.number(), content)) return;
  const auto error = actors::runtime::files::errno_failure("cannot write " + path).value();
  if (file) ::unlink(path.c_str());
  throw command_error(error);
}

} // namespace troupe::tools::doctor
