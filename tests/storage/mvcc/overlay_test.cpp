#include "storage/mvcc/overlay.hpp"
#include "tests/storage/mvcc/fixture.hpp"

namespace troupe::storage::mvcc {
namespace {

class overlay_test : public test::state_test {
protected:
  std::vector<key_value_ptr> read(const key_range& keys, revision at) const {
    range_progress progress;
    EXPECT_TRUE(memory.range_step(*kv, {.keys = keys, .at = at}, progress).has_value());
    return progress.response.kvs;
  }
  revision renew(const std::string& key, const std::string& value) {
    return memory.put(*kv, read({key, {}}, 0).at(0), make_bytes(value)).kv->mod_revision;
  }
  std::string shown_at(revision at) const { return show(read({"a", "z"}, at)); }

  overlay memory;
};

TEST_F(overlay_test, a_past_revision_does_not_change_with_later_versions_or_the_close) {
  put("a", "old");
  put("b", "old");
  std::map<revision, std::string> seen;
  for (int i = 0; i < 12; ++i) {
    const auto at = renew(i % 3 == 0 ? "a" : "b", std::to_string(i));
    seen[at] = shown_at(0);
  }
  for (const auto& [at, expected] : seen)
    EXPECT_EQ(shown_at(at), expected);

  for (const auto& change : memory.events()) {
    apply(placement_request(advance_request{change.kv->mod_revision - 1}));
    put(change.kv->key, *change.kv->value);
    EXPECT_TRUE(memory.stored(*change.kv));
  }
  memory.close();
  remove("a");
  const auto last = put("b", "new");
  seen[last] = all();
  for (const auto& [at, expected] : seen)
    EXPECT_EQ(shown_at(at), expected);
}

TEST_F(overlay_test, forgets_versions_that_were_never_stored) {
  put("a", "old");
  renew("a", "lost");
  memory.close();
  EXPECT_EQ(shown_at(put("b", "new")), "a=old@2/1 b=new@3/1");
}

TEST_F(overlay_test, keeps_a_bounded_number_of_bytes) {
  put("a", "old");
  const auto first = renew("a", "first");
  for (int i = 0; i < 40; ++i)
    renew("a", std::string(4096, 'x'));
  EXPECT_EQ(shown_at(first), "a=old@2/1");
}

} // namespace
} // namespace troupe::storage::mvcc
