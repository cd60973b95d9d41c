#include "actors/apiserver/audit/journal.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/send.hpp"
#include "net/certificates/random.hpp"
#include "policies/api/schema/protobuf.hpp"
#include "policies/framework/metrics/exposition.hpp"

namespace troupe::actors::audit {

namespace {

/// What an event holds in memory, roughly. Objects of answers are counted though the caches may have them anyway.
std::size_t size_of(const policies::audit::event& e) {
  constexpr std::size_t rest = 1024;
  return rest + e.uri.size() + (e.request ? e.request->bytes.size() : 0) + (e.response ? e.response->size() : 0) +
         (e.status ? e.status->size() : 0);
}

using policies::audit::stage;

bool is_status(std::string_view body) {
  if (!body.starts_with(policies::schema::protobuf_prefix)) return body.starts_with(R"({"kind":"Status")");
  const auto envelope = policies::schema::open_envelope(body);
  return envelope && envelope->kind == "Status";
}

/// Ids must be unique, and are not secret.
std::string next_id() {
  thread_local auto random = net::certificates::system_random();
  return net::certificates::random_uuid(random);
}

} // namespace

void journal::add(policies::audit::event e) {
  ++noted_;
  auto size = size_of(e);
  writer_actor wake;
  {
    const std::lock_guard lock(mutex_);
    if (bytes_ + size > most_) {
      ++lost_;
      return;
    }
    bytes_ += size;
    if (waiting_.empty()) wake = writer_;
    waiting_.push_back(std::move(e));
  }
  if (wake) actors::notify(wake, flush_atom::value);
}

void journal::serve(const writer_actor& writer) {
  {
    const std::lock_guard lock(mutex_);
    writer_ = writer;
  }
  if (writer) actors::notify(writer, flush_atom::value);
}

std::vector<policies::audit::event> journal::take() {
  const std::lock_guard lock(mutex_);
  bytes_ = 0;
  return std::exchange(waiting_, {});
}

std::string journal::metrics() const {
  policies::metrics::exposition out;
  out.scalar("apiserver_audit_event_total", "counter", "Audit events generated.", static_cast<double>(noted_.load()));
  out.family("apiserver_audit_error_total", "counter", "Audit events that are not in the log.");
  out.add({{"plugin", "log"}}, static_cast<double>(lost_.load()));
  return std::move(out).text();
}

trail::trail(journal_ptr to, policies::audit::event first, policies::audit::stages omitted)
    : to_(std::move(to)), about_(std::move(first)), omitted_(omitted) {
  if (about_.id.empty()) about_.id = next_id();
  about_.received = to_->now();
  note(stage::request_received);
}

trail::~trail() {
  auto last = phase_.load();
  if (last == phase::done) return;
  if (last == phase::open) about_.code = 500;
  note(last == phase::begun ? stage::response_complete : stage::panic);
}

void trail::note(stage when) {
  if (omitted_.has(when)) return;
  about_.when = when;
  about_.now = to_->now();
  to_->add(about_);
}

void trail::complete(int code, std::shared_ptr<const std::string> status) {
  auto expected = phase::open;
  if (!phase_.compare_exchange_strong(expected, phase::done)) return;
  about_.code = code;
  about_.status = std::move(status);
  note(stage::response_complete);
}

void trail::answered(int code, net::http::headers& fields, const std::shared_ptr<const std::string>& body) {
  fields.set("Audit-Id", about_.id);
  const bool has_status = body && (code >= 400 || is_status(*body));
  if (about_.at == policies::audit::level::request_response && about_.object) about_.response = body;
  complete(code, has_status ? body : nullptr);
}

void trail::begun(int code, net::http::headers& fields) {
  fields.set("Audit-Id", about_.id);
  auto expected = phase::open;
  if (!phase_.compare_exchange_strong(expected, phase::begun)) return;
  about_.code = code;
  // As in Kubernetes, a list has no ResponseStarted event.
  const bool is_list = about_.verb == "list" || about_.verb == "deletecollection";
  is_list ? omit_response() : note(stage::response_started);
}

void trail::omit_response() {
  if (about_.at == policies::audit::level::request_response) about_.annotations["audit.k8s.io/truncated"] = "true";
}

} // namespace troupe::actors::audit
