#include "policies/api/cel/macros.hpp"
#include "policies/api/cel/diagnostics.hpp"

namespace troupe::policies::cel {

namespace {

struct macro {
  std::string_view name;
  std::size_t variables, expressions;
  loop_kind loop;
};

constexpr macro loop_macros[] = {
    {"all", 1, 1, loop_kind::all},
    {"all", 2, 1, loop_kind::all},
    {"exists", 1, 1, loop_kind::exists},
    {"exists", 2, 1, loop_kind::exists},
    {"exists_one", 1, 1, loop_kind::exists_one},
    {"exists_one", 2, 1, loop_kind::exists_one},
    {"existsOne", 1, 1, loop_kind::exists_one},
    {"existsOne", 2, 1, loop_kind::exists_one},
    {"filter", 1, 1, loop_kind::filter},
    {"map", 1, 1, loop_kind::to_list},
    {"map", 1, 2, loop_kind::to_list},
    {"transformList", 2, 1, loop_kind::to_list},
    {"transformList", 2, 2, loop_kind::to_list},
    {"transformMap", 2, 1, loop_kind::to_map},
    {"transformMap", 2, 2, loop_kind::to_map},
    {"transformMapEntry", 2, 1, loop_kind::to_entries},
    {"transformMapEntry", 2, 2, loop_kind::to_entries},
    {"sortBy", 1, 1, loop_kind::sort_by},
    {"optMap", 1, 1, loop_kind::optional_map},
    {"optFlatMap", 1, 1, loop_kind::optional_flat_map},
};

void make_loop(node& call, const macro& found) {
  for (std::size_t i = 1; i <= found.variables; ++i) {
    const auto& argument = *call.children[i];
    if (argument.what != node_kind::name)
      throw diagnostic{argument.offset, call.name == "map" || call.name == "filter" ? "argument is not an identifier"
                                                                                    : "argument must be a simple name"};
    if (i == 2 && argument.name == call.loop_variables[0])
      throw diagnostic{argument.offset, "duplicate variable name: " + argument.name};
    call.loop_variables.push_back(argument.name);
  }
  call.children.erase(call.children.begin() + 1, call.children.begin() + 1 + std::ptrdiff_t(found.variables));
  call.what = node_kind::loop;
  call.loop = found.loop;
}

} // namespace

node_ptr expand_macro(node_ptr call) {
  if (!call->has_receiver) {
    if (call->name != "has" || call->children.size() != 1) return call;
    auto test = std::move(call->children[0]);
    if (test->what != node_kind::select || test->optional_select)
      throw diagnostic{test->offset, "invalid argument to has() macro"};
    test->what = node_kind::presence;
    test->offset = call->offset;
    return test;
  }
  for (const auto& each : loop_macros) {
    if (each.name != call->name || call->children.size() != 1 + each.variables + each.expressions) continue;
    make_loop(*call, each);
    break;
  }
  return call;
}

} // namespace troupe::policies::cel
