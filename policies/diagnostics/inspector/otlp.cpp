#include "policies/diagnostics/inspector/otlp.hpp"
#include "policies/api/schema/protobuf_wire.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

/// The field numbers in opentelemetry/proto/trace/v1/trace.proto and the files that it imports.
namespace otlp_field {
constexpr std::uint32_t resource_spans = 1, resource = 1, resource_attributes = 1, scope_spans = 2, scope = 1,
                        scope_name = 1, spans = 2;
constexpr std::uint32_t trace_id = 1, span_id = 2, parent_span_id = 4, name = 5, kind = 6, start_time = 7, end_time = 8,
                        attributes = 9, status = 15, status_code = 3;
constexpr std::uint32_t key = 1, value = 2, string_value = 1, bool_value = 2, int_value = 3;
constexpr std::uint32_t partial_success = 1, rejected_spans = 1;
} // namespace otlp_field

std::string otlp_bytes(std::uint32_t field, std::string_view value) {
  std::string out;
  schema::wire_writer(out).bytes(field, value);
  return out;
}

std::string otlp_number(std::uint32_t field, std::int64_t value) {
  std::string out;
  schema::wire_writer(out).number(field, value);
  return out;
}

/// A collector rejects the whole message if one string is not UTF-8.
std::string otlp_text(std::string_view value) { return otlp_bytes(otlp_field::string_value, text::valid_utf8(value)); }

std::string otlp_attribute(std::string_view key, std::string_view value, std::uint32_t field = otlp_field::attributes) {
  return otlp_bytes(field, otlp_bytes(otlp_field::key, key) + otlp_bytes(otlp_field::value, value));
}

std::string otlp_id(std::uint64_t id) {
  std::string out;
  for (int shift = 56; shift >= 0; shift -= 8)
    out.push_back(static_cast<char>(id >> shift));
  return out;
}

std::string otlp_span_attributes(const aligned_span& span) {
  auto out = otlp_attribute("troupe.actor", otlp_text(span.actor_name));
  if (!span.detail.empty()) out += otlp_attribute("troupe.detail", otlp_text(span.detail));
  if (span.milestone) out += otlp_attribute("troupe.milestone", otlp_number(otlp_field::bool_value, 1));
  constexpr std::array keys{"troupe.unknown_ns", "troupe.queue_ns",   "troupe.handler_ns", "troupe.disk_ns",
                            "troupe.network_ns", "troupe.outside_ns", "troupe.timer_ns"};
  std::map<tracing::category, std::int64_t> spent;
  spent[tracing::category::network] += span.arrived_ns - span.caused_ns;
  spent[span.wait] += span.queued_ns - span.arrived_ns;
  spent[tracing::category::queue] += span.start_ns - span.queued_ns;
  spent[span.work] += span.end_ns - span.start_ns;
  for (const auto& [category, ns] : spent)
    if (ns > 0)
      out += otlp_attribute(keys.at(static_cast<std::size_t>(category)), otlp_number(otlp_field::int_value, ns));
  return out;
}

/// Where a span is in the exported tree.
struct otlp_position {
  std::size_t request = 0; ///< The index of the first span of its request
  std::uint64_t parent = 0;
  std::int64_t end_ns = 0;
};

/// Returns the exported spans by index. The span of a request is extended to cover its effects.
std::map<std::size_t, otlp_position> otlp_tree(const aligned_trace& trace, const exported_requests& requests) {
  const auto& spans = trace.spans;
  std::map<std::size_t, otlp_position> out;
  std::size_t first = 0;
  for (std::size_t i = 0; i < spans.size(); ++i) {
    const auto request = requests.find(spans[i].id);
    if (request == requests.end() || spans[i].parent != 0) continue;
    if (out.empty() || spans[i].caused_ns < spans[first].caused_ns) first = i;
    out[i] = {i, request->second.caller_span, spans[i].end_ns};
  }
  if (out.empty()) return out;
  for (std::size_t i = 0; i < spans.size(); ++i) {
    const auto& span = spans[i];
    // A span whose parent was lost goes below the first request.
    const auto parent = out.find(span.parent_index.value_or(first));
    if (span.parent == 0 || parent == out.end() || span.end_ns < spans[first].caused_ns) continue;
    out[i] = {parent->second.request, spans[parent->first].id, span.end_ns};
    auto& covered = out[parent->second.request].end_ns;
    covered = std::max(covered, span.end_ns);
  }
  // The requests of one command have no caller's span, and a trace should have one root.
  for (auto& [index, position] : out) {
    if (index == first || position.parent != 0) continue;
    position.parent = spans[first].id;
    out[first].end_ns = std::max(out[first].end_ns, position.end_ns);
  }
  return out;
}

