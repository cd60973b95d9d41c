#include "actors/diagnostics/inspector/pod_failures.hpp"
#include "actors/apiserver/interface/render.hpp"
#include "actors/diagnostics/inspector/caller_reads.hpp"
#include "actors/diagnostics/inspector/http.hpp"
#include "actors/framework/pod_failures/recorder.hpp"
#include "policies/diagnostics/inspector/observed_pods.hpp"
#include "policies/text/error.hpp"
#include <algorithm>

namespace troupe::actors::inspector {

namespace {

/// Further failures are reported without their causes.
constexpr std::size_t explanation_rounds_max = 200;
constexpr long requests_per_user_max = 8;

json::object log_access_review(std::string_view ns, std::string_view name) {
  const json::object wanted{
      {"verb", "get"}, {"resource", "pods"}, {"subresource", "log"}, {"namespace", ns}, {"name", name}};
  return {{"apiVersion", "authorization.k8s.io/v1"},
          {"kind", "SelfSubjectAccessReview"},
          {"spec", json::object{{"resourceAttributes", wanted}}}};
}

/// Runs the steps of one call of `observe_pods`.
class pod_observer {
public:
  pod_observer(inspector_state& state, const apiserver::user& user)
      : state_(state), user_(user), objects_(state, user) {}

  /// Fails if the user cannot see the pod's failures.
  task<error_or<>> authorize(corev1::pod pod) {
    auto allowed = co_await review(log_access_review(pod.ns(), ""));
    if (allowed == false) allowed = co_await review(log_access_review(pod.ns(), pod.name()));
    if (!allowed) co_return failure("the permission check failed");
    if (!*allowed) co_return failure("requires permission to get pods/log");
    co_return error_or<>();
  }

  /// Removes the denied requests for which the pod has since got permission.
  task<> remove_granted(corev1::pod pod, inspection::failure_history& history) {
    auto all = std::exchange(history.failures, {});
    for (auto& each : all) {
      std::optional<bool> allowed;
      if (each.kind == policies::pod_failures::failure_kind::request)
        allowed = co_await review(inspection::access_review_for(pod, each));
      if (allowed != true) history.failures.push_back(std::move(each));
    }
  }

  task<json::object> explain(corev1::pod pod, const inspection::failure_history& history) {
    while (true) {
      auto result = inspection::explain_failures(pod, history, objects_.notes, now());
      if (!objects_.notes.has_gaps()) co_return result;
      if (objects_.failure || ++rounds_ > explanation_rounds_max) {
        (void)objects_.notes.take_gaps();
        co_return result;
      }
      co_await objects_.fill_gaps();
    }
  }

  [[nodiscard]] api::time_point now() const {
    return state_.config().env ? state_.config().env->now() : api::time_point();
  }

private:
  /// Returns nothing if the review fails. After a timeout, it sends no further ones.
  task<std::optional<bool>> review(json::object request) {
    const auto key = json::serialize(request);
    if (reviews_.contains(key) || !is_api_responding_) co_return reviews_[key];
    const bool is_own = api::string_at(request, {"kind"}) == "SelfSubjectAccessReview";
    const apiserver::resource_path type{"authorization.k8s.io", "v1",
                                        is_own ? "selfsubjectaccessreviews" : "subjectaccessreviews"};
    const auto call = apiserver::create(is_own ? user_ : apiserver::admin(), type, std::move(request));
    const auto server = state_.api_client();
    const auto response = co_await server.execute(call).or_error();
    is_api_responding_ = static_cast<bool>(response);
    if (response && (*response)->ok()) reviews_[key] = api::bool_at((*response)->object->body(), {"status", "allowed"});
    co_return reviews_[key];
  }

