#pragma once
#include <caf/actor_system.hpp>
#include <string>
#include <typeinfo>

// The build includes this header in every file that uses CAF.
namespace caf {

/// CAF compiles a description of every signature of a typed actor, which takes 5% of an actor's build time. Only its
/// checks of published actors read that text, and Troupe's links do not use them. This names the C++ type instead.
template <class Input, class... Inputs, class... Outputs>
struct typed_mpi_access<typed_mpi<detail::type_list<Input, Inputs...>, output_tuple<Outputs...>>> {
  std::string operator()(const uniform_type_info_map&) const {
    return typeid(typed_mpi<detail::type_list<Input, Inputs...>, output_tuple<Outputs...>>).name();
  }
};

} // namespace caf
