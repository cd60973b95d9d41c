#include "tools/kubectl/client/session.hpp"
#include "actors/process/version.hpp"
#include "policies/framework/command_error.hpp"
#include "tools/local_cluster/spec.hpp"
#include <algorithm>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::tools::kubectl {

using actors::cluster::version_document;

namespace {

bool is_recent(const std::string& path) {
  constexpr auto cache_life = 6h;
  struct stat file{};
  return ::stat(path.c_str(), &file) == 0 &&
         now().time_since_epoch() - std::chrono::seconds(file.st_mtime) < cache_life;
}

/// For servers without aggregated discovery: the lists to ask for, each group's preferred version first.
words version_paths(view root) {
  words out;
  for (const auto& version : root["versions"].texts())
    out.push_back("/api/" + version);
  for (const auto group : root["groups"].items()) {
    out.push_back("/apis/" + group["preferredVersion.groupVersion"].text());
    for (const auto version : group["versions"].items())
      if (auto path = "/apis/" + version["groupVersion"].text(); !contains(out, path)) out.push_back(path);
  }
  return out;
}

/// Lets --cluster name a local cluster, as in other commands. A cluster of that name in the kubeconfig has priority.
arguments with_local_cluster(arguments flags, const std::string& last_resort) {
  const auto name = flags.text("cluster");
  if (name.empty() || flags.given("kubeconfig") || flags.given("context")) return flags;
  const auto config = merge_configs(read_configs(flags, last_resort), true);
  if (view(config)["clusters"].item_with("name", name)) return flags;
  try {
    if (!contains(local_cluster::cluster_names(), name)) return flags;
    flags.set("kubeconfig", local_cluster::load_spec(name).admin_kubeconfig());
  } catch (const command_error& unreadable) {
    fail("--cluster {}: {}", name, unreadable.what());
  }
  flags.set("cluster", "");
  return flags;
}

} // namespace

const chosen_context& session::context() {
  if (context_) return *context_;
  if (const auto named = flags.text("kubeconfig"); !named.empty() && !path_exists(named))
    fail("stat {}: no such file or directory", named);
  const auto selection = with_local_cluster(flags, last_resort);
  auto chosen = choose_context(merge_configs(read_configs(selection, last_resort), true), selection);
  complete_from_pod(chosen);
  chosen.preferences = preferences;
  chosen.stdin_in_use = contains(flags.all("filename"), "-") || contains(flags.all("env"), "-");
  if (has(chosen.ns, "/") || has(chosen.ns, "%") || has(chosen.ns, "?") || chosen.ns == "." || chosen.ns == "..")
    fail("invalid namespace {}", quote(chosen.ns));
  return context_.emplace(std::move(chosen));
}

std::chrono::milliseconds session::request_timeout() const {
  const auto limit = flags.text("request-timeout", "0");
  if (const auto timeout = parse_duration(parse_integer(limit) ? limit + "s" : limit)) return *timeout;
  fail("Invalid timeout value {}: use a number of seconds, or a number with a unit (1s, 2m, 3h)", quote(limit));
}

void session::log(int level, std::string_view line) const {
  if (flags.integer("v", 0) >= level) write_log(line);
}

connection& session::server() {
  if (server_) return *server_;
  const auto plugin = view(context().user)["exec"];
  if (plugin["apiVersion"] == "client.authentication.k8s.io/v1" && plugin["interactiveMode"] == "")
    fail("interactiveMode must be specified for {} to use exec authentication plugin", context().user_name);
  const view cluster = context().cluster;
  if (cluster["proxy-url"] != "") fail("the cluster has a proxy-url, which this client does not support");
  if (cluster["insecure-skip-tls-verify"] == "true" &&
      (cluster["certificate-authority"] != "" || cluster["certificate-authority-data"] != ""))
    fail("specifying a root certificates file with the insecure flag is not allowed");
  auto opened = std::make_unique<connection>([this] { return endpoint_of(context()); }, request_timeout());
  opened->verbosity = flags.integer("v", 0);
  if (flags.on("match-server-version")) {
    const auto theirs = view(opened->get("/version"))["gitVersion"].text();
    const auto ours = view(parse_json(version_document()))["gitVersion"].text();
    if (theirs != ours)
      throw failure::verbatim(fmt::format("error: server version ({}) differs from client version ({})", theirs, ours));
  }
  server_ = std::move(opened);
  return *server_;
}

