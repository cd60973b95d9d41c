#include "actors/volumes/job_locks.hpp"

namespace troupe::actors::backup {

namespace {

constexpr std::string_view job_lock_suffix = ".job";

} // namespace

// The marker outlives its lock in both directions, so an interruption leaves no unmarked lock.

void write_job_lock(object_store& store, const std::string& name, std::string_view content) {
  store.write(name + std::string(job_lock_suffix), "");
  store.write(name, content);
}

void remove_job_lock(object_store& store, const std::string& name) {
  store.remove(name);
  store.remove(name + std::string(job_lock_suffix));
}

void remove_abandoned_job_locks(object_store& store, const std::string& repository) {
  for (const auto& [name, size] : store.list(repository + "locks/"))
    if (name.ends_with(job_lock_suffix)) remove_job_lock(store, name.substr(0, name.size() - job_lock_suffix.size()));
}

} // namespace troupe::actors::backup
