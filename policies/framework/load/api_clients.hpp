#pragma once
#include "policies/api/typed_document.hpp"
#include <array>
#include <chrono>
#include <string>
#include <vector>

namespace troupe::policies::inspection {

/// A number of requests, and the sum of their durations. Watches and streams have no duration.
struct request_load {
  std::uint64_t requests = 0, duration_ns = 0;

  /// A millisecond weighs as much as a request, so that a few expensive requests also rank high.
  [[nodiscard]] std::uint64_t weight() const { return (requests * 1'000'000) + duration_ns; }
  void add(const request_load& other) {
    requests += other.requests;
    duration_ns += other.duration_ns;
  }
  static void fields(auto& self, auto field) {
    field("requests", self.requests);
    field("durationNs", self.duration_ns);
  }
};

struct operation_load {
  std::string verb{};
  std::string resource{}; ///< Such as "deployments.apps/scale", or the path of a request without a resource
  request_load load{};

  static void fields(auto& self, auto field) {
    field("verb", self.verb);
    field("resource", self.resource);
    request_load::fields(self.load, field);
  }
};

struct client_load {
  std::string user{}; ///< Empty if authentication failed
  request_load load{};
  std::uint64_t failed = 0;
  std::vector<operation_load> operations{};

  void add(const client_load& other);
  static void fields(auto& self, auto field) {
    field("user", self.user);
    request_load::fields(self.load, field);
    field("failed", self.failed);
    field("operations", self.operations);
  }
};

/// The recent requests of one API server.
struct api_load {
  std::uint64_t window_ns = 0;
  request_load total{};               ///< Includes the clients that are not listed.
  std::vector<client_load> clients{}; ///< Heaviest first

  static void fields(auto& self, auto field) {
    field("windowNs", self.window_ns);
    request_load::fields(self.total, field);
    field("clients", self.clients);
  }
};

struct served_request {
  std::string_view user{}, verb{};
  std::string_view resource{}, group{}, subresource{}; ///< `resource` is the path if the request has no resource.
  int code = 0;
  std::chrono::nanoseconds duration{};
};

/// Finds the heaviest clients of the last 15 to 30 seconds in constant memory, with the Space-Saving algorithm. A user
/// with more than 1/64 of a period's weight is always listed, and a count is never too high.
class api_client_counter {
public:
  using instant = std::chrono::steady_clock::time_point;
  static constexpr std::size_t clients_max = 64, operations_max = 8, text_bytes_max = 256;
  static constexpr std::chrono::seconds period_length{15};

  /// Allocates only for a user or operation that is new in the period.
  void add(const served_request& request, instant now);
  [[nodiscard]] api_load report(instant now);

private:
  template <class Value> struct slot {
    std::size_t hash = 0;
    std::uint64_t rank = 0; ///< Includes the weight of the entries that this one has replaced.
    Value value{};
  };
  struct counted_client {
    client_load totals{}; ///< Without operations
    std::vector<slot<operation_load>> operations{};
  };
  struct period {
    request_load total{};
    std::vector<slot<counted_client>> clients{};
  };
  void advance(instant now);

  std::array<period, 2> periods_; ///< The last one is the current one.
  std::optional<instant> window_start_;
  instant period_start_;
};

} // namespace troupe::policies::inspection
