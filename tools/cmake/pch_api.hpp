#pragma once
// A change to one of these headers rebuilds almost everything, so add only those that are common and rarely change.
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/object.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/status.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include <memory_resource>
#include <ranges>
#include <unordered_set>
