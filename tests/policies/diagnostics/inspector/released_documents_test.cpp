#include "policies/diagnostics/inspector/flows.hpp"
#include "policies/diagnostics/inspector/message_trace.hpp"
#include "policies/diagnostics/inspector/node_logs.hpp"
#include "policies/diagnostics/inspector/recording.hpp"
#include "policies/diagnostics/inspector/store_report.hpp"
#include "policies/diagnostics/inspector/waterfall.hpp"
#include "policies/framework/tracing/latency.hpp"
#include "policies/framework/tracing/slow_requests.hpp"
#include <gtest/gtest.h>

// The literals have the keys, the order and the omissions of release 0.3.0. Do not change them to make a test pass.
namespace troupe::policies::inspection {
namespace {

template <class Document> void expect_same_encoding(std::string_view released) {
  const auto parsed = api::json::parse(released).as_object();
  EXPECT_EQ(api::json::serialize(api::encode_document(api::decode_document<Document>(parsed))),
            api::json::serialize(parsed));
}

TEST(released_documents, flows) {
  expect_same_encoding<flow_report>(
      R"({"windowNs": 1, "actors": [{"id": 2, "name": "n", "kind": "k", "component": "c"}],
    "received": [{"receiver": 2, "sender": 0, "senderKind": "http", "count": 3, "bytes": 0, "queueNs": 4, "type": "t"},
      {"receiver": 2, "sender": 5, "senderKind": "", "count": 6, "bytes": 7, "queueNs": 8, "type": "u", "senderNode": "b"}],
    "links": [{"peer": "b", "roundTripNs": 0, "roundTripMaxNs": 9, "timedOut": true, "bytesPerSecond": 10}]})");
  expect_same_encoding<flow_graph>(R"({"flows": [
    {"from": {"node": "a"}, "to": {"node": "b", "component": "c"}, "messagesPerSecond": 2.0, "bytesPerSecond": 0.5,
     "queueMeanNs": 1, "type": "t"},
    {"from": {"node": "a", "component": "external", "actor": "http", "id": 0}, "to": {"node": "a"},
     "messagesPerSecond": 0.0, "bytesPerSecond": null, "queueMeanNs": 0, "type": ""}],
    "links": [{"node": "a", "peer": "b", "up": true, "timedOut": false, "bytesPerSecond": 2, "roundTripNs": null,
      "roundTripMaxNs": 3}],
    "nodes": [{"node": 1, "name": "a"}, {"node": 2, "name": "b", "error": "e"}]})");
}

TEST(released_documents, traced_and_drained_messages) {
  expect_same_encoding<message_report>(R"({"receivers": 0, "done": "d", "nowNs": 9, "messages": [
    {"atNs": 1, "receiver": {"id": 2, "name": "r", "role": "store/0"}, "sender": {"id": 3, "name": "s", "node": "b"},
     "type": "t", "kind": "request", "objects": ["ns/a"], "elements": 4, "bytes": 5, "waitedNs": 0, "handledNs": 6}],
    "dropped": 7, "unseen": 0})");
  expect_same_encoding<message_report>(R"({"nowNs": 9, "messages": [{"atNs": 1, "receiver": {"id": 2, "name": "r"},
    "sender": {"id": 0, "name": ""}, "type": "t", "kind": "message"}], "over": false})");
  expect_same_encoding<message_report>(R"({"receivers": 1, "error": "too many active traces"})");
  expect_same_encoding<message_report>("{}");
  expect_same_encoding<timeline_entry>(R"({"atNs": 1, "type": "t", "kind": "answer", "time": "T", "node": "a"})");
}

TEST(released_documents, store) {
  const std::string replica = R"("self": 1, "leader": 2, "leading": false, "term": 3, "revision": 4,
    "compactRevision": 5, "commitIndex": 6, "appliedIndex": 7, "lastIndex": 8, "snapshotIndex": 9, "databaseBytes": 10,
    "watches": 11, "leases": 12, "waiting": 13, "failed": true, "changing": false,
    "members": [{"id": 18446744073709551615, "voter": true, "match": 14, "alive": false}])";
  expect_same_encoding<store_report>(R"({"error": "e", "shards": [{"shard": 0, )" + replica + "}]}");
  expect_same_encoding<store_report>(R"({"shards": [{"shard": 1, )" + replica + R"(, "types": [], "volatile": false,
    "syncs": {"count": 1, "p50Ns": 2, "p99Ns": 3, "worstNs": 4, "entries": 5, "entriesMax": 6, "bytes": 7},
    "scrubbedAt": "T"}]})");
}

