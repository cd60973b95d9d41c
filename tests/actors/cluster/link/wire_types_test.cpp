#include "actors/cluster/link/wire_types.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/types/interface.hpp"
#include "actors/metrics/interface/interface.hpp"
#include "actors/store/interface/shards.hpp"
#include "actors/store/interface/view.hpp"
#include "policies/apiserver/custom_resources/custom_version.hpp"
#include "storage/mvcc/keys.hpp"
#include "storage/mvcc/state.hpp"
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <gtest/gtest.h>
#include <stdexcept>

namespace troupe::actors::link {
namespace {

struct wire_config : caf::actor_system_config {
  explicit wire_config(bool with_component_types) {
    set("scheduler.policy", caf::atom("testing"));
    add_wire_types(*this);
    if (with_component_types) add_component_types(*this);
  }
};

class wire_types : public ::testing::Test {
protected:
  static bool decodes(caf::actor_system& receiver, const std::vector<char>& bytes, caf::message& message) {
    caf::binary_deserializer source(receiver, bytes);
    return !message.load(source); // `source(message)` hides the error and leaves the message empty.
  }

  /// Also checks whether a link accepts the message, and that the decoder rejects a truncated one.
  caf::message transfer(const caf::message& sent) {
    std::vector<char> bytes;
    caf::binary_serializer sink(all_types_, bytes);
    EXPECT_FALSE(sink(sent));
    caf::message received, rejected;
    EXPECT_TRUE(decodes(all_types_, bytes, received));
    EXPECT_EQ(decodes(link_types_, bytes, rejected), crosses_links_);
    bytes.resize(bytes.size() / 4 * 3);
    EXPECT_FALSE(decodes(all_types_, bytes, rejected));
    return received;
  }

  bool crosses_links_ = false;

  template <class T> T round_trip(const T& value) {
    const caf::message received = transfer(make_envelope(value));
    if (!received.match_elements<T>()) throw std::runtime_error("the message was not decoded");
    return received.get_as<T>(0);
  }

  static api::object_ptr config_map(std::int64_t revision) {
    return api::object::parse(R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"web"}})", revision);
  }

private:
  wire_config all_config_{true}, link_config_{false};
  caf::actor_system all_types_{all_config_}, link_types_{link_config_};
};

TEST_F(wire_types, informer_update) {
  informer::update sent{{"", "configmaps"}, true, 9, {}};
  sent.changes.push_back({config_map(7), config_map(8)});
  sent.changes.push_back({config_map(8), {}});
  const auto received = round_trip(share(sent));
  EXPECT_EQ(received->type.resource, "configmaps");
  EXPECT_TRUE(received->replace);
  EXPECT_EQ(received->revision, 9);
  ASSERT_EQ(received->changes.size(), 2U);
  EXPECT_EQ(received->changes[0].before->revision(), 7);
  EXPECT_EQ(received->changes[0].after->body(), sent.changes[0].after->body());
  EXPECT_FALSE(received->changes[1].after);
}

TEST_F(wire_types, event_report) {
  events::report sent;
  sent.who.name = "system:node:a";
  sent.who.groups = {"system:nodes"};
  sent.what = {policies::node::reference_to(*config_map(7), "data"), true, "Failed", "no space", "kubelet", "a"};
  const auto received = round_trip(share(sent));
  EXPECT_EQ(received->who.groups, sent.who.groups);
  EXPECT_EQ(received->what.about.name, "web");
  EXPECT_EQ(received->what.about.field_path, "data");
  EXPECT_TRUE(received->what.warning);
  EXPECT_EQ(received->what.message, "no space");
  EXPECT_EQ(received->what.host, "a");
}

