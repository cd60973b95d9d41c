#include "actors/kubelet/pod/container_image.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/kubelet/pod/pod_context.hpp"
#include "actors/kubelet/pod/pod_trace.hpp"
#include "actors/kubelet/pod/step_timers.hpp"
#include "net/registry/digest.hpp"
#include "policies/api/image_reference.hpp"
#include "policies/api/views/authentication_v1.hpp"
#include "policies/kubelet/images/image_access.hpp"
#include "policies/kubelet/images/image_pull.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::kubelet {

task<> pull_identity::read_account(std::string image) {
  const std::string name(context_.view().spec().service_account_name());
  if (name.empty() || context_.config().pulls.registries.providers_file.empty()) co_return;
  const auto timeout = context_.config().runtime_timeout;
  providers_ = co_await context_.request(context_.ctx->puller, timeout, list_atom::value, image);
  if (providers_->items.empty()) co_return;
  account_.ns = context_.pod->ns();
  account_.name = name;
  is_api_unavailable_ = context_.is_offline();
  if (is_api_unavailable_) {
    skip_reasons_ = "; an offline node has no ServiceAccount token for image credential providers";
    co_return;
  }
  const auto call = apiserver::get(context_.node_user(), {"", "v1", "serviceaccounts"}, {account_.ns, name});
  const auto response = co_await context_.call_api(call).or_error();
  if (!response || !(*response)->ok()) {
    is_api_unavailable_ = !response || (*response)->code >= 500;
    report(fmt::format("cannot read ServiceAccount {} for image credential providers: {}", name,
                       apiserver::failure_message(response)));
    co_return;
  }
  service_account_ = (*response)->object.pointer();
  account_.uid = service_account_->uid();
}

task<> pull_identity::fetch_tokens() {
  if (!service_account_) co_return;
  for (const auto& provider : providers_->items) {
    const auto& attributes = provider.token.value();
    auto annotations = policies::oci::provider_annotations(attributes, service_account_->body());
    // A ServiceAccount opts in with its annotations, so this is not worth a warning.
    if (!annotations) {
      skip_reasons_ += fmt::format("; credential provider {} requires the annotation {} on ServiceAccount {}",
                                   provider.name, annotations.error(), account_.name);
      continue;
    }
    auto token = co_await fetch_token(attributes.audience);
    if (!token.empty()) account_.tokens[provider.name] = {std::move(token), std::move(*annotations)};
  }
}

task<std::string> pull_identity::fetch_token(std::string audience) {
  const auto requested = context_.now();
  if (const auto known = tokens_.find(audience);
      known != tokens_.end() && known->second.account_uid == account_.uid && requested < known->second.refresh)
    co_return known->second.token;
  const policies::node::token_need need{.audience = audience};
  auto body = policies::node::token_request(*context_.pod, need);
  api::set_at(body, {"metadata", "uid"}, api::json::value(account_.uid));
  const auto call = apiserver::create_subresource(context_.node_user(), {"", "v1", "serviceaccounts"},
                                                  {account_.ns, account_.name}, "token", std::move(body));
  const auto response = co_await context_.call_api(call).or_error();
  if (!response || !(*response)->ok()) {
    report("cannot get a token for an image credential provider: " + apiserver::failure_message(response));
    co_return std::string();
  }
  const authenticationv1::token_request_status status((*response)->object->status());
  const auto expires = status.expiration_timestamp().value_or(requested);
  std::string token(status.token());
  tokens_[audience] = {token, account_.uid, policies::node::token_refresh_time(requested, expires)};
  co_return token;
}

shared<pull_order> pull_identity::added_to(pull_order order) const {
  order.account = account_;
  return share(std::move(order));
}

void pull_identity::report(const std::string& message) {
  context_.event(true, "FailedToRetrieveImagePullToken", message);
  skip_reasons_ += "; " + message;
}

namespace node = policies::node;

