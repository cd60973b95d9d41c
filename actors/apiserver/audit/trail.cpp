#include "actors/apiserver/audit/trail.hpp"
#include "net/certificates/random.hpp"

namespace troupe::actors::audit {

namespace {

using policies::audit::stage;

/// Ids must be unique, and are not secret.
std::string next_id() {
  thread_local auto random = net::certificates::system_random();
  return net::certificates::random_uuid(random);
}

} // namespace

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
  const bool has_status = body && (code >= 400 || body->starts_with(R"({"kind":"Status")"));
  if (about_.at == policies::audit::level::request_response && about_.object) about_.response = body;
  complete(code, has_status ? body : nullptr);
}

void trail::begun(int code, net::http::headers& fields) {
  fields.set("Audit-Id", about_.id);
  auto expected = phase::open;
  if (!phase_.compare_exchange_strong(expected, phase::begun)) return;
  about_.code = code;
  note(stage::response_started);
}

} // namespace troupe::actors::audit
