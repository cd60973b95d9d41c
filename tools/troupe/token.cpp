#include "policies/cluster/join/token.hpp"
#include "net/certificates/files.hpp"
#include "net/discovery/secret.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/flag_group.hpp"
#include "tools/troupe/master.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/subcommands.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::tools {

namespace {

namespace json = api::json;
namespace joining = policies::joining;

struct token_settings : cluster_choice {
  std::string roles = "worker", description;
  std::chrono::seconds ttl = std::chrono::hours(24);
  std::optional<std::string> components;
  std::int64_t uses = 0;
  std::vector<std::string> ids;
  std::string out; ///< file for a discovery secret; empty: it is printed
};

int create_token(const token_settings& s) {
  const auto roles = unwrap(joining::parse_roles(s.roles));
  joining::token_wish request;
  request.control_plane = roles.control_plane;
  request.worker = roles.worker;
  if (s.components) request.components = unwrap(policies::cluster::parse_components(*s.components));
  request.ttl_seconds = s.ttl.count();
  request.uses = s.uses;
  request.description = s.description;
  const auto cluster = connect_cluster(s);
  if (!joining::is_role_placement(request.allowed()) && !unwrap(cluster->get("/troupe/v1/ca")).contains("placement"))
    return complain("--components: the API server runs a release without component placement; upgrade it first");
  const auto created = unwrap(cluster->post("/troupe/v1/tokens", joining::encode(request)));
  if (s.json()) print_document(created, s.format);
  else fmt::print("{}\n", api::string_at(created, {"joinString"}));
  return 0;
}

int list_tokens(const token_settings& s) {
  const auto found = unwrap(connect_cluster(s)->get("/troupe/v1/tokens"));
  if (s.json()) {
    print_document(found, s.format);
    return 0;
  }
  auto tokens = objects_at(found, "items");
  for (auto& token : tokens) token["roles"] = roles_cell(token);
  print_objects(tokens, {{"ID", "id"}, {"ROLES", "roles"}, {"USES-LEFT", "usesLeft", "any"},
                         {"EXPIRES", "expires", "never"}, {"DESCRIPTION", "description"}});
  return 0;
}

int delete_tokens(const token_settings& s) {
  const auto cluster = connect_cluster(s);
  json::array deleted;
  for (auto& id : s.ids) {
    if (!joining::is_token_id(id))
      return complain(fmt::format("\"{}\" is not a token ID; 'troupe token list' shows the IDs", id));
    deleted.emplace_back(unwrap(cluster->remove("/troupe/v1/tokens/" + id)));
    if (!s.json()) fmt::print("token {} deleted\n", id);
  }
  if (s.json()) print_document(json::object{{"deleted", std::move(deleted)}}, s.format);
  return 0;
}

/// Needs no cluster: the secret is given to one at its start.
int make_discovery_secret(const token_settings& s) {
  auto text = net::discovery::make_secret(net::certificates::system_random());
  if (s.out.empty()) {
    fmt::print("{}\n", text);
    return 0;
  }
  std::error_code error;
  if (std::filesystem::exists(std::filesystem::symlink_status(s.out, error)))
    return complain(
        fmt::format("{} already exists, and nodes may depend on its secret: choose another file, or delete it", s.out));
  unwrap(net::certificates::save_private(s.out, text + "\n"));
  return 0;
}

CLI::App* declare_discovery_secret(CLI::App& token, token_settings& s) {
  auto* command =
      token.add_subcommand("discovery-secret", "Create a secret that lets nodes discover the cluster on their LAN");
  command->add_option("--out", s.out, "File to create, readable only by its owner (default: standard output)");
  command->footer("Give the same secret to a control-plane node and to each node that uses --discover. A host with\n"
                  "the secret can join as a worker, and can impersonate the cluster to nodes that search for it.\n\n"
                  "Examples:\n"
                  "  troupe token discovery-secret --out /etc/troupe/discovery.secret\n"
                  "  troupe up --detach --discovery-secret-file /etc/troupe/discovery.secret\n"
                  "  troupe join --discover --discovery-secret-file /etc/troupe/discovery.secret   on another host");
  return command;
}

} // namespace

command_runner declare_token(CLI::App& app) {
  auto s = std::make_shared<token_settings>();
  auto* command = app.add_subcommand("token", "Manage the tokens that let nodes join the cluster");
  command->require_subcommand(1);
  command->footer(
      "Examples:\n  troupe token create --roles worker\n  troupe token list\n  troupe token delete bcd246xz\n"
      "  troupe token discovery-secret --out /etc/troupe/discovery.secret");

  auto* making = command->add_subcommand("create", "Create a join token and print its join string");
  declare_choice(*making, s);
  add_with_default(*making, "--roles", s->roles,
                   "Roles that the token allows: worker, control-plane, or both separated by a comma");
  making
      ->add_option("--components", s->components,
                   "Components or roles that the token allows, separated by commas. A node may run any subset of them")
      ->type_name("LIST")
      ->excludes("--roles");
  add_unit_flag(*making, "--ttl", s->ttl,
                units::durations(units::second, 0, joining::token_ttl_seconds_max * units::second),
                "How long the token is valid, such as 90s, 15m, 24h or 7d. 0 means that it never expires",
                invalid_status::failure);
  add_with_default(*making, "--uses", s->uses, "Number of nodes that can join with the token, or 0 for no limit",
                   CLI::Range(0, 1'000'000));
  making->add_option("--description", s->description, "Description to show in the token list");
  making->footer("The join string is a secret. It is shown once and stored as a hash. A host with the string can join\n"
                 "the cluster. A host that joins with an API server also receives the cluster's keys.\n\n"
                 "Examples:\n"
                 "  troupe token create\n"
                 "  troupe token create --roles control-plane,worker --ttl 1h --uses 1\n"
                 "  troupe token create --components scheduler,dns\n"
                 "  troupe token create | ssh host2 troupe join -");

  auto* listing = command->add_subcommand("list", "List valid join tokens");
  declare_choice(*listing, s);
  listing->footer("Examples:\n  troupe token list\n  troupe token list -o json");

  auto* deleting =
      command->add_subcommand("delete", "Delete join tokens. Nodes that have already joined are not affected");
  deleting->add_option("id", s->ids, "Token IDs, as shown by 'troupe token list'")->required();
  declare_choice(*deleting, s);
  deleting->footer("Examples:\n  troupe token delete bcd246xz");
  auto* secret = declare_discovery_secret(*command, *s);
  return [=]() -> std::optional<int> {
    if (*secret) return make_discovery_secret(*s);
    if (*making) return create_token(*s);
    if (*listing) return list_tokens(*s);
    if (*deleting) return delete_tokens(*s);
    return std::nullopt;
  };
}

} // namespace troupe::tools
