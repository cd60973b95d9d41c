#include "actors/apiserver/operation.hpp"
#include "actors/apiserver/request_limits.hpp"
#include "actors/framework/base/completion.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/apiserver/custom_resources/version_conversion.hpp"
#include "policies/apiserver/pipeline/write.hpp"
#include <caf/sec.hpp>

namespace troupe::actors::apiserver {

namespace {

task<> fail_on_error(operation_ptr op, task<> steps) {
  try {
    co_await steps;
  } catch (const status_error& error) {
    op->fail(error.status);
  } catch (const request_error& error) {
    op->fail(status_of(error.cause()));
  }
}

} // namespace

void run_task(operation_ptr op, task<> steps) { start_task(fail_on_error(std::move(op), std::move(steps))); }

void operation::finish(reply result) {
  // A webhook can reject an outdated version with 500. Higher codes do not depend on the version.
  if (const auto confirm = std::exchange(confirm_result, nullptr); confirm && result.code <= 500)
    return confirm(std::move(result));
  queue->finish(*this, std::move(result));
}

void operation::fail(const api::status& status) { finish(failed(status)); }

api::status status_of(const caf::error& error) {
  switch (code_of(error)) {
  case errc::compacted:
    return api::expired("The resourceVersion for the provided list is too old.");
  case errc::future_revision: {
    auto s = api::timeout("Too large resource version", 1);
    s.details.causes.push_back({"ResourceVersionTooLarge", "Too large resource version", ""});
    return s;
  }
  case errc::may_have_happened:
    return api::timeout("request did not complete within the allotted timeout");
  case errc::overloaded:
    return api::too_many_requests(text_of(error));
  case errc::not_leader:
  case errc::did_not_happen:
  case errc::unavailable:
    return api::service_unavailable(text_of(error));
  default:
    break;
  }
  if (error == caf::sec::request_timeout) return api::timeout("request did not complete within the allotted timeout");
  return api::internal_error(text_of(error));
}

void operation_queue::track(operation& op) {
  op.queue = this;
  ++in_progress_;
}

void operation_queue::enqueue(const operation_ptr& op) {
  if (op->order_key.empty()) return start(op);
  op->cause = tracing::latest(op->cause);
  op->enter(request_phase::queue);
  queues_.add(op->order_key, op, [this](auto& next) { start(next); });
}

void operation_queue::start(const operation_ptr& op) {
  const bool reads = op->what->what == verb::get || op->what->what == verb::list;
  const tracing::scope traced(tracing::latest(op->cause), reads ? "read" : "admission");
  if (op->record && tracing::is_active()) tracing::set_detail(op->record->summary());
  op->enter(reads && op->type->stored() ? request_phase::cache : request_phase::processing);
  op->resume ? std::exchange(op->resume, {})() : dispatch_(op);
}

void operation_queue::start_next(const std::string& key) {
  queues_.end(key, [this](auto& next) { start(next); });
}

void operation_queue::yield_turn(const operation_ptr& op) {
  if (op->release_seats) op->release_seats();
  // An operation that has lost a race for addresses keeps its turn, so that it cannot starve.
  if (op->order_key != op->type->storage.text() || op->collisions > 0) return;
  op->left_order = std::exchange(op->order_key, {});
  start_next(op->left_order);
}

task<> operation_queue::regain_turn(const operation_ptr& op) {
  if (op->left_order.empty()) co_return;
  completion<> turn;
  op->resume = turn.callback();
  op->order_key = std::exchange(op->left_order, {});
  enqueue(op);
  co_await turn;
}

void operation_queue::finish(operation& op, reply result) {
  --in_progress_;
  op.enter(request_phase::processing);
  if (result.warnings.empty()) result.warnings = api::fit_warnings(std::move(op.notes.warnings));
  if (op.trail) op.trail->about().annotations.merge(op.notes.annotations);
  const auto done = std::move(op.done);
  done(std::move(result));
  if (!op.order_key.empty()) start_next(op.order_key);
}

api::json::value operation_queue::describe() const {
  return listed(queues_.all(), [](auto& each) {
    return api::json::object{{"key", each.first}, {"operations", each.second.size()}};
  });
}

api::result<api::json::object> decode_body(const server_context& context, operation& op) {
  namespace schema = policies::schema;
  auto& c = *op.what;
  auto& kind = op.sub ? op.sub->kind : op.type->gvk;
  auto* type = op.sub && op.sub->type ? op.sub->type : op.type->type;
  if (c.object) {
    auto body = schema::to_wire(c.object->body(), *type);
    api::replace_invalid_utf8(body);
    return policies::pipeline::to_stored(*op.type, std::move(body));
  }
  auto validation = schema::parse_field_validation(query(c, "fieldValidation"));
  if (!validation) return api::failure(validation.error());
  auto format = schema::parse_content_type(c.content_type);
  if (!format) return api::failure(format.error());
  const auto limits = request_decode_limits(context);
  auto decoded = type->custom ? schema::decode_custom(*format, c.body, *op.type, *validation, limits)
                              : schema::decode(*format, c.body, kind, *validation, limits, *context.env->types());
  if (!decoded) return api::failure(decoded.error());
  op.notes.warnings = std::move(decoded->warnings);
  // A scale, an eviction or a binding does not pass through the write stage that does this for objects.
  if (kind != op.type->gvk)
    if (auto ok = policies::pipeline::take_namespace(*op.type, c.ns, api::ensure_object(decoded->body, {"metadata"}));
        !ok)
      return api::failure(ok.error());
  return policies::pipeline::to_stored(*op.type, std::move(decoded->body));
}

api::status invalid_payload(const operation& op, const api::field_errors& errors) {
  return api::invalid(op.sub->kind.group, op.sub->kind.kind, op.what->name, errors);
}

reply created() {
  return succeeded(api::object::make({{"kind", "Status"},
                                      {"apiVersion", "v1"},
                                      {"metadata", api::json::object{}},
                                      {"status", "Success"},
                                      {"code", 201}}),
                   201);
}

std::string_view query(const call& c, const std::string& name) {
  auto found = c.query.find(name);
  return found == c.query.end() ? std::string_view{} : std::string_view(found->second);
}

object_handle served(const policies::schema::descriptor& type, const object_handle& stored) {
  if (type.custom && stored) return policies::custom_resources::in_version_of(type, stored.pointer());
  if (!type.convert || !stored) return stored;
  return api::object::make(policies::pipeline::to_served(type, *stored));
}

api::status types_unread() { return api::service_unavailable("resource types are not loaded yet; retry in a moment"); }

api::status webhooks_unread() {
  return api::service_unavailable("webhook configurations are not loaded yet; retry in a moment");
}

reply failed(const api::status& s) {
  reply r;
  r.code = s.code;
  r.object = api::object::make(s.document());
  return r;
}

reply succeeded(object_handle object, int code) {
  reply r;
  r.code = code;
  r.object = std::move(object);
  return r;
}

reply removed(const policies::schema::descriptor& type, const api::object& object) {
  api::json::object details{{"name", object.name()}};
  if (!type.resource.group.empty()) details["group"] = type.resource.group;
  details["kind"] = type.resource.resource;
  if (!object.uid().empty()) details["uid"] = object.uid();
  return succeeded(api::object::make({{"kind", "Status"},
                                      {"apiVersion", "v1"},
                                      {"metadata", api::json::object{}},
                                      {"status", "Success"},
                                      {"details", std::move(details)}}));
}

} // namespace troupe::actors::apiserver
