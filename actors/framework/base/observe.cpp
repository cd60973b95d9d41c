#include "actors/framework/base/observe.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/stamp.hpp"
#include "actors/framework/base/timers.hpp"
#include "actors/framework/base/trace_session.hpp"
#include <caf/actor_system.hpp>
#include <caf/atom.hpp>
#include <caf/local_actor.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/type_nr.hpp>
#include <cxxabi.h>
#include <map>
#include <typeindex>

// What traces see of a message.
namespace troupe::actors {

namespace {

using clock = std::chrono::steady_clock;
constexpr std::size_t objects_shown = 3;
constexpr std::size_t objects_read = 1'000; ///< at most so many are compared

std::atomic<object_reader> component_reader{nullptr};

void read_element_objects(const std::type_info& type, const void* element, const object_sink& found) {
  if (type == typeid(object_handle)) {
    if (const auto& object = *static_cast<const object_handle*>(element)) found(object->ns(), object->name());
  } else if (const auto reader = component_reader.load()) {
    reader(type, element, found);
  }
}

/// Without the names of namespaces, and what the library puts around values.
std::string short_name(const std::type_info& type) {
  int status = 0;
  std::unique_ptr<char, void (*)(void*)> text(abi::__cxa_demangle(type.name(), nullptr, nullptr, &status), std::free);
  std::string name = text ? text.get() : type.name(), out;
  for (std::string_view rest = name; !rest.empty();) {
    constexpr std::string_view noise[] = {"troupe::actors::", "troupe::policies::", "troupe::",
                                          "caf::",            "std::__cxx11::",     "std::"};
    auto found = std::find_if(std::begin(noise), std::end(noise), [&](auto n) { return rest.starts_with(n); });
    if (found != std::end(noise)) {
      rest.remove_prefix(found->size());
      continue;
    }
    out += rest[0];
    rest.remove_prefix(1);
  }
  constexpr std::string_view wrapped = "shared<";
  if (out.starts_with(wrapped) && out.ends_with('>')) out = out.substr(wrapped.size(), out.size() - wrapped.size() - 1);
  return out;
}

const std::string& name_of(const std::type_info& type) {
  thread_local std::map<std::type_index, std::string> names;
  auto [it, fresh] = names.try_emplace(type);
  if (fresh) it->second = short_name(type);
  return it->second;
}

std::string make_type_text(const caf::type_erased_tuple& content) {
  std::string tag, rest;
  for (std::size_t i = 0; i < content.size(); ++i) {
    auto [number, type] = content.type(i);
    if (number == caf::type_nr<caf::atom_value>::value) {
      tag += (tag.empty() ? "" : " ") + caf::to_string(content.get_as<caf::atom_value>(i));
      continue;
    }
    rest += rest.empty() ? "" : ", ";
    if (number == caf::type_nr<std::string>::value) rest += "string";
    else rest += number != 0 ? caf::numbered_type_names[number - 1] : type ? name_of(*type) : std::string("unknown");
  }
  return rest.empty() ? tag : tag + "(" + rest + ")";
}

/// "changed(update)": its tag, and what comes with it. A process has some hundred kinds of messages, and each thread
/// spells each of them once.
const std::string& type_of(const caf::type_erased_tuple& content) {
  constexpr std::size_t known_elements = 6, known_max = 4'096;
  using signature = std::array<std::uint64_t, known_elements>;
  thread_local std::map<signature, std::string> known_texts;
  thread_local std::string other;
  if (content.match_elements<scheduled_call>()) return other = content.get_as<scheduled_call>(0).name;
  if (content.size() > known_elements || known_texts.size() >= known_max) return other = make_type_text(content);
  signature of{};
  for (std::size_t i = 0; i < content.size(); ++i) {
    auto [number, type] = content.type(i);
    // Numbers of types are small, tags are not, and types without a number are known by their address.
    bool tag = number == caf::type_nr<caf::atom_value>::value;
    if (tag) of[i] = static_cast<std::uint64_t>(content.get_as<caf::atom_value>(i));
    else of[i] = number != 0 ? number : reinterpret_cast<std::uintptr_t>(type);
  }
  auto [at, fresh] = known_texts.try_emplace(of);
  if (fresh) at->second = make_type_text(content);
  return at->second;
}

std::string key_of(std::string_view ns, std::string_view name) {
  return ns.empty() ? std::string(name) : std::string(ns) + "/" + std::string(name);
}

/// Counts and names what a message carries. True if `wanted` is among it, or empty.
bool read_content(const caf::type_erased_tuple& content, const std::string& wanted, traced_message& out) {
  bool found = wanted.empty();
  for (std::size_t i = 0; i < content.size(); ++i) {
    auto [number, type] = content.type(i);
    if (number == caf::type_nr<std::string>::value) {
      auto& text = content.get_as<std::string>(i);
      out.bytes += text.size();
      found = found || text == wanted;
    }
    if (number != 0 || !type) continue;
    read_element_objects(*type, content.get(i), [&](std::string_view ns, std::string_view name) {
      if (++out.elements > objects_read) return;
      bool show = out.objects.size() < objects_shown;
      if (!show && found) return;
      auto key = key_of(ns, name);
      found = found || key == wanted;
      if (show || key == wanted) out.objects.push_back(std::move(key));
    });
  }
  return found;
}

} // namespace

const std::string& message_type(const caf::type_erased_tuple& content) { return type_of(content); }

void set_object_reader(object_reader reader) { component_reader = reader; }

struct sighting::facts {
  traced_message what;
  std::array<std::uint64_t, traces_max> generations{}; ///< 0: not for that trace
};

namespace {

/// The generation of a trace that keeps the message, which then has put into `what` what it has read of it; 0 for one
/// that does not. Cheapest first: a busy process handles a hundred times as many messages as a trace may show.
std::uint64_t keeps(trace_session& s, const caf::type_erased_tuple& content, clock::time_point now,
                    std::unique_ptr<traced_message>& what) {
  if (now.time_since_epoch().count() < s.shut_until.load(std::memory_order_relaxed)) {
    s.passed_by.fetch_add(1, std::memory_order_relaxed);
    return 0;
  }
  std::shared_ptr<const trace_filter> filter;
  std::uint64_t generation = 0;
  bool all = false;
  {
    std::lock_guard guard(s.mutex);
    if (!s.system) return 0;
    all = s.takes_all();
    auto& limit = all ? s.finds : s.looks;
    if (!limit.take(now)) {
      ++(all ? s.dropped : s.unseen);
      s.shut_until.store(limit.next().time_since_epoch().count(), std::memory_order_relaxed);
      return 0;
    }
    filter = s.filter;
    generation = s.generation;
  }
  if (!all && type_of(content).find(filter->type) == std::string::npos) return 0;
  traced_message read;
  if (!read_content(content, filter->object, read)) return 0;
  if (!all) {
    std::lock_guard guard(s.mutex);
    if (!s.system || s.generation != generation) return 0;
    if (!s.finds.take(now)) {
      ++s.dropped;
      return 0;
    }
  }
  what = std::make_unique<traced_message>(std::move(read));
  return generation;
}

/// All but what the message carries.
void add_facts(const probe& p, const caf::mailbox_element& mail, clock::time_point now, traced_message& what) {
  what.type = type_of(mail.content());
  what.receiver = p.id;
  what.receiver_kind = p.self->name();
  if (const auto* stamp = stamp_of(mail)) {
    what.waited_ns = static_cast<std::uint64_t>(std::max(now - stamp->enqueued, clock::duration::zero()).count());
    what.sender = stamp->sender.id;
    what.sender_kind = stamp->sender.kind;
    if (stamp->node) what.sender_node = caf::to_string(stamp->node);
  }
  what.kind = mail.mid.is_response() ? 'a' : mail.mid.is_request() ? 'q' : 'm';
}

} // namespace

traced_message facts_of(const probe& p, caf::mailbox_element& mail) {
  traced_message out;
  (void)read_content(mail.content(), {}, out);
  out.at = clock::now();
  add_facts(p, mail, out.at, out);
  return out;
}

sighting::sighting(const probe& p, caf::mailbox_element& mail) {
  auto who = p.attention.load(std::memory_order_relaxed) & trace_attention;
  if (who == 0) return;
  auto now = clock::now();
  std::unique_ptr<traced_message> read;
  std::array<std::uint64_t, traces_max> generations{};
  for (std::uint32_t trace = 0; trace < traces_max; ++trace)
    if ((who >> trace & 1U) != 0) generations[trace] = keeps(trace_sessions()[trace], mail.content(), now, read);
  if (!read) return;
  add_facts(p, mail, now, *read);
  read->at = clock::now();
  facts_ = std::make_unique<facts>(facts{std::move(*read), generations});
}

void sighting::left() noexcept { facts_ = nullptr; }

sighting::~sighting() {
  if (!facts_) return;
  facts_->what.handled_ns = static_cast<std::uint64_t>((clock::now() - facts_->what.at).count());
  for (std::uint32_t trace = 0; trace < traces_max; ++trace) {
    if (facts_->generations[trace] == 0) continue;
    auto& s = trace_sessions()[trace];
    std::lock_guard guard(s.mutex);
    if (!s.system || s.generation != facts_->generations[trace]) continue;
    if (s.ring.size() >= trace_ring_size) {
      s.ring.pop_front();
      ++s.dropped;
    }
    s.ring.push_back(facts_->what);
  }
}

} // namespace troupe::actors
