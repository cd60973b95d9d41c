#include "policies/apiserver/interface/missing.hpp"
#include "policies/apiserver/validation/field_path.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::coverage {

namespace {

namespace json = api::json;
using validation::field_path;

/// The paths of the table as a tree, so that looking at an object costs a look at the members that some path begins
/// with.
struct branch {
  std::string_view name; ///< "[]": the elements of a list
  std::vector<const missing*> ends;
  std::vector<branch> below;

  branch& child(std::string_view wanted) {
    auto found = std::find_if(below.begin(), below.end(), [&](auto& b) { return b.name == wanted; });
    return found != below.end() ? *found : below.emplace_back(branch{wanted, {}, {}});
  }
};

/// "spec.containers[].image" as spec, containers, [], image.
std::vector<std::string_view> names_of(std::string_view path) {
  std::vector<std::string_view> out;
  while (!path.empty()) {
    auto end = path.starts_with("[]") ? 2 : std::min(path.find_first_of(".["), path.size());
    out.push_back(path.substr(0, end));
    path.remove_prefix(end + (path.substr(end).starts_with('.') ? 1 : 0));
  }
  return out;
}

void grow(branch& root, const missing& m) {
  auto names = names_of(m.path);
  auto containers = std::find(names.begin(), names.end(), "containers");
  // What holds for a container holds for those of the other lists.
  for (std::string_view list : {"containers", "initContainers", "ephemeralContainers"}) {
    if (containers != names.end()) *containers = list;
    auto* at = &root;
    for (auto name : names)
      at = &at->child(name);
    at->ends.push_back(&m);
    if (containers == names.end()) return;
  }
}

struct tree_of_kind {
  std::string_view kind;
  branch root;
};

const std::vector<tree_of_kind>& trees() {
  static const auto out = [] {
    std::vector<tree_of_kind> all;
    for (auto& m : all_missing()) {
      auto found = std::find_if(all.begin(), all.end(), [&](auto& t) { return t.kind == m.kind; });
      if (found == all.end()) found = all.insert(all.end(), tree_of_kind{m.kind, {}});
      grow(found->root, m);
    }
    return all;
  }();
  return out;
}

const branch* tree_of(std::string_view kind) {
  for (auto& t : trees())
    if (t.kind == kind) return &t.root;
  return nullptr;
}

/// Collects every place of an object that the table speaks of.
class search {
public:
  void at(const branch& b, const field_path& here, const json::object& body) {
    for (auto& next : b.below)
      if (auto* member = body.if_contains(next.name); member && !member->is_null())
        value(next, here / next.name, *member);
  }
  std::vector<finding> take() { return std::move(out_); }

private:
  void value(const branch& b, const field_path& here, const json::value& found) {
    for (auto* m : b.ends)
      if (!m->when || m->when(found)) out_.push_back({m, here.text(), &found});
    if (auto* object = found.if_object()) return at(b, here, *object);
    auto* list = found.if_array();
    if (!list || b.below.empty()) return;
    // Only elements follow a list.
    for (std::size_t i = 0; i < list->size(); ++i)
      value(b.below.front(), here[i], (*list)[i]);
  }

  std::vector<finding> out_;
};

std::vector<finding> every_place(std::string_view kind, const json::object& body) {
  constexpr field_path top;
  std::vector<finding> out;
  if (auto* tree = tree_of(kind)) {
    search s;
    s.at(*tree, top, body);
    out = s.take();
  }
  std::string_view at;
  auto* pods = template_of(kind, body, at);
  static const auto* pod_tree = tree_of("Pod");
  if (!pods || !pod_tree) return out;
  search s;
  s.at(*pod_tree, field_path(at), *pods);
  for (auto& f : s.take())
    out.push_back(std::move(f));
  return out;
}

bool is_among(const std::vector<finding>& list, const missing& what) {
  return std::any_of(list.begin(), list.end(), [&](auto& f) { return f.what == &what; });
}

} // namespace

const json::object* template_of(std::string_view kind, const json::object& body, std::string_view& at) {
  if (kind == "CronJob") {
    at = "spec.jobTemplate.spec.template";
    return api::object_at(body, {"spec", "jobTemplate", "spec", "template"});
  }
  if (kind == "PodTemplate") {
    at = "template";
    return api::object_at(body, {"template"});
  }
  constexpr std::string_view kinds[] = {"Deployment", "ReplicaSet", "StatefulSet",
                                        "DaemonSet",  "Job",        "ReplicationController"};
  if (std::find(std::begin(kinds), std::end(kinds), kind) == std::end(kinds)) return nullptr;
  at = "spec.template";
  return api::object_at(body, {"spec", "template"});
}

std::string finding::text() const { return fmt::format("{}: {}", at, what->here); }

std::vector<finding> missing_for(std::string_view kind, const json::object& body) {
  std::vector<finding> out;
  for (auto& f : every_place(kind, body))
    if (!f.what->warning_only && !is_among(out, *f.what)) out.push_back(std::move(f));
  return out;
}

std::vector<std::string> told_on_write(std::string_view kind, const json::object& body, const json::object* old) {
  auto all = every_place(kind, body);
  std::vector<finding> known, news;
  if (old && !all.empty()) known = every_place(kind, *old);
  for (auto& f : all) {
    bool again = std::any_of(known.begin(), known.end(),
                             [&](auto& k) { return k.what == f.what && api::semantically_equal(*f.value, *k.value); });
    if (!again && !is_among(news, *f.what)) news.push_back(std::move(f));
  }
  std::vector<std::string> out;
  for (auto& f : news)
    out.push_back(f.text());
  return out;
}

} // namespace troupe::policies::coverage
