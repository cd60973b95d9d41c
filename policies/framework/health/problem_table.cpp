#include "policies/framework/health/problem_table.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>

namespace troupe::policies::health {

namespace {

/// Causes quote text from outside, and end up in JSON, in the log and on terminals.
std::string bounded_line(std::string_view input) {
  auto line = text::valid_utf8(text::first_bytes(input, problem_table::text_bytes_max));
  std::ranges::replace_if(line, [](unsigned char c) { return c < ' '; }, ' ');
  return line;
}

} // namespace

bool problem_table::is_expired(const entry& each, queueing::instant now) {
  // A failure that was never repeated must not keep its slot.
  return (!each.value.ongoing || !each.listed) && now - each.last >= incident_retention;
}

std::optional<problem_text> problem_table::raise(const owner& actor, problem_text found, std::chrono::seconds grace,
                                                 queueing::instant now) {
  for (auto* field : {&found.subject, &found.cause, &found.fix})
    *field = bounded_line(*field);
  auto& entries = by_reason_[found.reason];
  std::erase_if(entries, [&](const entry& each) { return is_expired(each, now); });
  auto known = std::ranges::find_if(
      entries, [&](const entry& each) { return each.owner_id == actor.id && each.value.subject == found.subject; });
  if (known == entries.end()) {
    if (entries.size() >= subjects_max && found.subject != overflow_subject) {
      if (grace.count() > 0 && std::ranges::none_of(entries, &entry::listed)) return std::nullopt;
      found.cause = "more subjects are affected than can be listed, most recently " + found.subject;
      found.subject = overflow_subject;
      return record(actor, std::move(found), now);
    }
    known = entries.insert(known, {{{}, {}, actor.name, actor.id != 0, 0}, actor.id, now, now});
  }
  static_cast<problem_text&>(known->value) = std::move(found);
  ++known->value.count;
  known->last = now;
  if (known->listed || now - known->first < grace) return std::nullopt;
  const bool is_duplicate = actor.id != 0 && is_ongoing(known->value);
  known->listed = true;
  return is_duplicate ? std::nullopt : std::optional<problem_text>(known->value);
}

std::optional<problem_text> problem_table::record(const owner& actor, problem_text found, queueing::instant now) {
  return raise({0, actor.name}, std::move(found), {}, now);
}

std::vector<problem_text> problem_table::clear(std::uint64_t actor, std::optional<std::string_view> reason,
                                               std::optional<std::string_view> subject) {
  const auto stored_subject = bounded_line(subject.value_or(""));
  std::vector<problem_text> cleared;
  for (auto& [name, entries] : by_reason_) {
    if (reason && *reason != name) continue;
    std::erase_if(entries, [&](const entry& each) {
      const bool matches = each.owner_id == actor && (!subject || each.value.subject == stored_subject);
      if (matches && each.listed) cleared.push_back(each.value);
      return matches;
    });
  }
  std::erase_if(cleared, [this](const problem_text& each) { return is_ongoing(each); });
  return cleared;
}

bool problem_table::is_ongoing(const problem_text& found) const {
  return std::ranges::any_of(by_reason_.at(found.reason), [&](const entry& each) {
    return each.listed && each.value.ongoing && each.value.subject == found.subject;
  });
}

bool problem_table::has_raised(std::uint64_t actor) const {
  return std::ranges::any_of(
      by_reason_, [&](const auto& each) { return std::ranges::count(each.second, actor, &entry::owner_id); });
}

std::vector<listed_problem> problem_table::list(queueing::instant now) const {
  std::map<std::tuple<bool, std::string_view, std::string_view>, listed_problem> merged;
  for (const auto& [reason, entries] : by_reason_) {
    for (const auto& each : entries) {
      if (!each.listed || is_expired(each, now)) continue;
      const auto [at, is_new] = merged.try_emplace({!each.value.ongoing, reason, each.value.subject}, each.value);
      if (is_new)
        at->second.age = std::chrono::floor<std::chrono::seconds>(now - each.first);
      else
        at->second.count += each.value.count;
    }
  }
  std::vector<listed_problem> out;
  for (auto& [key, each] : merged)
    out.push_back(std::move(each));
  return out;
}

} // namespace troupe::policies::health
