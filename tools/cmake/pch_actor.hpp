#pragma once
#include "pch_pure.hpp"
#include <atomic>
#include <caf/actor_registry.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/meta/type_name.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/type_id.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <mutex>
#include <random>

// This corrects CAF, so it must precede every use of CAF.
#include "actors/framework/base/spawn_without_arguments.hpp"