TEST_F(wire_types, type_set) {
  policies::schema::extensions added;
  added.revision = 42;
  added.complete = false;
  added.custom = policies::custom_resources::descriptors_of(api::object::parse(R"({
    "metadata": {"name": "widgets.example.com", "uid": "1", "generation": 3},
    "spec": {"group": "example.com", "scope": "Namespaced",
             "versions": [{"name": "v1", "served": true, "storage": true}, {"name": "v2", "served": true}]},
    "status": {"acceptedNames": {"plural": "widgets", "kind": "Widget"},
               "conditions": [{"type": "Established", "status": "True"}]}})"));
  const auto resources = std::make_shared<const api::json::object>(api::json::object{{"kind", "APIResourceList"}});
  added.remote.push_back(
      {api::object::parse(R"({"metadata":{"name":"v1.z.io"},"spec":{"group":"z.io","version":"v1"}})"), resources});
  added.remote.push_back(
      {api::object::parse(R"({"metadata":{"name":"v2.a.io"},"spec":{"group":"a.io","version":"v2"}})"), nullptr});
  const auto sent = policies::schema::registry::extended(std::move(added));
  const auto received = round_trip(types::type_set{sent}).types;
  EXPECT_EQ(received->fingerprint(), sent->fingerprint());
  EXPECT_EQ(received->all().size(), policies::schema::registry::builtin().all().size() + 2);
  EXPECT_EQ(received->revision(), 42);
  EXPECT_FALSE(received->complete());
  EXPECT_TRUE(received->find("example.com", "v2", "widgets"));
  const auto* available = received->remote("z.io", "v1");
  const auto* unavailable = received->remote("a.io", "v2");
  ASSERT_TRUE(available && available->resources && unavailable);
  EXPECT_EQ(*available->resources, *resources);
  EXPECT_FALSE(unavailable->resources);
}

TEST_F(wire_types, metrics_request_and_response) {
  crosses_links_ = true;
  const std::vector<std::string> names{"a", "b"};
  EXPECT_EQ(*round_trip(share(names)), names);
  auto busy = std::make_shared<metrics::node_figures>();
  busy->node["cpu"] = "250m";
  busy->pods["default/web"]["memory"] = "64Mi";
  metrics::figures sent;
  sent["a"] = busy;
  sent["b"] = std::make_shared<metrics::node_figures>();
  const auto received = round_trip(share(sent));
  ASSERT_EQ(received->size(), 2U);
  EXPECT_EQ(received->at("a")->node, busy->node);
  EXPECT_TRUE(received->at("a")->pods == busy->pods);
  EXPECT_TRUE(received->at("b")->node.empty());
}

TEST_F(wire_types, shard_map_and_status) {
  shards::shards_status sent;
  sent.map = policies::cluster::with_shard({}, 7);
  EXPECT_TRUE(*round_trip(share(sent.map)) == sent.map);
  store::store_status member;
  member.revision = 42;
  sent.members.emplace_back(1U, member);
  const auto received = round_trip(share(sent));
  EXPECT_TRUE(received->map == sent.map);
  ASSERT_EQ(received->members.size(), 1U);
  EXPECT_EQ(received->members[0].first, 1U);
  EXPECT_EQ(received->members[0].second.revision, 42);
}

TEST_F(wire_types, shard_view) {
  storage::engine::options options;
  options.families = storage::mvcc::state::families();
  const auto engine = storage::engine::open_memory(options);
  storage::engine::batch entries;
  entries.put(storage::mvcc::kv_family, "a", "1");
  entries.put(storage::mvcc::kv_family, "b", "");
  entries.put(storage::mvcc::meta_family, "c", "3");
  ASSERT_TRUE(engine->write(entries, storage::engine::durability::sync));
  const auto received = round_trip(store::shard_view{42, engine->snapshot(), nullptr});
  const auto contents = [&](storage::engine::family family) {
    std::string text;
    const auto cursor = received.state->scan(family, {});
    for (cursor->seek({}); cursor->valid(); cursor->next())
      text.append(cursor->key()).append("=").append(cursor->value()).append(";");
    return text;
  };
  EXPECT_EQ(received.revision, 42);
  EXPECT_EQ(contents(storage::mvcc::kv_family), "a=1;b=;");
  EXPECT_EQ(contents(storage::mvcc::lease_family), "");
  EXPECT_EQ(contents(storage::mvcc::meta_family), "c=3;");
  EXPECT_FALSE(received.group->recalled);
}

} // namespace
} // namespace troupe::actors::link
