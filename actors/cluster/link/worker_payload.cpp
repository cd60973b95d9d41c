#include "actors/cluster/link/worker_payload.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/streams/interface.hpp"
#include <caf/node_id.hpp>

namespace troupe::actors::link {

namespace {

/// Each `take` and `skip` function consumes one value, and returns false if it is invalid.
class worker_payload {
public:
  worker_payload(std::string_view encoded, std::string_view sender) : rest_(encoded), sender_(sender) {}

  bool is_message() { return skip_message() && rest_.empty(); }
  bool is_error() { return skip_error() && rest_.empty(); }
  bool is_node_id() {
    const auto is_set = [](std::string_view part) { return part.find_first_not_of('\0') != std::string_view::npos; };
    std::string_view process;
    return skip_atom(caf::node_id::default_data::class_id) && take(4, process) && is_set(process) && is_set(rest_);
  }

private:
  static constexpr std::size_t call_bytes_max = std::size_t{8} << 20;

  bool take(std::size_t size, std::string_view& out) {
    if (size > rest_.size()) return false;
    out = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return true;
  }

  bool take_number(std::size_t size, std::uint64_t& out) {
    std::string_view digits;
    if (!take(size, digits)) return false;
    out = 0;
    for (const char digit : digits)
      out = (out << 8) | static_cast<unsigned char>(digit);
    return true;
  }

  /// Four groups of seven bits are enough for any length in a frame.
  bool take_length(std::size_t& out) {
    out = 0;
    std::uint64_t group = 0;
    for (unsigned shift = 0; shift < 28 && take_number(1, group); shift += 7) {
      out |= (group & 0x7fU) << shift;
      if (group < 0x80U) return true;
    }
    return false;
  }

  bool take_string(std::string_view& out) {
    std::size_t size = 0;
    return take_length(size) && take(size, out);
  }

  bool take_count(std::size_t& out) {
    if (!take_length(out) || out > elements_left_) return false;
    elements_left_ -= out;
    return true;
  }

  bool skip_bytes(std::size_t size) {
    std::string_view ignored;
    return take(size, ignored);
  }

  bool skip_strings(std::size_t count) {
    for (std::string_view ignored; count > 0; --count)
      if (!take_string(ignored)) return false;
    return true;
  }

  bool skip_list(std::size_t strings_per_element) {
    std::size_t count = 0;
    return take_count(count) && skip_strings(count * strings_per_element);
  }

  bool skip_exactly(std::size_t size, std::uint64_t wanted) {
    std::uint64_t number = 0;
    return take_number(size, number) && number == wanted;
  }

  bool skip_atom(caf::atom_value wanted) { return skip_exactly(8, static_cast<std::uint64_t>(wanted)); }

  template <class Enum> bool skip_enum(Enum highest) {
    std::uint64_t number = 0;
    return take_number(sizeof(Enum), number) && number <= static_cast<std::uint64_t>(highest);
  }

  /// A `shared` starts with a flag, which is 0 if it is null.
  bool skip_presence() { return skip_exactly(1, 1); }

  /// A handle must be null or the sender's own. For one of a third node, CAF would add a route through the sender.
  bool skip_handle() {
    if (!skip_bytes(8)) return false;
    return rest_.starts_with(sender_) ? skip_bytes(sender_.size()) : skip_atom(caf::atom(""));
  }

  bool skip_user() {
    std::size_t extras = 0;
    if (!skip_strings(2) || !skip_list(1) || !take_count(extras)) return false;
    for (; extras > 0; --extras)
      if (!skip_strings(1) || !skip_list(1)) return false;
    return true;
  }

  bool skip_call() {
    return rest_.size() <= call_bytes_max && skip_presence() && skip_enum(actors::apiserver::verb::connect) &&
           skip_user() && skip_strings(6) && skip_list(2) && skip_strings(3);
  }

  /// An error has a code, a category and a message as its context.
  bool skip_error() { return skip_bytes(1 + 8) && skip_message(); }

  bool skip_message() {
    std::string_view names;
    if (!skip_exactly(2, 0) || !take_string(names) || !names.starts_with("@<>")) return false;
    names.remove_prefix(3);
    while (names.starts_with('+') && fields_left_ > 0) {
      --fields_left_;
      names.remove_prefix(1);
      const auto type = names.substr(0, names.find('+'));
      if (!skip_field(type)) return false;
      names.remove_prefix(type.size());
    }
    return names.empty();
  }

  /// Lists every type that a worker may send. The layouts follow the `inspect` functions.
  bool skip_field(std::string_view type) {
    if (type == "@atom" || type == "@u64" || type == "@i64") return skip_bytes(8);
    if (type == "@u32" || type == "@i32") return skip_bytes(4);
    if (type == "@u8" || type == "bool") return skip_bytes(1);
    if (type == "@str" || type == "troupe/node_metrics") return skip_strings(1);
    if (type == "@actor" || type == "@strong_actor_ptr") return skip_handle();
    if (type == "@error") return skip_error();
    if (type == "troupe/channel") return skip_enum(actors::streams::channel::resize);
    if (type == "troupe/notice") return skip_bytes(8 + 1 + 8 + 1);
    if (type == "troupe/call") return skip_call();
    if (type == "troupe/list_query") return skip_presence() && skip_strings(2) && skip_bytes(8);
    if (type == "troupe/watch_query") return skip_presence() && skip_bytes(8) && skip_strings(2) && skip_bytes(8 + 4);
    return type == "@unit";
  }

  std::string_view rest_, sender_;
  std::size_t fields_left_ = 16; ///< Includes the fields of nested errors, so it also limits the recursion.
  std::size_t elements_left_ = 1024;
};

} // namespace

bool is_valid_message(std::string_view encoded, std::string_view sender) {
  return worker_payload(encoded, sender).is_message();
}

bool is_valid_error(std::string_view encoded, std::string_view sender) {
  return worker_payload(encoded, sender).is_error();
}

bool is_valid_node_id(std::string_view encoded) { return worker_payload(encoded, encoded).is_node_id(); }

} // namespace troupe::actors::link
