#pragma once
#include "tools/kubectl/command.hpp"

/// What the files of the verbs have for each other.
namespace troupe::tools::kubectl {

void add_get(commands& to);
void add_create(commands& to);
void add_generators(commands& to);
void add_access_generators(commands& to);
void add_apply(commands& to);
void add_delete(commands& to);
void add_edit(commands& to);
void add_change(commands& to);
void add_set(commands& to);
void add_rollout(commands& to);
void add_wait(commands& to);
void add_logs(commands& to);
void add_exec(commands& to);
void add_copy(commands& to);
void add_port_forward(commands& to);
void add_run(commands& to);
void add_debug(commands& to);
void add_nodes(commands& to);
void add_top(commands& to);
void add_events(commands& to);
void add_explain(commands& to);
void add_auth(commands& to);
void add_config(commands& to);
void add_cluster(commands& to);
void add_completion(commands& to);
void add_certificate(commands& to);
void add_reconcile(commands& to);
void add_proxy(commands& to);
void add_plugin(commands& to);
void add_kuberc(commands& to);

/// Replaces this process with the plugin that has the longest name of at least `words_min` words, if there is one.
void exec_plugin(const words& line, std::size_t words_min);
/// Reads the kuberc that the command line or the environment selects. Returns null if there is none.
[[nodiscard]] json::value load_preferences(const words& line, std::string& log_line);

/// Makes --kustomize count as --filename, and saves the command line for --record before a command changes it.
void resolve_shared_flags(session& s);
/// With --record, sets the change-cause annotation.
void record_command(const session& s, json::value& object);
/// Opens the objects in the user's editor and passes the saved objects to `store`. If that throws, the editor reopens.
void edit_objects(session& s, const json::array& objects, const std::function<void(json::value&)>& store);
/// Fails unless the text is a valid image reference.
void check_image(const std::string& image);
/// Returns the subjects of --user, --group and --serviceaccount. Call it before the session reads the kubeconfig.
[[nodiscard]] json::array subjects_of_flags(session& s);

/// An object with the name that is the command's only operand.
[[nodiscard]] json::value new_object(session& s, std::string_view api_version, std::string_view kind);
/// Creates and prints an object that a command has made, and gives what the server has made of it.
item create_generated(session& s, json::value object, std::string_view manager = "kubectl-create", bool quiet = false);
/// Returns an integer if the text is one, as a port or a count can be.
[[nodiscard]] json::value number_or_name(const std::string& text);
/// A map of "key=value" words; `what` is for the message about another word.
[[nodiscard]] json::object map_of(const words& pairs, std::string_view what);
/// The object with --overrides.
[[nodiscard]] json::value overridden(session& s, json::value object);

/// By --cascade and --grace-period. False if the object is still there.
bool delete_item(session& s, const item& what);
void await_deletion(session& s, const item& what, deadline until);
/// `pod "web" deleted`
void tell_deleted(session& s, const item& what);

/// Client-side or server-side, by the flags. Leaves the result in the item and says what was done: "created".
std::string apply_item(session& s, item& what);

/// The path of the pod's spec in an object that has or makes pods.
[[nodiscard]] std::string pod_spec_path(const item& what);
/// All pods of a workload or Service, the most useful first; the pod itself.
[[nodiscard]] std::vector<item> pods_of(session& s, const item& what);
/// That of --container, or the default one, which is told unless --quiet.
[[nodiscard]] std::string container_of(session& s, const item& pod);
/// Its spec or its status, by name, among all three kinds.
[[nodiscard]] view find_container(view pod, const std::string& name, bool status = false);

struct remote_process {
  std::string container;
  words command{};            ///< none: attach
  int input = -1, output = 1; ///< descriptors; -1: no input
  bool terminal = false;
};
struct remote_exit : failure {
  explicit remote_exit(int exit_code)
      : failure(verbatim(fmt::format("command terminated with exit code {}", exit_code), exit_code)) {}
};
/// Runs the process until it exits. Throws `remote_exit` if its exit code is not 0.
void run_remote(session& s, const item& pod, const remote_process& what);
/// With --stdin and --tty as far as the container has them.
void attach_to(session& s, const item& pod, const std::string& container);
/// Waits until the container has started, and attaches; the log stands in for one that has ended.
void attach_when_started(session& s, item& pod, const std::string& container);

} // namespace troupe::tools::kubectl