  inspector_state& state_;
  const apiserver::user& user_;
  std::map<std::string, std::optional<bool>> reviews_;
  bool is_api_responding_ = true;
  caller_reads objects_;
  std::size_t rounds_ = 0;
};

std::vector<corev1::pod> pods_in(const apiserver::reply& reply) {
  std::vector<corev1::pod> out;
  for (const auto& each : reply.object ? std::span(&reply.object, 1) : std::span(reply.items))
    out.emplace_back(*each);
  return out;
}

apiserver::call_ptr pods_call(const apiserver::user& user, const std::string& ns, const std::string& name) {
  const apiserver::resource_path type{"", "v1", "pods"};
  return name.empty() ? apiserver::list(user, type, ns) : apiserver::get(user, type, {ns, name});
}

inspection::node_response observation_error(int code, std::string_view reason, std::string_view message) {
  return tl::make_unexpected(inspection::read_error{code, std::string(message), std::string(reason)});
}

} // namespace

task<inspection::node_response> observe_pods(inspector_state& state, const apiserver::user& user, const std::string& ns,
                                             const std::string& name) {
  if (!state.has_api_server()) co_return observation_error(503, "ServiceUnavailable", "the API server is starting");
  const auto server = state.api_client();
  const auto response = co_await server.execute(pods_call(user, ns, name)).or_error();
  if (!response) co_return observation_error(503, "ServiceUnavailable", apiserver::failure_message(response));
  const auto& reply = **response;
  if (!reply.ok()) co_return observation_error(reply.code, reply.reason(), reply.message());
  const auto selected = inspection::select_observed_pods(pods_in(reply));
  json::object out;
  out["truncated"] = selected.truncated;
  auto& entries = out["pods"].emplace_object();
  pod_observer observer(state, user);
  std::vector<corev1::pod> visible;
  for (const auto pod : selected.pods) {
    const auto authorized = co_await observer.authorize(pod);
    if (authorized) {
      visible.push_back(pod);
      continue;
    }
    const auto history = inspection::unread_failure_history(authorized.error().message());
    auto result = co_await observer.explain(pod, history);
    entries[pod.uid()] = std::move(result);
  }
  if (visible.empty()) co_return out;
  const auto start = observer.now();
  auto query = state.gather({inspection::failures_query_for(visible)}, "", caf::timespan::zero());
  const auto results = co_await query;
  const auto nodes = inspection::decode_results<policies::pod_failures::failure_report>(results);
  const auto elapsed = std::chrono::ceil<std::chrono::milliseconds>(std::chrono::abs(observer.now() - start));
  for (const auto pod : visible) {
    auto history = inspection::read_failure_history(pod, nodes, elapsed);
    co_await observer.remove_granted(pod, history);
    auto result = co_await observer.explain(pod, history);
    entries[pod.uid()] = std::move(result);
  }
  co_return out;
}

task<> serve_pod_failures(inspector_state& state, apiserver::http_exchange_ptr x, apiserver::user user) {
  if (x->request.method != "GET") co_return reject(*x, apiserver::wrong_method());
  const auto query = net::http::parse_query(x->request.query);
  const std::string ns(net::http::first(query, "namespace")), name(net::http::first(query, "pod"));
  if (ns.empty() && !name.empty())
    co_return reject(*x, api::bad_request("select the pod's namespace with ?namespace="));
  // Any tenant may send this request, and API Priority and Fairness does not cover it.
  std::erase_if(state.failure_requests, [](const auto& each) { return each.second.expired(); });
  auto running = state.failure_requests[user.name].lock();
  if (!running) state.failure_requests[user.name] = running = std::make_shared<bool>();
  if (running.use_count() > requests_per_user_max)
    co_return reject(*x, api::too_many_requests("too many diagnoses at once; try again"));
  const auto result = co_await observe_pods(state, user, ns, name);
  if (result) co_return respond(*x, 200, *result);
  const api::status error{result.error().code, result.error().reason, result.error().message};
  reject(*x, error);
}

policies::pod_failures::failure_report report_pod_failures(caf::local_actor& self,
                                                           const inspection::pod_failures_query& query) {
  return pod_failures::recorder(self).with_log([&](auto& log, auto now) { return log.report(query.pods, now); });
}

} // namespace troupe::actors::inspector
