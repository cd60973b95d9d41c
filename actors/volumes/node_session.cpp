#include "actors/volumes/node_session.hpp"
#include "actors/framework/node/volume_agent.hpp"
#include "policies/volumes/repository_access.hpp"
#include "policies/volumes/volume_backup.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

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
  switch (access->verb) {
  case action::read:
    return store.read(name, access->offset, access->length);
  case action::list:
    return policies::cluster::encode_listing(volume, store.list(name));
  case action::write:
    if (access->sha256.empty() && store.read(name, 0, 0)) throw denied();
    store.write(name, body);
    break;
  case action::remove:
    store.remove(name);
    break;
  case action::create:
    break; // A destination has no empty folders.
  }
  return std::string();
}

node_session::node_session(const volume_operation& operation, object_store& store, std::string node, std::string label)
    : operation_(operation), store_(store), node_(std::move(node)), label_(std::move(label)),
      id_(fmt::format("{:016x}", operation.env->random()())) {}

task<agent_reply> node_session::call(const char* verb, policies::cluster::session_arguments arguments,
                                     std::string data) const {
  arguments.session = id_;
  return operation_.call(node_, fmt::format("backup/{}", verb), arguments.encode(), std::move(data));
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
  // The first request does not wait, so that the user learns the reason for the delay.
  for (policies::cluster::session_arguments arguments;; arguments.waits = true) {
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

task<> node_session::hold(task<> work) const {
  co_await acquire();
  std::exception_ptr failure;
  try {
    co_await work;
  } catch (const std::runtime_error&) {
    failure = std::current_exception();
  }
  try {
    co_await call("close");
  } catch (const command_error& error) {
    // The node also ends the session when this operation ends.
    spdlog::info("volume_backup: session_not_closed error={:?}", std::string_view(error.what()));
  }
  if (failure) std::rethrow_exception(failure);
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
    co_await call("close");
    co_await acquire();
  }
  job_ = std::move(job);
  job_started_ = now();
  co_await operation_.call(node_, "backup/run", job_.encode(id_), "");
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
