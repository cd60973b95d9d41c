#include "actors/framework/base/step_board.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <functional>

namespace troupe::actors {

namespace {

constexpr std::string_view unkept[] = {"/registry/leases.", "/registry/events/", "/registry/events."};
constexpr std::size_t looked_back = 8; ///< so many steps, for the same one

/// Cut between two code points.
std::string_view cut(std::string_view text) {
  if (text.size() <= step_board::detail_bytes_max) return text;
  auto end = step_board::detail_bytes_max;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0) == 0x80) --end;
  return text.substr(0, end);
}

} // namespace

void step_board::texts::set(std::string_view who, std::string_view detail) {
  who = text::first_bytes(who, detail_bytes_max);
  auto bytes = who.size() + detail.size();
  far_ = bytes > near_.size() ? std::make_unique<char[]>(bytes) : nullptr;
  auto* to = far_ ? far_.get() : near_.data();
  std::copy(detail.begin(), detail.end(), std::copy(who.begin(), who.end(), to));
  who_ = static_cast<std::uint16_t>(who.size());
  detail_ = static_cast<std::uint16_t>(detail.size());
}

const step_board::slot& step_board::ring::newest(std::size_t back) const {
  return slots[(next + slots.size() - 1 - back) % slots.size()];
}

void step_board::note(std::string_view key, api::time_point at, policies::inspection::stage what,
                      std::int64_t revision, std::string_view who, std::string_view detail) {
  for (auto prefix : unkept)
    if (key.starts_with(prefix)) return;
  auto object = std::hash<std::string_view>{}(key);
  detail = cut(detail);
  auto& r = rings_[object % rings_count];
  std::lock_guard guard(r.mutex);
  for (std::size_t back = 0; back < std::min(looked_back, r.slots.size()); ++back) {
    auto& s = r.newest(back);
    if (s.object != object) continue;
    if (s.what == what && s.revision == revision && s.said.who() == who && s.said.detail() == detail) return;
    break;
  }
  bool grows = r.slots.size() < ring_size;
  auto& s = grows ? r.slots.emplace_back() : r.slots[r.next];
  if (grows) memory_.add(sizeof(slot), 1);
  if (!grows) r.next = (r.next + 1) % ring_size;
  s.object = object;
  s.at = at;
  s.what = what;
  s.revision = revision;
  s.said.set(who, detail);
}

std::vector<policies::inspection::noted_step> step_board::of(std::string_view key) const {
  auto object = std::hash<std::string_view>{}(key);
  std::vector<policies::inspection::noted_step> out;
  auto& r = rings_[object % rings_count];
  std::lock_guard guard(r.mutex);
  for (auto back = r.slots.size(); back > 0; --back) {
    auto& s = r.newest(back - 1);
    if (s.object == object)
      out.push_back({s.at, s.what, s.revision, std::string(s.said.who()), std::string(s.said.detail()), {}});
  }
  return out;
}

void step_board::note_slow_request(policies::inspection::slow_request request) {
  const std::lock_guard guard(slow_mutex_);
  slow_.add(std::move(request));
}

api::json::array step_board::slow_requests(api::time_point now) const {
  const std::lock_guard guard(slow_mutex_);
  return slow_.to_json(now);
}

} // namespace troupe::actors
