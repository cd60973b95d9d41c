#include "policies/store/interface/history_chain.hpp"
#include "policies/api/json.hpp"
#include <algorithm>
#include <utility>

namespace troupe::policies::cluster {

namespace {

/// Returns 0 for a field that is missing or negative.
std::uint64_t history_number_at(const api::json::value& document, std::string_view field) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(api::int_at(document, {field}), 0));
}

api::json::object history_position_document(const history_position& position) {
  return {{"history", position.history}, {"index", position.index}};
}

std::optional<history_position> history_position_in(const api::json::value& document) {
  const history_position found{history_number_at(document, "history"), history_number_at(document, "index")};
  return found.history != 0 ? std::optional(found) : std::nullopt;
}

} // namespace

void history_chain::extend(std::uint64_t random, std::uint64_t term, std::uint64_t last_index) {
  // The ID must be a positive signed integer in JSON.
  histories_.push_back({.id = (random >> 1) | 1, .term = term, .parent_end = last_index});
  if (histories_.size() > length_max) histories_.erase(histories_.begin(), histories_.end() - length_max);
}

bool history_chain::contains(const history_position& position, std::uint64_t applied_index) const {
  const auto found = std::ranges::find(histories_, position.history, &history::id);
  if (found == histories_.end()) return false;
  const auto child = std::next(found);
  return position.index <= (child == histories_.end() ? applied_index : child->parent_end);
}

std::optional<history_position> history_chain::position_of(std::uint64_t term, std::uint64_t applied_index) const {
  if (histories_.empty() || histories_.back().term != term) return std::nullopt;
  return history_position{histories_.back().id, applied_index};
}

std::string history_chain::encode() const {
  api::json::array items;
  for (const auto& each : histories_)
    items.push_back(api::json::object{{"id", each.id}, {"term", each.term}, {"parentEnd", each.parent_end}});
  return api::json::serialize(api::json::object{{"histories", std::move(items)}});
}

error_or<history_chain> history_chain::decode(std::string_view encoded) {
  const auto document = api::parse_or_null(encoded);
  const auto* items = api::array_at(document, {"histories"});
  if (!items) return failure("the store's history record has no list of histories");
  history_chain out;
  for (const auto& item : *items) {
    const auto id = history_number_at(item, "id");
    if (id == 0) return failure("the store's history record has a history without an ID");
    out.histories_.push_back({id, history_number_at(item, "term"), history_number_at(item, "parentEnd")});
  }
  return out;
}

bool followed_history::follow(const history_report& report) {
  // Informers run ahead of the position. If the history has ended while the worker could not ask, they may have seen
  // writes beyond its end.
  const bool is_same_history = position && report.position && position->history == report.position->history;
  const bool may_be_ahead = std::exchange(was_isolated, false) && !is_same_history;
  if (report.position || !report.has_position) position = report.position;
  return !report.has_position || may_be_ahead;
}

std::string encode(const history_position& position) {
  return api::json::serialize(history_position_document(position));
}

std::optional<history_position> decode_history_position(std::string_view encoded) {
  return history_position_in(api::parse_or_null(encoded));
}

std::string encode(const history_report& report) {
  auto out = report.position ? history_position_document(*report.position) : api::json::object();
  out["hasPosition"] = report.has_position;
  out["revision"] = report.revision;
  return api::json::serialize(out);
}

error_or<history_report> decode_history_report(std::string_view encoded) {
  const auto document = api::parse_or_null(encoded);
  const auto revision = api::int_at(document, {"revision"});
  if (revision <= 0) return failure("the history report has no revision");
  return history_report{api::bool_at(document, {"hasPosition"}), history_position_in(document), revision};
}

} // namespace troupe::policies::cluster
