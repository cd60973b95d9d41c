#include "actors/apiserver/sessions/list_session.hpp"
#include "policies/api/partial_object.hpp"
#include "policies/api/schema/registry.hpp"
#include "tests/support/actor_fixture.hpp"
#include "tests/support/offline.hpp"

namespace troupe::actors::apiserver {
namespace {

using policies::schema::registry;

struct list_session_test : actor_fixture {
  static constexpr std::size_t item_bytes = 100'000, count = 30;

  /// Starts a list of 3 MB for a client that reads only when the test says so.
  void start(const std::string& accepted_encoding = {}) {
    auto exchange = std::make_shared<http_exchange>();
    std::tie(client, exchange->responder) = clients.open();
    client.got->reads = false;
    if (!accepted_encoding.empty()) exchange->request.fields.set("Accept-Encoding", accepted_encoding);
    auto item =
        api::object::make({{"kind", "ConfigMap"}, {"apiVersion", "v1"}, {"data", std::string(item_bytes, 'x')}});
    listed = item;
    const auto type = registry::hold(registry::shared_builtin(), "", "v1", "configmaps");
    std::vector<object_handle> items(count, item);
    if (unreadable < count) items[unreadable] = api::partial_copy(*item);
    sys.spawn(list_session, std::make_shared<list_response>(
                                list_response{exchange, {}, {context, type}, std::move(items), {*type, {}, {}}}));
    settle();
  }
  void settle() {
    run();
    clients.settle();
  }
  void read_all() {
    for (std::size_t i = 0; i < count && !client.got->complete; ++i) {
      clients.read(client);
      settle();
    }
    EXPECT_TRUE(client.got->complete && !client.got->aborted);
  }
  static std::size_t items_in(std::string_view text) { return api::json::parse(text).at("items").as_array().size(); }

  context_ptr context = std::make_shared<server_context>(server_context{.env = env});
  std::size_t unreadable = count; ///< The position of an item whose body cannot be loaded.
  offline clients;
  offline::call client;
  std::weak_ptr<const api::object> listed;
};

TEST_F(list_session_test, encodes_no_more_than_the_client_reads) {
  start();
  EXPECT_GT(client.got->body.size(), 0U);
  EXPECT_LT(client.got->body.size(), 4 * item_bytes);
  read_all();
  EXPECT_EQ(items_in(client.got->body), count);
  EXPECT_TRUE(listed.expired());
}

TEST_F(list_session_test, compresses_for_a_client_that_accepts_gzip) {
  start("gzip");
  read_all();
  EXPECT_EQ(client.got->fields.find("Content-Encoding"), "gzip");
  EXPECT_EQ(items_in(text::gunzip(client.got->body, 2 * count * item_bytes).value_or("")), count);
}

TEST_F(list_session_test, aborts_if_the_client_stops_reading) {
  start();
  pass(2 * list_session_state::stall_timeout + std::chrono::seconds(1));
  settle();
  EXPECT_TRUE(client.got->aborted);
  EXPECT_TRUE(listed.expired());
}

TEST_F(list_session_test, reports_a_failure_before_the_first_part) {
  unreadable = 0;
  start();
  EXPECT_EQ(client.got->status, 503);
}

TEST_F(list_session_test, aborts_after_a_later_failure) {
  unreadable = 4;
  start();
  clients.read(client);
  settle();
  EXPECT_TRUE(client.got->aborted);
  EXPECT_EQ(context->lists->bytes, 0U);
}

TEST_F(list_session_test, waits_for_memory_until_stalled_clients_are_disconnected) {
  env->memory()->set_limit(128 << 20, "setting");
  std::vector<offline::call> all;
  while (context->lists->waiting == 0 && all.size() < 20) {
    start();
    all.push_back(client);
  }
  EXPECT_EQ(client.got->status, 0);
  pass(2 * list_session_state::short_stall_timeout + std::chrono::seconds(1));
  settle();
  EXPECT_TRUE(all.front().got->aborted);
  read_all();
  for (const auto& each : all)
    clients.hang_up(each);
  settle();
  EXPECT_EQ(context->lists->bytes, 0U);
}

TEST_F(list_session_test, releases_the_objects_when_the_client_leaves) {
  start();
  EXPECT_FALSE(listed.expired());
  clients.hang_up(client);
  settle();
  EXPECT_TRUE(listed.expired());
}

} // namespace
} // namespace troupe::actors::apiserver
