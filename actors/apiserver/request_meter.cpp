#include "actors/apiserver/request_meter.hpp"
#include "policies/apiserver/pipeline/patched.hpp"

namespace troupe::actors::apiserver {

namespace {

constexpr metrics::family total{"apiserver_request_total", "counter",
                                "[STABLE] Counter of apiserver requests broken out for each verb, dry run value, "
                                "group, version, resource, scope, component, and HTTP response code."};
constexpr metrics::family duration{"apiserver_request_duration_seconds", "histogram",
                                   "[STABLE] Response latency distribution in seconds for each verb, dry run value, "
                                   "group, version, resource, subresource, scope and component."};

/// The same here: nobody is waited for but the store.
constexpr metrics::family service_level{
    "apiserver_request_sli_duration_seconds", "histogram",
    "[ALPHA] Response latency distribution (not counting webhook duration and priority & fairness queue wait times) in "
    "seconds for each verb, group, version, resource, subresource, scope and component."};

constexpr metrics::family terminations{"apiserver_request_terminations_total", "counter",
                                       "[ALPHA] Number of requests that were rejected for overload or timed out."};

constexpr metrics::family certificate_expiration{
    "apiserver_client_certificate_expiration_seconds", "histogram",
    "[ALPHA] Remaining lifetime of the client certificates of requests, in seconds."};

std::string_view verb_text(const call& what) {
  switch (what.what) {
  case verb::get:
    return "GET";
  case verb::list:
    return "LIST";
  case verb::watch:
    return "WATCH";
  case verb::create:
    return "POST";
  case verb::update:
    return "PUT";
  case verb::patch:
    return policies::pipeline::is_server_side_apply(what.content_type) ? "APPLY" : "PATCH";
  case verb::remove:
    return "DELETE";
  case verb::remove_collection:
    return "DELETECOLLECTION";
  case verb::connect:
    return "CONNECT";
  }
  return "GET";
}

std::string_view scope_of(const call& what) {
  return !what.name.empty() || what.what == verb::create ? "resource" : what.ns.empty() ? "cluster" : "namespace";
}

} // namespace

void request_meter::note_certificate(const net::tls::identity& certificate, api::time_point now) {
  // Certificates of other CAs are left out, so that unauthenticated clients cannot raise the expiration alerts.
  if (!certificate.verified || certificate.not_after == 0) return;
  constexpr double hour = 3600, day = 24 * hour;
  if (!certificate_lifetimes_)
    certificate_lifetimes_ =
        metrics::instruments::instance().measure(certificate_expiration, {},
                                                 {0, hour / 2, hour, 2 * hour, 6 * hour, 12 * hour, day, 2 * day,
                                                  4 * day, 7 * day, 30 * day, 90 * day, 180 * day, 360 * day});
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(now.time_since_epoch()).count();
  certificate_lifetimes_->observe(static_cast<double>(certificate.not_after - seconds));
}

void request_meter::forget(const std::string& type) {
  kept_.erase(type);
  all_.clear();
  of_these_types_ = nullptr;
}

void request_meter::answered(const policies::schema::descriptor_ptr& type, const call& what, int code,
                             std::chrono::steady_clock::duration took) {
  if (!type) return;
  if (type.owner_before(of_these_types_) || of_these_types_.owner_before(type)) {
    all_.clear();
    of_these_types_ = type;
  }
  auto* sub = what.subresource.empty() ? nullptr : type->find_subresource(what.subresource);
  const kind by{type.get(), sub, verb_text(what), scope_of(what), code};
  auto found = all_.find(by);
  if (found == all_.end()) {
    metrics::label_list labels{{"component", "apiserver"},
                               {"dry_run", ""},
                               {"group", type->gvk.group},
                               {"resource", type->resource.resource},
                               {"scope", std::string(std::get<3>(by))},
                               {"subresource", sub ? sub->name : ""},
                               {"verb", std::string(std::get<2>(by))},
                               {"version", type->gvk.version}};
    counted fresh;
    if (what.what != verb::watch && what.what != verb::connect)
      fresh.duration = metrics::instruments::instance().measure(
          duration, labels,
          {0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60});
    if (fresh.duration) {
      auto by_level = labels;
      std::erase_if(by_level, [](auto& l) { return l.first == "dry_run"; });
      metrics::instruments::instance().show_as(service_level, std::move(by_level), fresh.duration);
    }
    labels.emplace(labels.begin(), "code", std::to_string(code));
    fresh.total = metrics::instruments::instance().count(total, labels);
    // The 429 of an eviction comes from a PodDisruptionBudget.
    if (code == 504 || (code == 429 && what.subresource != "eviction")) {
      std::erase_if(labels, [](auto& l) { return l.first == "dry_run"; });
      fresh.terminations = metrics::instruments::instance().count(terminations, std::move(labels));
    }
    kept_[type->storage.text()].insert({fresh.total, fresh.duration, fresh.terminations});
    found = all_.emplace(by, std::move(fresh)).first;
  }
  found->second.total->fetch_add(1, std::memory_order_relaxed);
  if (found->second.terminations) found->second.terminations->fetch_add(1, std::memory_order_relaxed);
  if (found->second.duration) found->second.duration->observe(std::chrono::duration<double>(took).count());
}

} // namespace troupe::actors::apiserver
