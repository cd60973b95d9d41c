#include "actors/apiserver/flow_gate.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/framework/informer/apply.hpp"
#include "policies/apiserver/interface/default_flows.hpp"

namespace troupe::actors::apiserver {

namespace {

/// A quarter of the minute that Kubernetes gives to a request.
constexpr auto queue_wait_max = std::chrono::seconds(15);
constexpr std::size_t list_lengths_max = 4096;

constexpr metrics::family dispatched{"apiserver_flowcontrol_dispatched_requests_total", "counter",
                                     "[BETA] Number of requests dispatched at limited priority levels."},
    rejected{"apiserver_flowcontrol_rejected_requests_total", "counter",
             "[BETA] Number of requests rejected by API Priority and Fairness."},
    in_queue{"apiserver_flowcontrol_current_inqueue_requests", "gauge",
             "[BETA] Number of requests waiting in API Priority and Fairness queues."},
    nominal_limit{"apiserver_flowcontrol_nominal_limit_seats", "gauge",
                  "[BETA] Number of seats of a priority level, before lending and borrowing."};

} // namespace

const std::vector<api::group_resource>& flow_gate::types() {
  static const std::vector<api::group_resource> all{flow_control::schemas_type, flow_control::levels_type};
  return all;
}

void flow_gate::apply(const informer::update& update) {
  informer::apply(tables_[update.type], update);
  rules_.reset();
  limits_.clear();
  for (auto& change : update.changes) {
    if (change.after) continue;
    std::erase_if(cells_, [&](auto& each) {
      auto& [family, schema, level, reason] = each.first;
      const bool in_use = family == in_queue.name && each.second->load(std::memory_order_relaxed) != 0;
      return !in_use && (update.type == flow_control::schemas_type ? schema : level) == change.before->name();
    });
  }
}

flow_control::flow flow_gate::classify(const policies::authorization::attributes& request) {
  if (!rules_) {
    rules_.emplace(tables_[flow_control::schemas_type], tables_[flow_control::levels_type], seats);
    seats_.configure(rules_->levels(), due_);
    publish_limits(rules_->levels());
    tell_turns();
  }
  return rules_.value().classify(request);
}

/// The worker that serves a scrape has just classified it, so the page always has the current limits.
void flow_gate::publish_limits(const std::vector<flow_control::level>& levels) {
  for (const auto& level : levels) {
    limits_.push_back(metrics::instruments::instance().count(nominal_limit, {{"priority_level", level.name}}));
    limits_.back()->store(std::int64_t{level.seats} * workers, std::memory_order_relaxed);
  }
}

void flow_gate::count(const metrics::family& of, const flow_control::schema_rule& rule, std::string_view reason,
                      int change) {
  using view = std::string_view;
  auto known = cells_.find(std::tuple<view, view, view, view>(of.name, rule.schema->name(), rule.in.name, reason));
  auto& cell =
      known != cells_.end() ? known->second : cells_[{of.name, std::string(rule.schema->name()), rule.in.name, reason}];
  if (!cell) {
    metrics::label_list labels{{"flow_schema", std::string(rule.schema->name())}, {"priority_level", rule.in.name}};
    if (!reason.empty()) labels.emplace_back("reason", reason);
    cell = metrics::instruments::instance().count(of, std::move(labels));
  }
  cell->fetch_add(change, std::memory_order_relaxed);
}

void flow_gate::enter(const flow_control::flow& of, std::size_t objects, instant now, on_seated run,
                      std::function<void()> refuse) {
  const int width = flow_control::dispatcher::seats_for(objects, of.rule->in);
  count(in_queue, *of.rule, {});
  auto turn = [this, width, rule = of.rule, run = std::move(run), cause = tracing::current(),
               refuse = std::move(refuse)](std::string_view refusal) {
    const tracing::scope traced(cause, "flow control");
    tracing::set_detail(rule->in.name);
    count(in_queue, *rule, {}, -1);
    count(refusal.empty() ? dispatched : rejected, *rule, refusal);
    if (!refusal.empty()) return refuse();
    run([this, width, rule, seated = std::make_shared<bool>(true)] {
      if (!std::exchange(*seated, false)) return;
      seats_.leave(rule->in.name, width, due_);
      tell_turns();
    });
  };
  seats_.arrive(of, width, now, std::move(turn), due_);
  tell_turns();
}

void flow_gate::expire(instant now) {
  seats_.expire(now - queue_wait_max, due_);
  tell_turns();
}

/// A request that ends at once gives the next one its turn: in a loop, since queues are longer than stacks.
void flow_gate::tell_turns() {
  if (std::exchange(telling_, true)) return;
  while (!due_.empty()) {
    auto [then, refusal] = std::move(due_.front());
    due_.pop_front();
    then(refusal);
  }
  telling_ = false;
}

std::size_t flow_gate::expected_length(const std::string& list) const {
  const auto found = lengths_.find(list);
  return found == lengths_.end() ? SIZE_MAX : found->second;
}

void flow_gate::note_length(const std::string& list, std::size_t objects) {
  if (lengths_.size() >= list_lengths_max) lengths_.clear();
  lengths_[list] = objects;
}

void name_flow(net::http::headers& fields, const flow_control::flow& of) {
  if (!of.rule || of.rule->in.uid.empty()) return;
  fields.add("X-Kubernetes-PF-FlowSchema-UID", of.rule->schema->uid());
  fields.add("X-Kubernetes-PF-PriorityLevel-UID", of.rule->in.uid);
}

} // namespace troupe::actors::apiserver
