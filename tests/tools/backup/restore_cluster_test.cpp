#include "actors/process/data_dir_lock.hpp"
#include "tools/backup/restore_cluster.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/store/member/shard_files.hpp"
#include "net/certificates/certificate.hpp"
#include "storage/backup/writer.hpp"
#include "tests/tools/store/scratch.hpp"
#include <gtest/gtest.h>

namespace troupe::tools::backup {

using actors::cluster::data_dir_lock, actors::cluster::load_instance;

namespace {

namespace certificates = net::certificates;
namespace fs = std::filesystem;
namespace mvcc = storage::mvcc;
using policies::cluster::node_record;

const std::string shard_map = R"({"format":1,"changes":4,"shards":[{"id":0,"founder":0},{"id":2,"founder":0}],)"
                              R"("types":{"pods":{"shard":2,"since":3,"until":8,"moves":1}},"moves":[]})";

/// The lineage, the ID counter and the node records, as `content` shows them.
const std::string records = "/backup/lineage@50 /counters/node@50 /nodes/00000000000000000001@7 "
                            "/nodes/00000000000000000002@8 /nodes/00000000000000000003@9 ";

/// The backup of a cluster of two control-plane nodes and a worker, with pods in shard 2.
class restore_cluster_test : public ::testing::Test {
protected:
  restore_cluster_test() {
    auto now = std::chrono::system_clock::now();
    auto ca = certificates::make_authority("troupe-ca", {now}, certificates::system_random()).value();
    identity = {{"the-cluster", "10.200.0.0/16", "10.97.0.0/16", "10.97.0.10", "cluster.local"},
                "0.1.0", ca.certificate_pem, ca.key.private_pem(), "SA KEY"};
    write("backup", identity);
  }
  ~restore_cluster_test() override {
    for (auto& made : instances) fs::remove("/run/troupe/" + made + ".json");
  }
  void write(const std::string& name, const policies::joining::cluster_identity& who, const std::string& lineage = "") {
    storage::backup::writer w({1'700'000'000, encode(who)});
    auto put = [&, at = mvcc::revision(1)](const std::string& key, const std::string& value) mutable {
      ++at;
      w.add(mvcc::key_value{key, at, at, 1, 0, mvcc::make_bytes(value)});
    };
    w.add(storage::backup::shard{0, 50});
    put("/registry/configmaps/default/c", "{}");
    put("/registry/leases.coordination.k8s.io/kube-node-lease/host2", "{}");
    for (auto* node : {"host1", "host2", "host3"}) put(std::string("/registry/nodes/") + node, "{}");
    if (!lineage.empty()) put(std::string(policies::cluster::backup_lineage_key), lineage);
    auto node = [&](std::uint64_t id, bool control_plane) {
      node_record record{.id = id, .name = "host" + std::to_string(id), .control_plane = control_plane,
                         .pod_cidr = "10.200." + std::to_string(id - 1) + ".0/24"};
      if (id == 2) record.place(policies::cluster::trusted_components);
      put(policies::cluster::node_record_key(id), encode(record));
    };
    node(1, true), node(2, true), node(3, false);
    put("/troupe/shards", shard_map);
    w.add(storage::backup::shard{2, 70});
    w.add(mvcc::key_value{"/registry/pods/default/p", 60, 70, 3, 0, mvcc::make_bytes("{}")});
    w.end();
    store::test::write(dir / name, w.take());
  }
  int restore(snapshot_settings s) {
    if (s.file.empty()) s.file = dir / "backup";
    out.str(""), err.str("");
    auto code = restore_snapshot(s, 1'800'000'000, out, err);
    if (auto made = load_instance(s.data_dir)) instances.insert(made->instance);
    return code;
  }
  /// All keys of a shard without their prefix, and its newest revision.
  std::string content(const std::string& path) {
    actors::store::store_config c;
    c.path = path;
    auto files = actors::store::open_shard(c);
    if (!files) return files.error().text();
    std::string all;
    auto found = (*files)->state->range({.keys = mvcc::key_range::prefix("")});
    for (auto& kv : found->kvs)
      all += kv->key.substr(kv->key.find('/', 1)) + "@" + std::to_string(kv->mod_revision) + " ";
    return all + std::to_string((*files)->state->current());
  }
  mvcc::revision revision_of(const std::string& path) {
    const auto all = content(path);
    return std::stoll(all.substr(all.rfind(' ')));
  }
  store::test::scratch dir;
  std::set<std::string> instances;
  policies::joining::cluster_identity identity;
  std::ostringstream out, err;
};

TEST_F(restore_cluster_test, makes_the_first_node_of_a_new_cluster) {
  ASSERT_EQ(restore({.data_dir = dir / "new", .node_name = "host1", .revisions_ahead = 1000}), 0) << err.str();
  EXPECT_EQ(content(dir / "new/store"), "/configmaps/default/c@2 /nodes/host1@4 /nodes/host3@6 " + records +
                                          "/shards@10 1050");
  EXPECT_EQ(content(dir / "new/store-2"), "/pods/default/p@70 1070");
  auto made = load_instance(dir / "new");
  ASSERT_TRUE(made.has_value()) << made.error();
  EXPECT_EQ(made->cluster_id, "the-cluster");
  EXPECT_EQ(made->node_id, 1U);
  EXPECT_EQ(made->node_name, "host1");
  EXPECT_EQ(made->pod_cidr, "10.200.0.0/24");
  EXPECT_EQ(made->service_cidr, "10.97.0.0/16");
  EXPECT_EQ(store::test::read(dir / "new/pki/ca.crt"), identity.authority);
  EXPECT_EQ(store::test::read(dir / "new/pki/sa.key"), "SA KEY");
  for (auto* secret : {"new/pki/ca.key", "new/pki/sa.key"})
    EXPECT_EQ(fs::status(dir / secret).permissions(), fs::perms::owner_read | fs::perms::owner_write);
  auto nodes = policies::cluster::decode_nodes(store::test::read(dir / "new/roster.json"));
  ASSERT_TRUE(nodes.has_value() && nodes->size() == 3);
  EXPECT_TRUE(!(*nodes)[0].removed && (*nodes)[1].removed && !(*nodes)[2].removed);
  EXPECT_FALSE(fs::exists(dir / "new/restoring"));
  EXPECT_NE(out.str().find("troupe up --data-dir " + dir / "new"), std::string::npos) << out.str();
  EXPECT_NE(out.str().find("differs from the backup: host2\n"), std::string::npos) << out.str();
}

TEST_F(restore_cluster_test, each_restore_starts_a_child_of_the_lineage_in_the_backup) {
  const auto restore_into = [&](const std::string& name) {
    EXPECT_EQ(restore({.data_dir = dir / name, .node_name = "host1"}), 0) << err.str();
    actors::store::store_config config;
    config.path = dir / name + "/store";
    const auto files = actors::store::open_shard(config).value();
    const auto found = files->state->range({.keys = {std::string(policies::cluster::backup_lineage_key), {}}});
    return policies::cluster::backup_lineage::decode(*found->kvs.at(0)->value).value();
  };
  const auto first = restore_into("first");
  EXPECT_EQ(first.ancestors, std::vector<std::string>{"initial"});
  EXPECT_NE(out.str().find("backup lineage " + first.id), std::string::npos) << out.str();
  EXPECT_NE(restore_into("sibling").id, first.id);
  write("backup", identity, first.encode());
  EXPECT_EQ(restore_into("child").ancestors, (std::vector<std::string>{first.id, "initial"}));
}

TEST_F(restore_cluster_test, restores_of_one_backup_at_one_time_never_start_at_the_same_revision) {
  mvcc::revision previous = 0;
  for (int round = 0; round < 3; ++round) {
    ASSERT_EQ(restore({.data_dir = dir / "d", .node_name = "host1", .replace = round > 0}), 0) << err.str();
    const auto first = revision_of(dir / "d/store");
    EXPECT_GE(first, previous + 1'000'000'000);
    EXPECT_EQ(revision_of(dir / "d/store-2"), first);
    previous = first;
  }
  for (const auto* host : {"second", "third"})
    ASSERT_EQ(restore({.data_dir = dir / host, .node_name = "host1"}), 0) << err.str();
  EXPECT_NE(revision_of(dir / "second/store"), revision_of(dir / "third/store"));
}

TEST_F(restore_cluster_test, can_put_all_into_one_shard_where_the_map_of_shards_counts_no_more) {
  ASSERT_EQ(restore({.data_dir = dir / "new", .node_name = "host1", .revisions_ahead = 1, .one_shard = true}), 0);
  EXPECT_EQ(content(dir / "new/store"), "/configmaps/default/c@2 /nodes/host1@4 /nodes/host3@6 /pods/default/p@70 " +
                                          records + "71");
  EXPECT_FALSE(fs::exists(dir / "new/store-2"));
}

TEST_F(restore_cluster_test, a_node_that_replaces_a_dedicated_host_runs_no_pods) {
  ASSERT_EQ(restore({.data_dir = dir / "new", .node_name = "host2"}), 0) << err.str();
  const auto made = load_instance(dir / "new");
  ASSERT_TRUE(made.has_value()) << made.error();
  EXPECT_FALSE(made->worker);
  EXPECT_TRUE(made->components().has_all(policies::cluster::control_plane_components));
}

TEST_F(restore_cluster_test, a_host_with_another_name_is_another_node) {
  ASSERT_EQ(restore({.data_dir = dir / "new", .node_name = "fresh"}), 0) << err.str();
  auto found = content(dir / "new/store");
  EXPECT_EQ(found.find("/nodes/host1"), std::string::npos) << found;
  EXPECT_NE(found.find("/nodes/00000000000000010004@"), std::string::npos) << found;
  EXPECT_GE(revision_of(dir / "new/store"), 1'000'000'070);
  auto made = load_instance(dir / "new");
  ASSERT_TRUE(made.has_value()) << made.error();
  EXPECT_EQ(made->node_id, 10'004U) << "the first node's certificate is good until it expires";
  EXPECT_TRUE(made->founder);
  EXPECT_NE(out.str().find("troupe up --data-dir " + dir / "new"), std::string::npos) << out.str();
}

TEST_F(restore_cluster_test, the_directory_of_a_node_keeps_what_it_has_but_its_store) {
  ASSERT_EQ(restore({.data_dir = dir / "d", .node_name = "host1", .revisions_ahead = 1}), 0) << err.str();
  store::test::write(dir / "d/images", "x");
  EXPECT_EQ(restore({.data_dir = dir / "d"}), 1);
  EXPECT_NE(err.str().find("move the store aside with --replace"), std::string::npos) << err.str();
  ASSERT_EQ(restore({.data_dir = dir / "d", .revisions_ahead = 5, .replace = true}), 0) << err.str();
  EXPECT_TRUE(content(dir / "d/store").ends_with(" 55"));
  EXPECT_TRUE(content(dir / "d/replaced-20270115T080000Z/store").ends_with(" 51"));
  EXPECT_TRUE(content(dir / "d/replaced-20270115T080000Z/store-2").ends_with(" 71"));
  EXPECT_EQ(store::test::read(dir / "d/images"), "x");
  EXPECT_EQ(restore({.data_dir = dir / "d", .node_name = "other", .replace = true}), 1);
  EXPECT_NE(err.str().find("belongs to node host1"), std::string::npos) << err.str();
  {
    auto running = data_dir_lock::take(dir / "d");
    EXPECT_EQ(restore({.data_dir = dir / "d", .replace = true}), 1);
    EXPECT_NE(err.str().find("a cluster is running in"), std::string::npos) << err.str();
  }
  identity.settings.id = "another";
  write("foreign", identity);
  EXPECT_EQ(restore({.file = dir / "foreign", .data_dir = dir / "d", .replace = true}), 1);
  EXPECT_NE(err.str().find("belongs to another cluster (the-cluster, but the backup is from another)"),
            std::string::npos);
  EXPECT_TRUE(content(dir / "d/store").ends_with(" 55")) << "nothing of it was touched";
}

TEST_F(restore_cluster_test, without_the_right_keys_nothing_begins) {
  auto keys = identity;
  identity.authority_key = identity.service_account_key = "";
  write("without", identity);
  snapshot_settings s{.file = dir / "without", .data_dir = dir / "new", .node_name = "host1"};
  EXPECT_EQ(restore(s), 1);
  EXPECT_NE(err.str().find("with --pki"), std::string::npos) << err.str();
  EXPECT_FALSE(fs::exists(dir / "new"));
  s.pki = dir / "kept";
  fs::create_directories(s.pki);
  auto other = certificates::make_authority("other", {std::chrono::system_clock::now()}, certificates::system_random());
  store::test::write(dir / "kept/ca.crt", other->certificate_pem);
  store::test::write(dir / "kept/ca.key", keys.authority_key);
  store::test::write(dir / "kept/sa.key", "SA KEY");
  EXPECT_EQ(restore(s), 1);
  EXPECT_NE(err.str().find("does not match the cluster in the backup"), std::string::npos) << err.str();
  EXPECT_FALSE(fs::exists(dir / "new"));
  store::test::write(dir / "kept/ca.crt", keys.authority);
  ASSERT_EQ(restore(s), 0) << err.str();
  EXPECT_EQ(store::test::read(dir / "new/pki/ca.key"), keys.authority_key);
}

} // namespace
} // namespace troupe::tools::backup
