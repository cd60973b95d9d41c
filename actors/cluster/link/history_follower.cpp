#include "actors/cluster/link/history_follower.hpp"
#include "actors/cluster/link/gateway.hpp"
#include "actors/cluster/link/liveness.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/informer/history.hpp"
#include "policies/framework/health/problems/roster_not_saved.hpp"
#include "policies/text/strings.hpp"
#include <caf/send.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::link {

namespace {
constexpr const char* position_file_suffix = ".history";
constexpr const char* revision_file_suffix = ".revision";
} // namespace

history_follower::history_follower(links_state& links) : links_(links) {
  if (!links_.config.nodes_file.empty()) load();
  replace_marker();
}

history_follower::~history_follower() { caf::anon_send_exit(marker_, caf::exit_reason::user_shutdown); }

task<std::optional<policies::cluster::history_report>> history_follower::request_report(caf::actor gateway) {
  const caf::timespan timeout = links_state::handshake_limit;
  const auto seen = followed_.position.value_or(policies::cluster::history_position());
  const auto response = co_await links_.self->request(gateway, timeout, history_atom::value, seen.history, seen.index)
                            .as<std::string>()
                            .or_error();
  if (!response && response.error() == caf::sec::unexpected_message) co_return std::nullopt;
  if (!response) throw request_error(response.error());
  const auto report = policies::cluster::decode_history_report(*response);
  if (!report) throw request_error(make_error(errc::invalid_argument, report.error().message()));
  co_return *report;
}

task<std::int64_t> history_follower::request_revision(caf::actor gateway, std::string recorded_address) {
  const caf::timespan timeout = links_state::handshake_limit;
  co_return co_await links_.self->request(gateway, timeout, store_revision_atom::value, recorded_address)
      .as<std::int64_t>();
}

task<std::string> history_follower::check_server(caf::actor gateway, std::string recorded_address) {
  const auto& worker = links_.config.self.name;
  const auto revision = co_await request_revision(gateway, recorded_address);
  if (revision < revision_)
    co_return fmt::format("with store revision {}, but {} has already seen {}", revision, worker, revision_);
  const auto version = version_;
  const auto report = co_await request_report(gateway);
  // A linked worker may follow a newer release than this server has, because hosts upgrade one at a time.
  if (!report && followed_.position && links_.linked_nodes().empty())
    co_return fmt::format("with an older release than the one that {} has followed", worker);
  if (report && !report->has_position) co_return fmt::format("with a store that lacks writes that {} has seen", worker);
  if (report && version == version_) follow(*report);
  co_return std::string();
}

task<> history_follower::resume(caf::actor gateway) {
  const auto version = version_;
  std::optional<policies::cluster::history_report> report;
  try {
    report = co_await request_report(gateway);
  } catch (const request_error& error) {
    // A link must not depend on a quorum.
    spdlog::info("link: history_unknown why=\"{}\"", text_of(error.cause()));
  }
  if (version == version_) follow(report.value_or(policies::cluster::history_report{.revision = revision_}));
}

task<> history_follower::poll(caf::actor gateway) {
  const auto version = version_;
  try {
    const auto report = co_await request_report(gateway);
    if (report) {
      if (version == version_) follow(*report);
    } else {
      const std::string any_address;
      revision_ = co_await request_revision(gateway, any_address);
      // After a rollback to an older release, the position would make the worker reject its own server.
      if (links_.linked_nodes().size() == 1 && followed_.position) {
        followed_ = {};
        ++version_;
      }
    }
  } catch (const request_error&) {
    co_return; // The server reports the problems of its store.
  }
  // After a restart, a saved state that the store lacks would make the worker reject its own server.
  const auto saved_revision = text::parse_integer<std::int64_t>(saved_revision_).value_or(0);
  if (saved_revision == 0 || revision_ < saved_revision || saved_position_.empty() == followed_.position.has_value())
    save();
  periodic_timer_.start(std::chrono::minutes(10));
}

void history_follower::follow(const policies::cluster::history_report& report) {
  ++version_;
  revision_ = report.revision; // It decreases if an older store has started at a known address.
  if (!followed_.follow(report)) return;
  spdlog::info("link: history_changed abandoned={} revision={}", !report.has_position, report.revision);
  replace_marker();
  if (!report.has_position) save();
}

void history_follower::replace_marker() {
  const auto former = std::exchange(marker_, spawn_presence(*links_.self));
  directory::offer(links_.directory, roles::followed_history, marker_);
  if (former) caf::anon_send_exit(former, caf::exit_reason::user_shutdown);
}

void history_follower::last_link_closed() {
  followed_.was_isolated = true;
  ++version_;
  save();
}

void history_follower::load() {
  const auto content_of = [&config = links_.config](const char* suffix) {
    return config.disk->load(config.nodes_file + suffix).value_or("");
  };
  const auto warn_if_present = [&config = links_.config](const char* suffix) {
    const auto file = config.nodes_file + suffix;
    if (config.disk->exists(file)) spdlog::warn("link: revision_not_read file={}", file);
  };
  saved_position_ = content_of(position_file_suffix);
  saved_revision_ = content_of(revision_file_suffix);
  followed_.position = policies::cluster::decode_history_position(saved_position_);
  revision_ = text::parse_integer<std::int64_t>(saved_revision_).value_or(0);
  if (!followed_.position) warn_if_present(position_file_suffix);
  if (revision_ == 0) warn_if_present(revision_file_suffix);
}

void history_follower::save() {
  save_file(position_saver_, position_file_suffix, followed_.position ? encode(*followed_.position) : "",
            saved_position_);
  if (revision_ > 0) save_file(revision_saver_, revision_file_suffix, std::to_string(revision_), saved_revision_);
}

/// Even an idle store advances, so this runs rarely and writes only one file.
void history_follower::save_periodically() {
  if (!followed_.position) return save();
  save_file(position_saver_, position_file_suffix, encode(*followed_.position), saved_position_);
}

void history_follower::save_file(background_job& saver, const std::string& suffix, std::string content,
                                 std::string& saved) {
  if (links_.config.nodes_file.empty() || std::exchange(saved, content) == content) return;
  const auto finish = [this, &saved, subject = suffix.substr(1)](const error_or<>& result) {
    const health::reporter problems(*links_.self);
    if (result) return problems.clear(health::roster_not_saved, subject);
    problems.raise(health::roster_not_saved, subject, result.error().message());
    saved = "-1"; // This differs from any content, and does not look like a missing file.
    retry_timer_.start(std::chrono::seconds(2));
  };
  saver.submit(
      *links_.self, *links_.env,
      [finish, file = links_.config.nodes_file + suffix, content = std::move(content), disk = links_.config.disk] {
        const auto result = content.empty() ? disk->remove(file) : disk->save_private(file, content);
        return [finish, result] { finish(result); };
      });
}

} // namespace troupe::actors::link
