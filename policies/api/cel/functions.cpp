#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/text.hpp"
#include <algorithm>

namespace troupe::policies::cel {

std::uint64_t call_cost(pricing price, std::uint64_t first, std::uint64_t second, std::uint64_t made) noexcept {
  constexpr std::uint64_t name_pattern_cost = 32;
  switch (price) {
  case pricing::scan:
  case pricing::encode:
  case pricing::quote:
  case pricing::format:
  case pricing::traversal:
    return scan_cost(first);
  case pricing::scan_twice:
  case pricing::replace:
  case pricing::split:
    return scan_cost(times(first, 2));
  case pricing::affix:
    return scan_cost(second);
  case pricing::comparison:
    return scan_cost(std::min(first, second));
  case pricing::join_texts:
    return scan_cost(plus(first, second));
  case pricing::membership:
    return second;
  case pricing::substring_search:
    return times(scan_cost(first), scan_cost(second));
  case pricing::regex:
    return times(scan_cost(plus(first, 1)), second / 4 + (second % 4 != 0));
  case pricing::join:
    return scan_cost(made);
  case pricing::pairs:
    return plus(times(first, second), 1);
  case pricing::pairs_twice:
    return plus(times(times(first, second), 2), 1);
  case pricing::new_list:
  case pricing::range:
    return plus(made, list_cost + 1);
  case pricing::flatten:
    return plus(first, list_cost + 1);
  case pricing::sort:
    return plus(times(times(first, first), 2), list_cost + 1);
  case pricing::validate:
    return times(scan_cost(second), name_pattern_cost);
  default:
    return 1;
  }
}

namespace {

bool skip_prefix(std::string_view& text, std::string_view prefix) {
  return text.starts_with(prefix) && (text.remove_prefix(prefix.size()), true);
}

/// Takes one type off the front of a signature.
type_ptr read_type(std::string_view& text, std::string_view instead_of_t) {
  auto word = text.substr(0, text.find_first_of("<>,) "));
  text.remove_prefix(word.size());
  if (word == "T") word = instead_of_t;
  if (skip_prefix(text, "<")) {
    type generic{.kind = word == "list"   ? kind::list
                         : word == "map"  ? kind::map
                         : word == "type" ? kind::type
                                          : kind::optional};
    do
      generic.parameters.push_back(read_type(text, instead_of_t));
    while (skip_prefix(text, ", "));
    skip_prefix(text, ">");
    return make_type(std::move(generic));
  }
  if (word.size() == 1) return make_type({.kind = kind::parameter, .name = std::string(word)});
  for (int k = 0; k <= int(kind::duration); ++k)
    if (to_text(*plain_type(kind(k))) == word) return plain_type(kind(k));
  return library_type(word);
}

using function_table = std::map<std::string_view, std::vector<overload>>;

void declare(function_table& table, const declaration& line, std::string_view instead_of_t) {
  auto text = line.signature;
  overload out{.has_receiver = text.find("::") != text.npos, .body = line.body, .price = line.price};
  if (out.has_receiver) {
    auto receiver = text.substr(0, text.find("::"));
    text.remove_prefix(receiver.size() + 2);
    out.types.push_back(read_type(receiver, instead_of_t));
  }
  const auto names = text.substr(0, text.find('('));
  text.remove_prefix(names.size() + 1);
  while (!skip_prefix(text, ") -> ")) {
    out.types.push_back(read_type(text, instead_of_t));
    skip_prefix(text, ", ");
  }
  out.types.push_back(read_type(text, instead_of_t));
  for (const auto name : split(names, '|'))
    table[name].emplace_back(out).name = name;
}

function_table all_functions() {
  function_table table;
  for (auto library : {operator_functions(), conversion_functions(), time_functions(), optional_functions(),
                       string_functions(), list_functions(), network_functions(), quantity_functions(),
                       semver_functions(), format_functions(), authorizer_functions()})
    for (const auto& line : library) {
      const auto choices = line.signature.find(" for ");
      for (auto each : split(choices == line.signature.npos ? "" : line.signature.substr(choices + 5), ' '))
        declare(table, line, each);
    }
  return table;
}

} // namespace

std::span<const overload> overloads_of(std::string_view name) {
  static const auto table = all_functions();
  const auto found = table.find(name);
  if (found == table.end()) return {};
  return found->second;
}

const type_ptr& library_type(std::string_view name) {
  static const std::map<std::string_view, type_ptr> types = {
      {"Quantity", opaque_type("kubernetes.Quantity")},
      {"URL", opaque_type("kubernetes.URL")},
      {"IP", opaque_type("net.IP")},
      {"CIDR", opaque_type("net.CIDR")},
      {"Semver", opaque_type("kubernetes.Semver")},
      {"Format", opaque_type("kubernetes.NamedFormat")},
      {"Authorizer", opaque_type("kubernetes.authorization.Authorizer")},
      {"PathCheck", opaque_type("kubernetes.authorization.PathCheck")},
      {"GroupCheck", opaque_type("kubernetes.authorization.GroupCheck")},
      {"ResourceCheck", opaque_type("kubernetes.authorization.ResourceCheck")},
      {"Decision", opaque_type("kubernetes.authorization.Decision")}};
  return types.at(name);
}

} // namespace troupe::policies::cel
