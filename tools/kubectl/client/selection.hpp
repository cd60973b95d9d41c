#pragma once
#include "tools/kubectl/client/session.hpp"

namespace troupe::tools::kubectl {

/// An object that a command is about, or without a name all of a type that the selectors take.
struct item {
  resource_type type;
  std::string ns{}, name{};
  std::string source{}; ///< the file that it is from
  json::value object{};

  [[nodiscard]] view operator[](std::string_view field) const { return view(object)[field]; }
  /// Throws for a name that cannot be part of a path.
  [[nodiscard]] std::string path(std::string_view subresource = {}) const;
  /// "deployment.apps/web"
  [[nodiscard]] std::string title() const { return type.kind_name() + "/" + name; }
};

/// Returns the text of the field at `path` in each item of a list.
[[nodiscard]] words texts_at(view list, std::string_view path);

/// Of a type that every server has, without discovery: `builtin("apps/v1", "ReplicaSet")`.
[[nodiscard]] resource_type builtin(std::string_view api_version, std::string_view kind, bool namespaced = true);

struct manifest {
  std::string source;
  json::value object;
};
/// What --filename names: files, folders, URLs and standard input.
[[nodiscard]] std::vector<manifest> read_named_files(session& s);
/// The same with types and namespaces. Objects for which there are none are noted as failures.
[[nodiscard]] std::vector<item> file_items(session& s);

/// What --filename and "TYPE[,TYPE] [NAME…]" or "TYPE/NAME…" name; nothing is fetched. `lists`: a type alone means
/// all its objects, also without --all or a selector.
[[nodiscard]] std::vector<item> named_items(session& s, const words& operands, bool lists = false);
/// The same as the server has them now (with --local: as the files have them). What is missing is noted as a failure.
[[nodiscard]] std::vector<item> live_items(session& s, const words& operands, bool lists = false);
/// Like `live_items`, but takes the objects of files as they are: the server need not have them.
[[nodiscard]] std::vector<item> given_items(session& s, const words& operands);
/// "TYPE/NAME", or the name of a pod.
[[nodiscard]] item one_item(session& s, const std::string& word);

/// The path of a list with the command's selectors.
[[nodiscard]] std::string list_path(session& s, const item& list);
/// All pages of a List or Table as one.
[[nodiscard]] json::value read_pages(session& s, const api_request& first);
/// The objects at that path of a list, each with its apiVersion and kind.
[[nodiscard]] std::vector<item> list_items(session& s, const resource_type& type, const std::string& path);
/// Those that a selector of labels and one of fields take.
[[nodiscard]] std::vector<item> select_items(session& s, const resource_type& type, const std::string& ns,
                                             const std::string& labels, const std::string& fields = {});
/// Those of a type that the object selects and controls.
[[nodiscard]] std::vector<item> owned_items(session& s, const item& owner, const resource_type& type);

/// Calls `take` with the type and object of each event until it says false. Goes on where a watch has ended; a
/// revision that is gone is thrown. False if the time was up before.
bool watch(session& s, const api_request& list, std::string revision, deadline until,
           const std::function<bool(const std::string&, view)>& take);
/// Follows one object until `done` holds for it; it is null while there is none. False if the time was up before.
/// Like client-go's reflector, it retries while the server is unreachable, overloaded or failing.
bool wait_until(session& s, const item& what, deadline until, const std::function<bool(view)>& done);

} // namespace troupe::tools::kubectl