namespace {

constexpr api::duration pull_error_shown = std::chrono::seconds(5);
constexpr api::duration invalid_name_backoff = std::chrono::seconds(60),
                        missing_image_backoff = std::chrono::seconds(10);
/// The puller has its own limit. This one only ends the wait for a puller that has stopped.
constexpr std::chrono::hours pull_timeout{24};
constexpr std::chrono::minutes pull_progress_timeout{5};

/// The runtime also finds images by ID, which says nothing about the registry that they came from.
bool has_name(const runtime::image_info& image, const std::string& name) {
  const auto ref = policies::oci::parse_reference(name);
  if (!ref) return false;
  const auto& names = ref->digest.empty() ? image.tags : image.digests;
  const auto wanted = ref->digest.empty() ? ref->text() : ref->name() + "@" + ref->digest;
  return std::ranges::find(names, wanted) != names.end();
}

bool needs_image(const pod_context& context, const std::string& container, const std::string& image) {
  const auto spec = context.spec_of(container);
  return spec && !context.record.ending && context.record.reason.empty() &&
         std::ranges::count(node::images_of(*context.pod, spec), image, &node::wanted_image::name) > 0;
}

std::string pull_waiter(const pod_context& context, const std::string& container) {
  return fmt::format("{}/{}", context.pod->uid(), container);
}

/// Records an Event whenever the puller reports progress, for as long as `pull` exists.
task<> report_pull_progress(pod_context& context, std::string container, std::weak_ptr<const pull_order> pull) {
  const auto image = pull.lock()->image;
  try {
    while (true) {
      const auto progress =
          co_await context.request(context.ctx->puller, pull_progress_timeout, stats_atom::value, image);
      if (pull.expired() || context.record.ending || progress.total == 0) break;
      context.event(false, "Pulling", node::progress_text(image, progress.done, progress.total), container);
    }
  } catch (const request_error&) { // NOLINT(bugprone-empty-catch): the pull reports its own failure.
  }
}

/// Gets one image for one container, according to its pull policy.
class image_request {
public:
  image_request(pod_context& context, const std::string& container, const node::wanted_image& image,
                std::string& failed_image, pull_tokens& tokens)
      : context_(context), container_(container), image_(image), failed_image_(failed_image),
        identity_(context, tokens) {}

  task<runtime::image_info> run(shared<found_objects> sources) {
    if (const auto problem = node::image_name_problem(image_.name)) throw reject(*problem, invalid_name_backoff);
    const auto present = co_await find_on_node();
    auto order = order_for(present, sources);
    const auto step = node::image_step_for(image_.policy, image_.name, static_cast<bool>(present));
    // The registry is probably unreachable too, so `imagePullPolicy: Always` would keep the pod from restarting.
    const bool prefers_local =
        step == node::image_step::use || (present && context_.is_offline() && ran_before(*present));
    bool allowed = false;
    if (prefers_local) allowed = co_await may_use(order, present);
    if (!allowed) co_await read_account();
    if (prefers_local && identity_.is_needed()) {
      order = identity_.added_to(*order);
      // Without the API server, the ServiceAccount's UID is unknown. The container may still restart from its image.
      allowed = identity_.is_api_unavailable() && ran_before(*present);
      if (!allowed) allowed = co_await may_use(order, present);
    }
    if (allowed) {
      context_.event(false, "Pulled", node::present_text(image_.name), container_);
      co_return *present;
    }
    if (image_.policy == "Never") throw reject(node::image_never_pull(image_.name), missing_image_backoff);
    if (identity_.is_needed()) {
      co_await identity_.fetch_tokens();
      order = identity_.added_to(*order);
    }
    co_return co_await pull(order);
  }

private:
  [[nodiscard]] bool ran_before(const runtime::image_info& image) const {
    const auto& last = context_.record.of(container_).current;
    return last && (last->image_id == image.id || std::ranges::count(image.digests, last->image_id) > 0);
  }

  task<shared<runtime::image_info>> find_on_node() {
    try {
      co_return co_await context_.cri().image_status(image_.name);
    } catch (const request_error& error) {
      throw inspection_failed(error);
    }
  }

  task<> read_account() {
    try {
      co_await identity_.read_account(image_.name);
    } catch (const request_error& error) {
      throw inspection_failed(error);
    }
  }

  /// An image that another pod has pulled with its credentials must be pulled again with this pod's.
  task<bool> may_use(shared<pull_order> order, shared<runtime::image_info> present) {
    const auto timeout = context_.config().runtime_timeout;
    try {
      co_return co_await context_.request(context_.ctx->puller, timeout, lookup_atom::value, order, present->id);
    } catch (const request_error& error) {
      throw inspection_failed(error);
    }
  }

