#pragma once
#include "policies/apiserver/strategy/service_allocator.hpp"
#include <cstdint>

namespace troupe::actors::apiserver {

/// What services hold, as the worker that hands out addresses knows it.
struct address_table {
  bool known = false;        ///< false: to be read before the next allocation
  policies::strategy::service_allocations held;
  std::int64_t revision = 0; ///< of the key that every allocation writes (services.cpp)
};

} // namespace troupe::actors::apiserver
