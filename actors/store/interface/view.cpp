#include "actors/store/interface/view.hpp"
#include "actors/framework/base/error.hpp"
#include "storage/mvcc/state.hpp"
#include <caf/deserializer.hpp>
#include <caf/sec.hpp>
#include <caf/serializer.hpp>

namespace troupe::actors::store {

// The revision is followed by each column family: (true, key, value) for each entry, then false.

caf::error inspect(caf::serializer& sink, shard_view& view) {
  if (!view.state) return caf::sec::invalid_argument;
  if (auto error = sink(view.revision)) return error;
  const auto families = storage::mvcc::state::families().size();
  for (std::size_t family = 0; family < families; ++family) {
    const auto cursor = view.state->scan(static_cast<storage::engine::family>(family), {});
    for (cursor->seek({}); cursor->valid(); cursor->next())
      if (auto error = sink(true, std::string(cursor->key()), std::string(cursor->value()))) return error;
    if (const auto read = cursor->status(); !read) return make_error(errc::storage_failed, read.error().text());
    if (auto error = sink(false)) return error;
  }
  return caf::none;
}

caf::error inspect(caf::deserializer& source, shard_view& view) {
  if (auto error = source(view.revision)) return error;
  storage::engine::options options;
  options.families = storage::mvcc::state::families();
  storage::engine::batch entries;
  for (std::size_t family = 0; family < options.families.size();) {
    bool has_entry = false;
    if (auto error = source(has_entry)) return error;
    if (!has_entry) {
      ++family;
      continue;
    }
    std::string key, value;
    if (auto error = source(key, value)) return error;
    entries.put(static_cast<storage::engine::family>(family), key, value);
  }
  const auto copy = storage::engine::open_memory(options);
  if (const auto written = copy->write(entries, storage::engine::durability::deferred); !written)
    return make_error(errc::storage_failed, written.error().text());
  view.state = copy->snapshot();
  view.group = std::make_shared<viewing>();
  return caf::none;
}

} // namespace troupe::actors::store