  task<runtime::image_info> pull(shared<pull_order> order) {
    // `cancel_unneeded_pulls` may have run during an earlier step, and would have missed this pull.
    if (!needs_image(context_, container_, image_.name)) throw task_cancelled();
    context_.event(false, "Pulling", node::pulling_text(image_.name), container_);
    trace_step(pod_step::pull_image, image_.name);
    const auto timer = time_step(context_, pod_steps::pull, container_, image_.name);
    const auto requested = context_.now();
    const auto while_pulling = std::make_shared<const pull_order>(*order);
    start_task(report_pull_progress(context_, container_, while_pulling));
    shared<pulled_image> pulled;
    try {
      pulled = co_await context_.request(context_.ctx->puller, pull_timeout, runtime::pull_atom::value, order);
    } catch (const request_error& error) {
      if (!needs_image(context_, container_, image_.name)) throw task_cancelled();
      identity_.discard_tokens();
      throw pull_failed(user_text(error.cause()) + identity_.skip_reasons());
    }
    context_.record_of(container_).pull.reset();
    const api::duration took(pulled->pull_us);
    const auto text = node::pulled_text(image_.name, took, context_.now() - requested, pulled->image.size_bytes);
    context_.event(false, "Pulled", text, container_);
    co_return pulled->image;
  }

  [[nodiscard]] shared<pull_order> order_for(const shared<runtime::image_info>& present,
                                             const shared<found_objects>& sources) const {
    pull_order order{image_.name,
                     {},
                     present && has_name(*present, image_.name),
                     pull_waiter(context_, container_),
                     std::string(context_.pod->ns())};
    if (!sources) return share(std::move(order));
    std::vector<const api::object*> secrets;
    std::vector<std::string> missing;
    for (const auto& name : node::pull_secret_names(*context_.pod)) {
      if (const auto found = sources->secrets.find(name); found != sources->secrets.end())
        secrets.push_back(&*found->second);
      else
        missing.push_back(name);
    }
    if (!missing.empty()) context_.event(true, "FailedToRetrieveImagePullSecret", node::missing_secrets_text(missing));
    order.logins = node::pull_logins(secrets, order.image);
    for (auto& login : order.logins)
      login.hash = net::registry::digest_of(login.user + std::string(1, '\0') + login.password);
    return share(std::move(order));
  }

  [[nodiscard]] container_failure reject(const node::image_problem& problem, api::duration backoff) const {
    context_.event(true, problem.event_reason, problem.event_message, container_);
    context_.event(true, "Failed", "Error: " + problem.reason, container_);
    return {problem.reason, problem.message, backoff};
  }

  [[nodiscard]] container_failure inspection_failed(const request_error& error) const {
    context_.event(true, "Failed", "Error: ImageInspectError", container_);
    return {"ImageInspectError", user_text(error.cause()), missing_image_backoff};
  }

  [[nodiscard]] container_failure pull_failed(const std::string& message) const {
    failed_image_ = image_.name;
    auto& backoff = context_.record_of(container_).pull;
    backoff.next(context_.steady_now(), context_.steady_now());
    return reject(node::image_pull_failed(image_.name, message), backoff.delay);
  }

  pod_context& context_;
  const std::string& container_;
  const node::wanted_image& image_;
  std::string& failed_image_;
  pull_identity identity_;
};

} // namespace

task<runtime::image_info> pod_images::ensure(std::string container, shared<found_objects> sources) {
  std::optional<runtime::image_info> first;
  const auto spec = context_.spec_of(container);
  if (!spec) co_return runtime::image_info();
  const auto images = node::images_of(*context_.pod, spec);
  for (const auto& wanted : images) {
    awaited_images_[container] = wanted.name;
    image_request request(context_, container, wanted, failed_images_[container], tokens_);
    auto image = co_await request.run(sources);
    if (!first) first = std::move(image);
  }
  awaited_images_.erase(container);
  co_return std::move(first).value_or(runtime::image_info());
}

void pod_images::show_pull_backoffs() {
  for (auto& [container, record] : context_.record.containers) {
    if (record.waiting_reason != "ErrImagePull" || record.busy) continue;
    if (const auto left = record.pull.updated + pull_error_shown - context_.steady_now();
        left > api::duration::zero()) {
      context_.wake_in(left);
      continue;
    }
    const auto problem = node::image_pull_back_off(failed_images_[container], record.waiting_message);
    context_.event(false, problem.event_reason, problem.event_message, container);
    context_.event(true, "Failed", "Error: " + problem.reason, container);
    record.waiting_reason = problem.reason;
    record.waiting_message = problem.message;
  }
}

void pod_images::cancel_unneeded_pulls() const {
  for (const auto& [container, image] : awaited_images_)
    if (context_.record.of(container).busy && !needs_image(context_, container, image))
      actors::notify(context_.ctx->puller, stop_atom::value, pull_waiter(context_, container));
}

} // namespace troupe::actors::kubelet
