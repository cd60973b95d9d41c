#include "policies/diagnostics/inspector/recent_requests.hpp"
#include "policies/diagnostics/inspector/critical_path.hpp"

namespace troupe::policies::inspection {

void trace_summarizer::add(const tracing::span& span) {
  auto& trace = traces_[span.trace];
  if (trace.spans++ == 0) trace.start_ns = span.start_ns;
  if (is_better_title(span, trace.title)) trace.title = span.detail;
}

std::vector<trace_summary> trace_summarizer::summaries(std::int64_t now_ns) const {
  std::vector<trace_summary> out;
  for (const auto& [id, trace] : traces_)
    if (!trace.title.empty())
      out.push_back({trace_id_text(id), trace_label(trace.title), (now_ns - trace.start_ns) / 1'000'000, trace.spans});
  return out;
}

} // namespace troupe::policies::inspection
