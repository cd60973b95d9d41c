#pragma once
// A change to one of these headers rebuilds all actors, so add only those that nearly every unit includes.
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/client.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/base/spawn.hpp"
#include <filesystem>
#include <spdlog/spdlog.h>
