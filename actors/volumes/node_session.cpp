#include "actors/volumes/node_session.hpp"
#include "actors/framework/node/volume_agent.hpp"
#include "actors/volumes/claim_watch.hpp"
#include "actors/volumes/job_locks.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/volumes/repository_access.hpp"
#include "policies/volumes/volume_backup.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

namespace {

task<> close_node_session(const volume_operation& operation, std::string node, std::string id) {
  const policies::cluster::session_arguments arguments{std::move(id)};
  try {
    co_await operation.call(node, "backup/close", arguments.encode(), "");
  } catch (const command_error& error) {
    // The node also ends the session when its operation ends.
    spdlog::info("volume_backup: session_not_closed error={:?}", std::string_view(error.what()));
  }
}

struct watched_session {
  std::string node, id;
  policies::cluster::job_scope scope;
  reloadable<std::string> deletion;
  std::shared_ptr<operation_status> to_cancel; ///< Null if the session's operation has work for other PVCs
};

/// This is a separate operation, because that of the session can be blocked in a request to the destination.
task<> end_session_with_claim(watched_session session, volume_operation& watcher) {
  auto error = co_await await_claim_deletion(watcher, session.scope);
  session.deletion.set(std::move(error));
  if (session.to_cancel) session.to_cancel->canceled = true;
  co_await close_node_session(watcher, session.node, session.id);
}

} // namespace

std::optional<std::string> access_repository(object_store& store, const volume_job& job,
                                             const policies::cluster::restic_request& request, std::string_view body) {
  using action = policies::cluster::repository_access::action;
  const auto denied = [&] {
    return command_error(
        fmt::format("denied the node's request {:?} {:?}", request.method.substr(0, 8), request.path.substr(0, 100)));
  };
  const auto access = policies::cluster::authorize(job, request, body);
  if (!access) throw denied();
  const auto& volume = job.volumes[access->repository];
  const auto name = volume.repository + access->file;
  const bool is_lock = access->file.starts_with("locks/");
  switch (access->verb) {
  case action::read:
    return store.read(name, access->offset, access->length);
  case action::list:
    return policies::cluster::encode_listing(volume, store.list(name));
  case action::write:
    if (access->sha256.empty() && store.read(name, 0, 0)) throw denied();
    is_lock ? write_job_lock(store, name, body) : store.write(name, body);
    break;
  case action::remove:
    is_lock ? remove_job_lock(store, name) : store.remove(name);
    break;
  case action::create:
    break; // A destination has no empty folders.
  }
  return std::string();
}

node_session::node_session(const volume_operation& operation, object_store& store, std::string node,
                           policies::cluster::job_scope scope)
    : operation_(operation), store_(store), node_(std::move(node)), scope_(std::move(scope)), label_(scope_.label()),
      id_(fmt::format("{:016x}", operation.env->random()())) {}

task<agent_reply> node_session::call(const char* verb, policies::cluster::session_arguments arguments,
                                     std::string data) const {
  arguments.session = id_;
  return send(verb, arguments.encode(), std::move(data));
}

task<agent_reply> node_session::send(const char* verb, std::string document, std::string data) const {
  using enum policies::cluster::session_revocation;
  if (!deletion_.get().empty()) throw session_lost(none);
  agent_reply reply;
  try {
    reply = co_await operation_.call(node_, fmt::format("backup/{}", verb), std::move(document), std::move(data));
  } catch (const command_error&) {
    if (deletion_.get().empty()) throw;
    throw session_lost(none);
  }
  const auto revocation = policies::cluster::session_grant::decode(reply.document).revocation;
  if (revocation != none) throw session_lost(revocation);
  co_return reply;
}

std::chrono::steady_clock::time_point node_session::now() const { return operation_.core->self().clock().now(); }

void node_session::check_deadline(std::chrono::steady_clock::time_point since) const {
  const auto allowed = policies::cluster::volume_transfer_timeout(transferred_bytes_);
  if (now() - since > allowed)
    throw command_error(fmt::format("node {} is still busy after {}; check its log, or restart it", node_,
                                    api::human_duration(allowed)));
}

task<> node_session::acquire() const {
  // A node of an older release responds at once instead of waiting, so the requests need a minimum interval.
  constexpr std::chrono::milliseconds interval_min{500};
  const auto since = now();
  policies::cluster::session_arguments arguments{
      .scope = scope_, .is_scheduled = operation_.is_scheduled, .longest_run = longest_run_};
  // The first request does not wait, so that the user learns the reason for the delay.
  for (;; arguments.waits = true) {
    const auto sent = now();
    const auto reply = co_await call("open", arguments);
    if (!policies::cluster::session_grant::decode(reply.document).is_busy) co_return;
    check_deadline(since);
    operation_.progress(fmt::format("{}: waiting for another backup or restore on node {}", label_, node_));
    const auto elapsed = now() - sent;
    if (arguments.waits && elapsed < interval_min) co_await wait_for(*operation_.core, interval_min - elapsed);
  }
}

task<> node_session::keep_alive(std::string progress) {
  operation_.progress(fmt::format("{}: {}", label_, progress));
  co_await call("read");
}