resource_types session::discover() {
  resource_types out;
  for (const auto* root : {"/api", "/apis"}) {
    const auto answer = server().ask(
        {.method = "GET",
         .path = root,
         .accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,"
                   "application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList,application/json"});
    read_discovery(answer, out);
    for (const auto& path : version_paths(answer)) {
      try {
        read_discovery(server().get(path), out);
      } catch (const failure& why) { // An extension that is down must not take the others along.
        remark("Warning: couldn't get resource list for {}: {}\n", path, why.message);
      }
    }
  }
  return out;
}

const resource_types& session::types(bool fresh) {
  if (types_fresh_ || (!fresh && !types_.empty())) return types_;
  auto name = cut(view(context().cluster)["server"].text(), "://").second;
  std::replace_if(name.begin(), name.end(), [](unsigned char c) { return std::isalnum(c) == 0 && c != '.'; }, '_');
  const auto folder =
      flags.text("cache-dir", or_else(environment("KUBECACHEDIR"), environment("HOME") + "/.kube/cache"));
  const auto file = folder + "/troupe/" + name;
  const bool cached = !folder.empty() && !name.empty();
  if (!fresh && cached && is_recent(file) && ::access(file.c_str(), R_OK) == 0) types_ = read_types(read_file(file));
  if (!fresh && !types_.empty()) return types_;
  types_ = discover();
  types_fresh_ = true;
  try {
    if (cached) write_file(file, types_text(types_));
  } catch (const failure&) { // NOLINT(bugprone-empty-catch): without a home, each run asks the server.
  }
  return types_;
}

resource_type session::type_named(std::string_view word) {
  for (const bool fresh : {false, true}) {
    const auto* found = find_resource(types(fresh), word);
    if (found == nullptr) continue;
    if (contains(found->short_names, word))
      for (const auto& other : preferred_versions(types_))
        if (other.plural != found->plural && contains(other.short_names, word))
          remark("Warning: short name {} could also match lower priority resource {}\n", quote(word),
                 other.resource_name());
    return *found;
  }
  fail("the server doesn't have a resource type {}", quote(cut(word, ".").first));
}

std::optional<resource_type> session::type_of(std::string_view api_version, std::string_view kind) {
  for (const bool fresh : {false, true})
    if (const auto* found = find_kind(types(fresh), api_version, kind)) return *found;
  return std::nullopt;
}

dry_run session::dry() const {
  const auto value = flags.text("dry-run", "none");
  if (value == "none" || value == "false") return dry_run::none;
  if (value == "client" || value == "true") return dry_run::client;
  if (value != "server") fail(R"(Invalid dry-run value ({}). Must be "none", "server", or "client".)", value);
  return dry_run::server;
}

std::string session::write_path(const std::string& path, std::string_view manager, bool validated) const {
  auto out = with_query(with_query(path, "dryRun", dry() == dry_run::server ? "All" : ""), "fieldManager",
                        flags.text("field-manager", manager));
  if (!validated) return out;
  const auto level = flags.text("validate", "strict");
  if (!contains({"true", "strict", "warn", "false", "ignore"}, level))
    fail("invalid - validate option {}; must be one of: strict (or true), warn, ignore (or false)", quote(level));
  return with_query(out, "fieldValidation",
                    level == "warn"                        ? "Warn"
                    : level == "true" || level == "strict" ? "Strict"
                                                           : "Ignore");
}

void session::attempt(const std::function<void()>& step) {
  try {
    step();
  } catch (const failure& why) {
    if (why.bare) throw; // The server is out of reach, for the next object as well.
    failures.push_back(why);
  }
}

void session::misuse(const std::string& what) const {
  fail("{}\nSee 'kubectl {} -h' for help and examples", what, command);
}

} // namespace troupe::tools::kubectl
