#pragma once
#include "policies/api/typed_document.hpp"
#include "policies/framework/pod_failures/failure_report.hpp"
#include <variant>

/// The queries that inspectors send to each other. `kind` is the value of the key "what".
namespace troupe::policies::inspection {

/// A query from a newer release, or an invalid one.
struct unknown_query {
  std::string kind{};
  static void fields(auto& self, auto field) { field("what", self.kind); }
};

struct without_arguments {
  static void fields(auto& /*self*/, auto /*field*/) {}
};

struct actors_query {
  static constexpr std::string_view kind = "actors";
  bool all = false;   ///< Includes the inspector and its children.
  bool types = false; ///< Includes the timings by message type.
  static void fields(auto& self, auto field) {
    field("all", self.all);
    field("types", self.types);
  }
};

struct actor_query {
  static constexpr std::string_view kind = "actor";
  std::uint64_t id = 0;
  static void fields(auto& self, auto field) { field("id", self.id); }
};

struct restart_query {
  static constexpr std::string_view kind = "restart";
  std::uint64_t id = 0;
  static void fields(auto& self, auto field) { field("id", self.id); }
};

struct pause_query {
  static constexpr std::string_view kind = "pause";
  std::uint64_t id = 0;
  std::int64_t seconds = 0;
  static void fields(auto& self, auto field) {
    field("id", self.id);
    field("seconds", self.seconds);
  }
};

struct resume_query {
  static constexpr std::string_view kind = "resume";
  std::uint64_t id = 0;
  static void fields(auto& self, auto field) { field("id", self.id); }
};

struct drain_query {
  static constexpr std::string_view kind = "drain";
  std::uint64_t id = 0;
  bool end = false;
  static void fields(auto& self, auto field) {
    field("id", self.id);
    field("end", self.end);
  }
};

/// Begins, polls or ends a trace of messages. An empty or unset filter matches all messages.
struct trace_query {
  static constexpr std::string_view kind = "trace";
  bool end = false;
  std::string session{}, role{}, type{}, object{};
  std::optional<std::uint64_t> actor{};
  std::optional<std::uint64_t> limit{}; ///< In messages per second
  static void fields(auto& self, auto field) {
    field("end", self.end);
    field("session", self.session);
    field("role", self.role);
    field("type", self.type);
    field("object", self.object);
    field("actor", self.actor);
    field("limit", self.limit);
  }
};

struct store_query : without_arguments {
  static constexpr std::string_view kind = "store";
};

struct snapshot_query {
  static constexpr std::string_view kind = "snapshot";
  std::uint64_t shard = 0;
  static void fields(auto& self, auto field) { field("shard", self.shard); }
};

struct memory_query : without_arguments {
  static constexpr std::string_view kind = "memory";
};

struct problems_query : without_arguments {
  static constexpr std::string_view kind = "problems";
};

struct history_query {
  static constexpr std::string_view kind = "history";
  std::int64_t minutes = 0; ///< 0 selects the whole history.
  static void fields(auto& self, auto field) { field("minutes", self.minutes); }
};

struct steps_query {
  static constexpr std::string_view kind = "steps";
  std::string objects{}; ///< Results of `noted_name`, separated by commas
  static void fields(auto& self, auto field) { field("objects", self.objects); }
};

struct log_level_query {
  static constexpr std::string_view kind = "logLevel";
  std::string level{};
  static void fields(auto& self, auto field) { field("level", self.level); }
};

struct pod_failures_query {
  static constexpr std::string_view kind = "podFailures";
  api::keyed_documents<pod_failures::pod_addresses> pods{}; ///< By UID
  static void fields(auto& self, auto field) { field("pods", self.pods); }
};

/// The inspector relays the order to the node's chaos actor.
struct chaos_query {
  static constexpr std::string_view kind = "chaos";
  api::json::object order{};
  static void fields(auto& self, auto field) { field.relayed(self.order); }
};

/// The inspector relays the request to the node's upgrade agent.
struct upgrade_query {
  static constexpr std::string_view kind = "upgrade";
  api::json::object request{};
  static void fields(auto& self, auto field) { field.relayed(self.request); }
};

/// The kind of such a query is also its path below /troupe/v1/inspect/, and its arguments are the strings of the URL.
struct url_query : without_arguments {};

struct logs_query : url_query {
  static constexpr std::string_view kind = "logs";
  std::string component{}, actor{}, level{}, since{}, tail{}, cursor{};
  static void fields(auto& self, auto field) {
    field.omit_empty("component", self.component);
    field.omit_empty("actor", self.actor);
    field.omit_empty("level", self.level);
    field.omit_empty("since", self.since);
    field.omit_empty("tail", self.tail);
    field.omit_empty("cursor", self.cursor);
  }
};

struct recordings_query : url_query {
  static constexpr std::string_view kind = "recordings";
};

struct recording_query : url_query {
  static constexpr std::string_view kind = "recording";
  std::string id{}; ///< Empty or "live" selects the current state.
  static void fields(auto& self, auto field) { field.omit_empty("id", self.id); }
};

struct flows_query : url_query {
  static constexpr std::string_view kind = "flows";
  std::string level{}; ///< The argument of `join_flows`
  static void fields(auto& self, auto field) { field.omit_empty("by", self.level); }
};

struct requests_query : url_query {
  static constexpr std::string_view kind = "requests";
};

struct load_query : url_query {
  static constexpr std::string_view kind = "load";
};

struct spans_query : url_query {
  static constexpr std::string_view kind = "spans";
  std::string trace{};
  static void fields(auto& self, auto field) { field.omit_empty("trace", self.trace); }
};

/// Makes an inspector send a `spans_query` to all nodes, on behalf of another actor in its process.
struct collect_spans_query {
  static constexpr std::string_view kind = "spanReports";
  std::string trace{};
  static void fields(auto& self, auto field) { field("trace", self.trace); }
};

struct inspector_query {
  using body_type =
      std::variant<unknown_query, actors_query, actor_query, restart_query, pause_query, resume_query, drain_query,
                   trace_query, store_query, snapshot_query, memory_query, problems_query, history_query, steps_query,
                   log_level_query, pod_failures_query, chaos_query, upgrade_query, logs_query, recordings_query,
                   recording_query, flows_query, requests_query, spans_query, collect_spans_query, load_query>;

  body_type body{};
  std::string user{}; ///< Set for a query that changes something, for the log and the Event
  /// A `url_query` forwards all parameters, so that a newer node receives those that this release does not know.
  api::json::object url_parameters{};
};

[[nodiscard]] api::json::object encode_query(const inspector_query& query);
[[nodiscard]] inspector_query decode_query(const api::json::object& encoded);

/// Returns the `url_query` with this path, if there is one. The values of `parameters` are strings.
[[nodiscard]] std::optional<inspector_query> query_for_url(std::string_view path, api::json::object parameters);

} // namespace troupe::policies::inspection