TEST(released_documents, actor_details) {
  const std::string actor = R"("actor": {"id": 1, "parent": 0, "name": "n", "mailbox": 0, "handled": 0, "busyNs": 0,
    "ageNs": 0, "p50Ns": 0, "p99Ns": 0, "restarts": 0}, "windowNs": 2)";
  expect_same_encoding<actor_details>(R"({"children": [], )" + actor + R"(, "lastMessages": [], "stateError": "e"})");
  expect_same_encoding<actor_details>(R"({"children": [{"id": 3, "name": "c"}], "monitors": [], "monitoredBy": [],
    "linkedWith": [], "asks": [{"name": "actors on other nodes"}], )" +
                                      actor + R"(, "lastMessages": [
      {"type": "t", "sender": 4, "senderName": "s", "ageNs": 5, "queueNs": 6, "handlerNs": 7, "senderNode": "b"}],
    "waiting": null, "state": {"any": [1.5]}, "stall": {"stackError": "e", "reason": "r", "cause": "c"},
    "thread": {"stack": []}})");
}

TEST(released_documents, recordings) {
  expect_same_encoding<flight_recording>(R"({"node": "a", "version": "v", "time": "T", "reason": "r", "actor": "",
    "omittedActors": 1, "slowRequests": [{"atUs": 2, "ageMs": 3, "durationNs": 4, "verb": "get", "path": "/p",
      "user": "u", "code": 200, "phases": [], "resource": ""}],
    "actors": [{"id": 5, "name": "n", "mailbox": 0, "lastMessages": []},
      {"id": 6, "name": "m", "mailbox": 7, "runningNs": 8, "runningType": "",
       "stall": {"stack": ["f"], "reason": "r", "cause": "c"}, "lastMessages": []}]})");
  expect_same_encoding<recording_list>(
      R"({"skipped": 0, "recordings": [{"id": 1, "time": "T", "reason": "r", "actor": ""}]})");
}

TEST(released_documents, request_traces) {
  expect_same_encoding<collected_spans>(R"({"nowNs": 1, "dropped": 0,
    "spans": [[-2, 3, 4, "kind", "label", "name", "detail", 5, 6, 7, 8, 9, 1, 2, 1, 0]], "blockedActors": ["b"],
    "sentNs": 10, "receivedNs": 11, "collector": false})");
  expect_same_encoding<requests_report>(R"({"traces": [{"traceId": "i", "title": "t", "ageMs": 1, "spans": 2}],
    "droppedTraces": 0, "slowRequests": []})");
  expect_same_encoding<trace_waterfall>(R"({"traceId": "i", "title": "t", "elapsedNs": 1, "accountedNs": 2,
    "spanCount": 3, "hiddenSpans": 4, "finished": false, "pending": ["p"], "warnings": [],
    "categories": {"unknown": 0, "queue": 5},
    "rows": [{"node": "a", "actor": "b", "actorId": 6, "name": "n", "detail": "", "startNs": 7, "durationNs": 8,
      "critical": true, "milestone": false, "failed": false, "spans": 9, "otherActors": [],
      "segments": [{"category": "queue", "durationNs": 10}]}],
    "contributors": [{"node": "a", "actor": "", "actorId": 0, "category": "network", "detail": "", "durationNs": 11}]})");
}

TEST(released_documents, pod_failures) {
  expect_same_encoding<pod_failures::failure_report>(R"({"pods": {"b": {"assignedMs": 0}, "a": {"failures": [
    {"kind": 9, "subject": "s", "detail": "", "count": 1, "firstMs": 2, "previousMs": 3, "lastMs": 4}],
    "assignedMs": 5, "releasedMs": 0}}, "servesDNS": false, "dropError": ""})");
}

TEST(released_documents, logs) {
  expect_same_encoding<log_report>(R"({"lines": [{"time": "T", "level": "info", "component": "c", "actor": "",
    "actorId": 0, "message": "m"}], "run": 1, "next": 2, "missed": 0, "fromStart": true, "restarted": false,
    "destination": "d"})");
}

TEST(released_documents, keep_every_key_that_the_tracing_code_writes) {
  slow_request_log log;
  log.add({.verb = "get", .path = "pods/a", .user = "u", .code = 200, .trace = {1, 2}, .shares = {{"store", 3}}});
  expect_same_encoding<slow_request_report>(api::json::serialize(log.to_json({}).at(0)));
  expect_same_encoding<log_sync_report>(api::json::serialize(document(sync_counts())));
}

TEST(released_documents, missing_and_invalid_keys_read_as_empty) {
  const auto results = decode_nodes<flow_report>(api::parse_or_empty(R"({"nodes": [7, {"node": 2, "name": "old"},
    {"windowNs": -1, "actors": {}, "links": [null, {"peer": 3, "future": 1}], "error": "it has no store"}]})"));
  ASSERT_EQ(results.size(), 3U);
  EXPECT_EQ(results[1].name, "old");
  EXPECT_EQ(results[2].error_code, peer_error::no_store);
  EXPECT_EQ(results[2].report.window_ns, 0U);
  ASSERT_EQ(results[2].report.links.size(), 1U);
  EXPECT_EQ(results[2].report.links[0].peer, "");
}

} // namespace
} // namespace troupe::policies::inspection
