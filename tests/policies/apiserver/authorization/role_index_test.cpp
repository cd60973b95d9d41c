#include "policies/apiserver/authorization/role_index.hpp"
#include "objects.hpp"
#include <gtest/gtest.h>
#include <map>
#include <random>
#include <set>

namespace troupe::policies::authorization {

namespace {

const std::string reader = role("'name':'reader'", "'get'", "'pods'");
constexpr const char* everywhere = "clusterrolebindings";

attributes get_pods(std::string ns, user who) {
  return {.who = std::move(who), .verb = "get", .resource = "pods", .ns = std::move(ns)};
}
std::string found(const role_index& index, const attributes& request) {
  auto grant = index.find(request);
  return grant ? grant->text() : "";
}

TEST(role_index, a_binding_reaches_its_subjects_in_its_namespace) {
  auto index = index_of({{"clusterroles", reader},
                         {"rolebindings", binding("'name':'b','namespace':'n'", "ClusterRole", "reader",
                                                  "{'kind':'User','name':'u'},{'kind':'Group','name':'g'},"
                                                  "{'kind':'ServiceAccount','name':'s'},"
                                                  "{'kind':'ServiceAccount','name':'t','namespace':'o'}")}});
  const std::string start = R"(RBAC: allowed by RoleBinding "b/n" of ClusterRole "reader" to )";
  struct {
    const char* name;
    user who;
    std::string subject;
  } cases[] = {{"a user", {"u", "", {}}, R"(User "u")"},
               {"a member of a group", {"v", "", {"f", "g"}}, R"(Group "g")"},
               {"an account of the same namespace", {"system:serviceaccount:n:s", "", {}}, R"(ServiceAccount "s/n")"},
               {"an account of another one", {"system:serviceaccount:o:t", "", {}}, R"(ServiceAccount "t/o")"},
               {"a namesake elsewhere", {"system:serviceaccount:o:s", "", {}}, ""},
               {"a user called like a group", {"g", "", {}}, ""}};
  for (auto& c : cases) {
    EXPECT_EQ(found(index, get_pods("n", c.who)), c.subject.empty() ? "" : start + c.subject) << c.name;
    EXPECT_EQ(found(index, get_pods("m", c.who)), "") << c.name;
    EXPECT_EQ(found(index, get_pods("", c.who)), "") << c.name << ": nothing at the cluster scope";
  }
}

TEST(role_index, a_cluster_binding_counts_everywhere_and_for_paths) {
  auto index = index_of({{"clusterroles", "{'metadata':{'name':'all'},'rules':[{'verbs':['*'],'apiGroups':['*'],"
                                          "'resources':['*']},{'verbs':['get'],'nonResourceURLs':['/logs/*']}]}"},
                         {everywhere, binding("'name':'b'", "ClusterRole", "all", "{'kind':'User','name':'u'}")}});
  const user who{"u", "", {}};
  const std::string expected = R"(RBAC: allowed by ClusterRoleBinding "b" of ClusterRole "all" to User "u")";
  for (auto* ns : {"", "n"}) EXPECT_EQ(found(index, get_pods(ns, who)), expected);
  EXPECT_EQ(found(index, {.who = who, .verb = "get", .path = "/logs/x"}), expected);
  EXPECT_EQ(found(index, {.who = who, .verb = "get", .path = "/metrics"}), "");
}

TEST(role_index, a_role_of_a_namespace_is_not_one_of_the_cluster) {
  auto index = index_of({{"roles", role("'name':'reader','namespace':'n'", "'get'", "'pods'")},
                         {"rolebindings", binding("'name':'b','namespace':'m'", "Role", "reader",
                                                  "{'kind':'User','name':'u'}")},
                         {everywhere, binding("'name':'c'", "Role", "reader", "{'kind':'User','name':'u'}")}});
  EXPECT_EQ(found(index, get_pods("n", {"u", "", {}})), "");
  EXPECT_EQ(found(index, get_pods("m", {"u", "", {}})), "");
  EXPECT_EQ(index.missing_roles({"u", "", {}}, "m"),
            "RBAC: role.rbac.authorization.k8s.io \"reader\" not found")
    << "both bindings miss a role of that name, which is said once";
  EXPECT_TRUE(index.rules_of("Role", "n", "reader"));
  EXPECT_FALSE(index.rules_of("Role", "m", "reader"));
  EXPECT_FALSE(index.rules_of("ClusterRole", "n", "reader"));
}

TEST(role_index, follows_changes_of_roles_and_bindings_in_any_order) {
  role_index index;
  auto put = [&](std::string_view resource, const std::string& text) {
    index.put(resource, *api::object::make(document(text)));
  };
  const attributes request = get_pods("n", {"u", "", {}});
  put(everywhere, binding("'name':'b'", "ClusterRole", "reader", "{'kind':'User','name':'u'}"));
  EXPECT_EQ(index.missing_roles(request.who, "n"),
            "RBAC: clusterrole.rbac.authorization.k8s.io \"reader\" not found");
  put("clusterroles", reader);
  EXPECT_NE(found(index, request), "");
  EXPECT_EQ(index.missing_roles(request.who, "n"), "");
  put("clusterroles", role("'name':'reader'", "'list'", "'pods'"));
  EXPECT_EQ(found(index, request), "") << "the role was changed";
  put("clusterroles", reader);
  put(everywhere, binding("'name':'b'", "ClusterRole", "reader", "{'kind':'User','name':'v'}"));
  EXPECT_EQ(found(index, request), "") << "the subjects were changed";
  put(everywhere, binding("'name':'b'", "ClusterRole", "reader", "{'kind':'User','name':'u'}"));
  index.erase("clusterroles", {"", "reader"});
  EXPECT_EQ(found(index, request), "") << "the role is gone";
  put("clusterroles", reader);
  EXPECT_NE(found(index, request), "") << "it counts again without a change of the binding";
  index.erase(everywhere, {"", "b"});
  EXPECT_EQ(found(index, request), "");
  EXPECT_FALSE(index.has_binding("", "b"));
  index.erase(everywhere, {"", "b"});
}

TEST(role_index, a_type_is_forgotten_without_the_others) {
  auto index = index_of({{"clusterroles", reader},
                         {everywhere, binding("'name':'b'", "ClusterRole", "reader", "{'kind':'User','name':'u'}")},
                         {"rolebindings", binding("'name':'b','namespace':'n'", "ClusterRole", "reader",
                                                  "{'kind':'User','name':'u'}")}});
  index.clear("roles");
  index.clear(everywhere);
  EXPECT_EQ(found(index, get_pods("m", {"u", "", {}})), "");
  EXPECT_NE(found(index, get_pods("n", {"u", "", {}})), "");
  index.clear("clusterroles");
  EXPECT_EQ(found(index, get_pods("n", {"u", "", {}})), "");
}

TEST(role_index, all_rules_of_a_user_come_once_by_binding) {
  auto index = index_of({{"clusterroles", reader},
                         {"clusterroles", role("'name':'writer'", "'update'", "'pods'")},
                         {everywhere, binding("'name':'z'", "ClusterRole", "reader",
                                              "{'kind':'User','name':'u'},{'kind':'Group','name':'g'}")},
                         {everywhere, binding("'name':'a'", "ClusterRole", "writer", "{'kind':'Group','name':'g'}")}});
  std::string verbs;
  for (auto* rule : index.rules_for({"u", "", {"g"}}, "n")) verbs += rule->verbs.front() + " ";
  EXPECT_EQ(verbs, "update get ");
}

/// Whatever the order of changes, the index answers like one that was made from what is there.
TEST(role_index, is_equal_to_a_fresh_one_after_random_changes) {
  std::mt19937 random(7);
  auto draw = [&](int n) { return std::to_string(random() % static_cast<unsigned>(n)); };
  std::map<std::pair<std::string, std::string>, std::string> objects; // By type and metadata.
  role_index index;
  for (int i = 0; i < 5000; ++i) {
    bool clustered = random() % 2 == 0, is_role = random() % 2 == 0;
    auto ns = clustered ? std::string() : "n" + draw(2), name = "x" + draw(4);
    std::string resource = (clustered ? "cluster" : "") + std::string(is_role ? "roles" : "rolebindings");
    auto metadata = "'name':'" + name + "'" + (clustered ? "" : ",'namespace':'" + ns + "'");
    if (random() % 3 == 0) {
      index.erase(resource, {ns, name});
      objects.erase({resource, metadata});
      continue;
    }
    auto kind = clustered || random() % 2 == 0 ? "ClusterRole" : "Role";
    auto text = is_role ? role(metadata, "'v" + draw(3) + "'", "'pods'")
                        : binding(metadata, kind, "x" + draw(4),
                                  "{'kind':'User','name':'u" + draw(2) + "'},"
                                  "{'kind':'Group','name':'g" + draw(2) + "'}");
    index.put(resource, *api::object::make(document(text)));
    objects[{resource, metadata}] = text;
    if (i % 50 != 0) continue;
    role_index fresh;
    for (auto& [key, object] : objects) fresh.put(key.first, *api::object::make(document(object)));
    for (auto* user_name : {"u0", "u1"})
      for (auto* group : {"g0", "g1"})
        for (auto* where : {"", "n0", "n1"})
          for (auto* verb : {"v0", "v1", "v2"}) {
            attributes request{.who = {user_name, "", {group}}, .verb = verb, .resource = "pods", .ns = where};
            ASSERT_EQ(index.find(request).has_value(), fresh.find(request).has_value()) << i;
            ASSERT_EQ(index.missing_roles(request.who, where), fresh.missing_roles(request.who, where)) << i;
          }
  }
}

} // namespace

} // namespace troupe::policies::authorization