task<> node_session::release() const { return close_node_session(operation_, node_, id_); }

task<bool> node_session::take_turn(task<> work) {
  using enum policies::cluster::session_revocation;
  auto admitted = now();
  auto revocation = none;
  std::exception_ptr failure;
  try {
    co_await acquire();
    admitted = now();
    co_await work;
  } catch (const session_lost& lost) {
    revocation = lost.revocation;
    failure = std::current_exception();
  } catch (const std::runtime_error&) {
    failure = std::current_exception();
  }
  longest_run_ = std::max(longest_run_, std::chrono::floor<std::chrono::milliseconds>(now() - admitted));
  has_unfinished_job_ = false;
  co_await release();
  if (!failure) co_return false;
  if (const auto error = deletion_.get(); !error.empty()) throw command_error(error);
  if (revocation == yielded) co_return true;
  if (revocation == none) std::rethrow_exception(failure);
  operation_.status->canceled = true;
  throw command_error("the operation was canceled");
}

task<> node_session::hold(std::function<task<>()> work) {
  const watched_session watched{node_, id_, scope_, deletion_, operation_.has_one_claim ? operation_.status : nullptr};
  const running_operation watcher(operation_.core->self(), operation_,
                                  std::bind_front(end_session_with_claim, watched));
  watcher.start();
  for (bool has_yielded = true; has_yielded;)
    has_yielded = co_await take_turn(work());
}

/// A session excludes other jobs only on its own node, and the next backup of a volume that has moved runs elsewhere.
task<> node_session::require_volumes_in_place() const {
  for (const auto& each : job_.volumes) {
    if (!each.target.has_claim()) continue;
    const auto volume = co_await operation_.find(volumes_path, "", each.target.volume);
    if (!volume || policies::volumes::node_of(*volume) != node_)
      throw command_error("the volume was moved or deleted during the operation; try again");
  }
}

task<> node_session::serve(policies::cluster::restic_request request) {
  const auto size = request.body_bytes;
  if (size > object_store::object_bytes_max) throw command_error("the node sent a file that is too large");
  const memory_account buffers("volume_backup");
  buffers.set(size, 1);
  std::string body;
  body.reserve(size);
  policies::cluster::session_arguments arguments;
  while (body.size() < size) {
    check_deadline(job_started_);
    arguments.offset = body.size();
    const auto chunk = co_await call("read", arguments);
    if (chunk.data.empty()) throw command_error("the node sent an incomplete file");
    body += chunk.data;
  }
  if (job_.kind == volume_job_kind::prune && request.method == "DELETE") co_await require_volumes_in_place();
  const auto response = access_repository(store_, job_, request, body);
  auto rest = response ? std::string_view(*response) : std::string_view();
  buffers.set(size + rest.size(), 1);
  transferred_bytes_ += size + rest.size();
  const int success = request.range.empty() ? 200 : 206;
  do {
    std::string chunk(rest.substr(0, kubelet::volume_chunk_bytes));
    rest.remove_prefix(chunk.size());
    if (rest.empty()) arguments.response_status = response ? success : 404;
    co_await call("respond", arguments, std::move(chunk));
  } while (!rest.empty());
}

job_results node_session::results_of(const policies::cluster::volume_job_outcome& outcome) const {
  if (outcome.results) return *outcome.results;
  const auto message = fmt::format("node {}: {:.1500}", node_, outcome.error);
  if (outcome.is_repository_error) throw unreadable_backup(message);
  throw command_error(message);
}

task<job_results> node_session::run(volume_job job) {
  // A job whose request failed at the destination still waits for the response.
  if (std::exchange(has_unfinished_job_, true)) {
    co_await call("read"); // A revoked session must not continue as a new one.
    co_await release();
    co_await acquire();
  }
  job_ = std::move(job);
  job_started_ = now();
  for (const auto& each : job_.volumes) {
    if (!each.is_locked || (job_.kind != volume_job_kind::backup && job_.kind != volume_job_kind::prune)) continue;
    co_await require_volumes_in_place();
    remove_abandoned_job_locks(store_, each.repository);
  }
  co_await send("run", job_.encode(id_), "");
  for (;;) {
    // The node responds when the job has a request, has made progress or has ended.
    const auto reply = co_await call("next");
    const auto status = policies::cluster::volume_job_status::decode(reply.document, job_.kind);
    if (status.outcome) {
      has_unfinished_job_ = false;
      co_return results_of(*status.outcome);
    }
    check_deadline(job_started_);
    const auto mebibytes = transferred_bytes_ >> 20;
    operation_.progress(fmt::format("{}: {:.200}{}", label_, status.progress.empty() ? "preparing" : status.progress,
                                    mebibytes == 0 ? "" : fmt::format(" ({} MiB transferred)", mebibytes)));
    try {
      if (status.request) co_await serve(*status.request);
    } catch (const unreadable_backup& error) {
      if (job_.kind != volume_job_kind::check && job_.kind != volume_job_kind::drill) throw;
      co_return job_results{.repository_error = error.what()};
    }
  }
}

} // namespace troupe::actors::backup