std::string otlp_resource(std::string_view node, const std::string& spans) {
  const auto attributes = otlp_attribute("service.name", otlp_text("troupe"), otlp_field::resource_attributes) +
                          otlp_attribute("k8s.node.name", otlp_text(node), otlp_field::resource_attributes);
  const auto scope = otlp_bytes(otlp_field::scope, otlp_bytes(otlp_field::scope_name, "troupe"));
  return otlp_bytes(otlp_field::resource, attributes) + otlp_bytes(otlp_field::scope_spans, scope + spans);
}

bool seek_otlp_field(schema::wire_reader& reader, std::uint32_t field, schema::wire_type type) {
  while (!reader.done()) {
    const auto tag = reader.next();
    if (tag.number == field && tag.type == type) return true;
    reader.skip(tag);
  }
  return false;
}

} // namespace

std::string encode_otlp(const aligned_trace& trace, const exported_requests& requests, std::int64_t wall_now_ns) {
  constexpr std::int64_t internal_kind = 1, server_kind = 2, error_status = 2;
  const auto wall = [&](std::int64_t ns) { return static_cast<std::uint64_t>(wall_now_ns - (trace.now_ns - ns)); };
  std::map<std::string_view, std::string> by_node;
  for (const auto& [index, position] : otlp_tree(trace, requests)) {
    const auto& span = trace.spans[index];
    const bool is_request = position.request == index;
    const auto name = is_request ? requests.at(span.id).title : span.actor_kind + ": " + span.name;
    auto encoded = otlp_span_attributes(span);
    schema::wire_writer writer(encoded);
    writer.bytes(otlp_field::trace_id, otlp_id(trace.id.high) + otlp_id(trace.id.low));
    writer.bytes(otlp_field::span_id, otlp_id(span.id));
    if (position.parent != 0) writer.bytes(otlp_field::parent_span_id, otlp_id(position.parent));
    writer.bytes(otlp_field::name, text::valid_utf8(name));
    writer.number(otlp_field::kind, is_request ? server_kind : internal_kind);
    writer.fixed64(otlp_field::start_time, wall(span.caused_ns));
    writer.fixed64(otlp_field::end_time, wall(position.end_ns));
    if (span.failed) writer.bytes(otlp_field::status, otlp_number(otlp_field::status_code, error_status));
    if (is_request && !trace.warnings.empty())
      encoded += otlp_attribute("troupe.incomplete", otlp_text(text::join(trace.warnings, "; ")));
    by_node[span.node] += otlp_bytes(otlp_field::spans, encoded);
  }
  std::string out;
  for (const auto& [node, spans] : by_node)
    out += otlp_bytes(otlp_field::resource_spans, otlp_resource(node, spans));
  return out;
}

otlp_outcome read_otlp_response(int status, std::string_view body) {
  if (status == 0) return {fmt::format("cannot reach the collector: {}", body), true};
  if (status / 100 != 2)
    return {fmt::format("the collector responded with status {}", status),
            status == 429 || (status >= 502 && status <= 504)};
  schema::wire_reader response(body);
  if (!seek_otlp_field(response, otlp_field::partial_success, schema::wire_type::bytes)) return {};
  schema::wire_reader partial(response.bytes());
  if (!seek_otlp_field(partial, otlp_field::rejected_spans, schema::wire_type::varint)) return {};
  const auto rejected = partial.varint();
  if (rejected == 0) return {};
  return {fmt::format("the collector rejected {} spans", rejected)};
}

} // namespace troupe::policies::inspection
