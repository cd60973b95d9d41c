#pragma once
#include "actors/framework/base/message.hpp"
#include <map>

namespace troupe::actors::kubelet {

/// A pod that a file on this node describes. Its actor speaks to the kubelet as to the API, which only gets an image of
/// it: the mirror pod.
struct static_entry {
  object_handle wanted;  ///< as the file has it; null: no file does
  object_handle running; ///< the reading that its actor began with; null: there is no actor
  object_handle mirror;  ///< as the API has it; null: it has none
  bool starting = false, telling = false;
};
using static_entries = std::map<api::object_key, static_entry>;

} // namespace troupe::actors::kubelet
