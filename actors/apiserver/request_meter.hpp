#pragma once
#include "actors/apiserver/http.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "policies/api/schema/registry.hpp"
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <tuple>

namespace troupe::actors::apiserver {

/// Counts the requests of one worker under the names that dashboards for kube-apiserver ask for.
class request_meter {
public:
  /// A request to a resource was answered. `took` of one that lasts as long as its client wants is zero.
  void answered(const policies::schema::descriptor_ptr& type, const call& what, int code,
                std::chrono::steady_clock::duration took);
  /// Records the remaining lifetime of the client certificate of a request, if it has one.
  void note_certificate(const net::tls::identity& certificate, api::time_point now);
  /// Removes the series of a deleted type, given as "plural.group".
  void forget(const std::string& type);

private:
  /// What a request is counted by; all texts are literals or live in the type.
  using kind = std::tuple<const policies::schema::descriptor*, const policies::schema::subresource*, std::string_view,
                          std::string_view, int>;
  struct counted {
    std::shared_ptr<metrics::cell> total;
    std::shared_ptr<metrics::histogram> duration; ///< null: of no interest
    std::shared_ptr<metrics::cell> terminations;  ///< Null for other status codes.
  };
  /// The keys point into the types of one time, which this keeps. Those of earlier times must be free to go.
  policies::schema::descriptor_ptr of_these_types_;
  std::map<kind, counted> all_;
  /// All instruments by type, so that they go on counting with the next types.
  std::map<std::string, std::set<std::shared_ptr<void>>> kept_;
  std::shared_ptr<metrics::histogram> certificate_lifetimes_;
};

} // namespace troupe::actors::apiserver
