#include "policies/metrics/interface/history.hpp"
#include "policies/text/words.hpp"
#include <algorithm>
#include <cmath>

namespace troupe::policies::metrics {

namespace {

constexpr float no_latency = -1;

/// `start` is the label's name with what stands around it: `,verb="`.
std::string_view label_after(std::string_view line, std::string_view start) {
  auto at = line.find(start);
  if (at == line.npos) return {};
  line.remove_prefix(at + start.size());
  return line.substr(0, line.find('"'));
}

/// A counter falls when a part of it goes with a type or an actor.
double growth(double before, double after) { return std::max(after - before, 0.0); }

float mean_latency(const request_totals::timed& before, const request_totals::timed& after) {
  auto count = growth(before.count, after.count);
  return count > 0 ? static_cast<float>(growth(before.seconds, after.seconds) / count) : no_latency;
}

/// The first bound within which 99 % of the requests between two readings were answered, or the last that there is.
float p99_bound(const request_totals& before, const request_totals& after) {
  constexpr double share = 0.99;
  auto count = growth(before.reads.count + before.writes.count, after.reads.count + after.writes.count);
  if (count <= 0 || after.below.empty()) return no_latency;
  for (auto [bound, within] : after.below) {
    auto earlier = before.below.find(bound);
    if (growth(earlier == before.below.end() ? 0 : earlier->second, within) >= share * count)
      return static_cast<float>(bound);
  }
  return static_cast<float>(after.below.rbegin()->first);
}

} // namespace

request_totals read_request_totals(std::string_view page) {
  request_totals out;
  while (!page.empty()) {
    auto line = next_line(page);
    auto name = line.substr(0, line.find('{'));
    auto value = decimal(line.substr(line.rfind(' ') + 1));
    if (name == "apiserver_request_total") {
      out.all += value;
      if (label_after(line, "code=\"").starts_with('5')) out.failed += value;
    } else if (name == "apiserver_request_duration_seconds_bucket") {
      if (auto bound = label_after(line, ",le=\""); bound != "+Inf") out.below[decimal(bound)] += value;
    } else if (name.starts_with("apiserver_request_duration_seconds_")) {
      auto verb = label_after(line, "verb=\"");
      auto& of = verb == "GET" || verb == "LIST" ? out.reads : out.writes;
      (name.ends_with("_sum") ? of.seconds : of.count) += value;
    }
  }
  return out;
}

void load_history::add(moment at, load_reading reading) {
  if (last_ && at <= last_at_) return;
  if (last_) {
    auto passed = std::chrono::duration<double>(at - last_at_).count();
    auto rate = [passed](double before, double after) { return static_cast<float>(growth(before, after) / passed); };
    auto &earlier = last_->requests, &later = reading.requests;
    points_.push_back({.at = at,
                       .cpu = rate(last_->cpu_seconds, reading.cpu_seconds),
                       .memory = static_cast<float>(reading.memory_bytes),
                       .process_cpu = rate(last_->process_cpu_seconds, reading.process_cpu_seconds),
                       .process_memory = static_cast<float>(reading.process_memory_bytes),
                       .requests = rate(earlier.all, later.all),
                       .failures = rate(earlier.failed, later.failed),
                       .read_seconds = mean_latency(earlier.reads, later.reads),
                       .write_seconds = mean_latency(earlier.writes, later.writes),
                       .p99_seconds = p99_bound(earlier, later)});
    while (at - points_.front().at >= kept)
      points_.pop_front();
  } else {
    first_at_ = at;
  }
  last_ = std::move(reading);
  last_at_ = at;
}

load_history::seconds load_history::pause() const {
  constexpr seconds shortest{2}, longest{60};
  return std::clamp(std::chrono::duration_cast<seconds>(last_at_ - first_at_) / 4, shortest, longest);
}

api::json::object load_history::document(moment now, seconds span) const {
  auto from = std::ranges::lower_bound(points_, now - span, {}, &point::at);
  api::json::object out{{"cores", last_ ? last_->cores : 0}, {"memoryCapacity", last_ ? last_->memory_capacity : 0}};
  api::json::array ages;
  for (auto each = from; each != points_.end(); ++each)
    ages.emplace_back((now - each->at).count());
  out["ageMs"] = std::move(ages);
  // Whole numbers of small units are shorter in JSON than fractions.
  auto column = [&](std::string_view name, float point::* figure, double scale) {
    api::json::array values;
    for (auto each = from; each != points_.end(); ++each) {
      const double value = (*each).*figure;
      values.push_back(value < 0 ? api::json::value() : api::json::value(std::llround(value * scale)));
    }
    out[name] = std::move(values);
  };
  constexpr double micro = 1e6, minute = 60;
  column("cpuMicroCores", &point::cpu, micro);
  column("memoryBytes", &point::memory, 1);
  column("processCpuMicroCores", &point::process_cpu, micro);
  column("processMemoryBytes", &point::process_memory, 1);
  column("requestsPerMinute", &point::requests, minute);
  column("failuresPerMinute", &point::failures, minute);
  column("readMeanUs", &point::read_seconds, micro);
  column("writeMeanUs", &point::write_seconds, micro);
  column("p99Us", &point::p99_seconds, micro);
  return out;
}

} // namespace troupe::policies::metrics
