#include "actors/kubelet/backup/session.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/framework/invariant.hpp"

namespace troupe::actors::kubelet {

namespace {

/// This is half of the caller's timeout.
constexpr std::chrono::seconds backup_request_wait_max{30};
/// A copy reports its progress a hundred times per second, and each report would cross the link.
constexpr std::chrono::milliseconds backup_progress_delay{200};

} // namespace

caf::error backup_session_interrupted() {
  return make_error(errc::not_found, "the operation was interrupted; try again");
}

agent_session::agent_session(actor_core& agent, policies::cluster::session_arguments opened,
                             caf::strong_actor_ptr sender)
    : arguments(std::move(opened)), caller(std::move(sender)), last_call(agent.self().clock().now()), agent_(agent),
      since_(last_call) {}

policies::cluster::queued_job agent_session::queue_entry() const {
  using enum policies::cluster::job_phase;
  auto phase = job_ ? stopping : stopped;
  if (is_waiting()) phase = waiting;
  if (is_admitted()) phase = running;
  return {arguments.scope, phase, std::chrono::floor<std::chrono::milliseconds>(now() - since_), arguments.longest_run};
}

backup_reply agent_session::await_grant() {
  invariant(is_waiting(), "only a waiting session awaits its grant");
  send_grant(); // An earlier request must not stay without a response.
  grant_timer_.restart(backup_request_wait_max);
  return grant_request_.emplace(agent_);
}

void agent_session::send_grant() {
  if (const auto pending = std::exchange(grant_request_, std::nullopt))
    pending->deliver(grant().encode(), std::string());
}

void agent_session::admit() {
  invariant(is_waiting(), "a session is admitted once");
  state_ = state::admitted;
  since_ = now();
  send_grant();
}

void agent_session::revoke(policies::cluster::session_revocation reason) {
  invariant(!is_closed(), "a closed session is not revoked");
  invariant(arguments.scope.kind == policies::cluster::job_class::regular, "only a regular session is revoked");
  state_ = state::revoked;
  revocation_ = reason;
  cancel_job();
  send_grant();
  if (const auto pending = std::exchange(status_request_, std::nullopt))
    pending->deliver(grant().encode(), std::string());
}

void agent_session::close() {
  send_grant(); // The caller of a waiting session opens a new one.
  state_ = state::closed;
  cancel_job();
  if (const auto pending = std::exchange(status_request_, std::nullopt)) pending->deliver(backup_session_interrupted());
}

void agent_session::cancel_job() {
  if (job_ && !channel_->canceled.exchange(true)) actors::notify(job_, cancel_atom::value);
  view_ = {};
}

void agent_session::job_started(backup_job_actor job, std::shared_ptr<backup_channel> channel, std::uint64_t number) {
  invariant(is_admitted() && !job_, "an admitted session runs one job at a time");
  job_ = std::move(job);
  channel_ = std::move(channel);
  view_ = {.job_number = number};
}

void agent_session::job_rejected(std::string error) { view_ = {.outcome = {.error = std::move(error)}}; }

void agent_session::job_progressed(std::string progress) {
  view_.progress = std::move(progress);
  notify_caller();
}

void agent_session::job_requested(shared<repository_request> request) {
  std::erase_if(view_.requests, [](const auto& each) { return each->responder.closed(); });
  view_.requests.push_back(std::move(request));
  notify_caller();
}

void agent_session::job_exited() {
  job_ = nullptr;
  journal.reset();
  notify_caller();
}

backup_reply agent_session::next() {
  send_status(); // An earlier request must not stay without a response.
  const auto promise = status_request_.emplace(agent_);
  heartbeat_timer_.start(backup_request_wait_max);
  notify_caller();
  return promise;
}

void agent_session::notify_caller() {
  if (!status_request_) return;
  if (!job_ || !view_.requests.empty())
    send_status();
  else if (view_.progress != view_.reported_progress)
    progress_timer_.start(backup_progress_delay);
}

void agent_session::send_status() {
  const auto pending = std::exchange(status_request_, std::nullopt);
  if (!pending) return;
  policies::cluster::volume_job_status status{view_.progress};
  view_.reported_progress = view_.progress;
  if (!job_) {
    status.outcome = view_.outcome;
  } else if (!view_.requests.empty()) {
    view_.current = view_.requests.front();
    view_.requests.pop_front();
    const auto& request = view_.current->request;
    status.request = policies::cluster::restic_request{.method = request.method,
                                                       .path = request.path,
                                                       .range = std::string(request.fields.find("range")),
                                                       .body_bytes = request.body.size()};
  }
  pending->deliver(status.encode(), std::string());
}

backup_reply agent_session::read(std::size_t offset) const {
  const auto body = view_.current ? std::string_view(view_.current->request.body) : std::string_view();
  return {std::string(), std::string(body.substr(std::min(offset, body.size()), volume_chunk_bytes))};
}

backup_reply agent_session::respond(std::optional<int> status, const std::string& data) {
  if (!view_.current) return backup_reply_of("{}");
  auto& response = view_.response;
  if (!response) response = std::make_shared<buffered_response>();
  if (response->body.size() + data.size() > repository_file_bytes_max) {
    close();
    return make_error(errc::invalid_argument, "the control plane sent a file that is too large");
  }
  response->body += data;
  response->memory.set(response->body.capacity(), 1);
  if (!status) return backup_reply_of("{}");
  const net::http::headers fields{{"Content-Type", "application/vnd.x.restic.rest.v2"}};
  // This pointer keeps the account alive until the server releases the body.
  const std::shared_ptr<const std::string> body(response, &response->body);
  response.reset();
  std::exchange(view_.current, {})->responder.respond(*status, fields, body);
  return backup_reply_of("{}");
}

} // namespace troupe::actors::kubelet
