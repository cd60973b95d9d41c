#include "tools/kubectl/client/selection.hpp"
#include "net/http/target.hpp"
#include "policies/api/cli/manifests.hpp"
#include "policies/api/selector.hpp"
#include "policies/framework/helm_types.hpp"
#include "tools/kubectl/client/printer.hpp"
#include <algorithm>
#include <glob.h>
#include <thread>
#include <unistd.h>

namespace troupe::tools::kubectl {

namespace {

void add_manifest_files(words& to, const std::string& folder, bool recursive) {
  for (const auto& path : folder_entries(folder)) {
    if (is_folder(path)) {
      if (recursive) add_manifest_files(to, path, true);
    } else if (path.ends_with(".json") || path.ends_with(".yaml") || path.ends_with(".yml")) {
      to.push_back(path);
    }
  }
}

bool is_url(const std::string& name) { return name.starts_with("http://") || name.starts_with("https://"); }

/// Returns the paths that a --filename stands for. A name that does not exist may be a pattern.
words expand_pattern(const std::string& name) {
  if (name == "-" || is_url(name) || path_exists(name)) return words(1, name);
  glob_t found{};
  const bool matched = glob(name.c_str(), GLOB_PERIOD, nullptr, &found) == 0;
  auto out = matched ? words(found.gl_pathv, found.gl_pathv + found.gl_pathc) : words();
  globfree(&found);
  // As in kubectl, a wildcard matches hidden files, but not the entries "." and "..".
  std::erase_if(out, [](const std::string& path) { return contains({".", ".."}, path.substr(path.rfind('/') + 1)); });
  if (out.empty()) fail("the path {} does not exist", quote(name));
  return out;
}

std::string build_kustomization(const std::string& directory) {
  std::string out;
  int status = 0;
  try {
    status = run_program({"kustomize", "build", "--", directory}, {}, &out, false);
  } catch (const failure& why) {
    fail("-k needs a kustomize binary on PATH ({}); install it, or pass the built manifests with -f", why.message);
  }
  if (status != 0) fail("kustomize build {} failed with exit status {}", quote(directory), status);
  return out;
}

/// An unquoted `true` or `1` would match no selector, and --prune would then delete the live object.
void check_metadata_types(const manifest& from) {
  const auto check = [&](view value, std::string_view field) {
    if (!value || value.value().is_string()) return;
    const char* type = value.value().is_number() ? "number" : to_string(value.value().kind()).data();
    fail("unable to decode {}: json: cannot unmarshal {} into Go struct field ObjectMeta.metadata.{} of type string",
         quote(from.source), type, field);
  };
  const auto metadata = view(from.object)["metadata"];
  for (const auto* field : {"name", "namespace"})
    check(metadata[field], field);
  for (const auto* field : {"labels", "annotations"})
    for (const auto& entry : metadata[field].members())
      check(entry.second, field);
}

/// A cluster gets the CRDs of HelmChart on first use. That needs an administrator, because charts run as cluster-admin.
void create_helm_types(session& s) {
  namespace helm = policies::helm;
  const auto is_served = [&](std::string_view kind) { return s.type_of(helm::api_version, kind).has_value(); };
  if (is_served("HelmChart") || is_served("HelmChartConfig")) return;
  const auto version = s.server().get("/version");
  if (!has(view(version)["gitVersion"].text(), "troupe")) return;
  if (!contains({"apply", "create"}, s.command) || s.dry() != dry_run::none)
    return remark("Warning: to create the CRDs of HelmChart, run 'troupe import --helm-crds'\n");
  for (const auto& each : helm::definitions()) {
    const json::value definition = each;
    const auto type = builtin(view(definition)["apiVersion"].text(), view(definition)["kind"].text(), false);
    try {
      const auto created = s.server().send("POST", type.path(""), definition);
      remark("{} created\n", title_of(created));
    } catch (const failure& error) {
      if (view(error.status)["reason"] != "AlreadyExists")
        fail("cannot enable HelmCharts: {}\nAsk an administrator to run 'troupe import --helm-crds'.", error.message);
    }
  }
  for (const auto until = in(30s); std::chrono::steady_clock::now() < until; std::this_thread::sleep_for(100ms)) {
    s.expire_types();
    if (is_served("HelmChart") && is_served("HelmChartConfig")) return;
  }
}

item item_of_manifest(session& s, manifest from) {
  const view object = from.object;
  words unset;
  for (const std::string field : {"apiVersion", "kind"})
    if (object[field] == "") unset.push_back(field + " not set");
  const bool validates =
      contains({"create", "replace", "apply"}, s.command) && !contains({"false", "ignore"}, s.flags.text("validate"));
  if (!unset.empty() && !validates)
    fail("unable to decode {}: Object '{}' is missing in '{}'", quote(from.source),
         object["kind"] == "" ? "Kind" : "apiVersion", go_json(from.object));
  if (!unset.empty())
    fail("error validating {}: error validating data: {}; if you choose to ignore these errors, turn validation off "
         "with --validate=false",
         quote(from.source), unset.size() == 1 ? unset[0] : "[" + join(unset, ", ") + "]");
  const auto version = object["apiVersion"].text(), kind = object["kind"].text();
  const auto name = object["metadata.name"].text(), ns = object["metadata.namespace"].text();
  if (s.flags.on("local")) return {builtin(version, kind), ns, name, from.source, std::move(from.object)};
  if (version == policies::helm::api_version) create_helm_types(s);
  const auto type = s.type_of(version, kind);
  if (!type)
    fail("resource mapping not found for name: {} namespace: {} from {}: no matches for kind {} in version {}\n"
         "ensure CRDs are installed first",
         quote(name), quote(ns), quote(from.source), quote(kind), quote(version));
  item out{*type, type->namespaced ? or_else(ns, s.ns()) : "", name, from.source, std::move(from.object)};
  if (type->namespaced && s.flags.text("namespace", out.ns) != out.ns && !s.flags.text("namespace").empty())
    fail("the namespace from the provided object {} does not match the namespace {}. You must pass '--namespace={}' to "
         "perform this operation.",
         quote(ns), quote(s.ns()), ns);
  if (type->namespaced)
    place(out.object, "metadata.namespace") = out.ns;
  else
    erase(out.object, "metadata.namespace");
  return out;
}

resource_types types_named(session& s, const std::string& list) {
  resource_types out;
  for (const auto& word : split(list, ',')) {
    const auto before = out.size();
    if (find_resource(s.types(), word) == nullptr)
      for (const auto& each : preferred_versions(s.types()))
        if (contains(each.categories, word)) out.push_back(each);
    if (out.size() == before) out.push_back(s.type_named(word));
  }
  return out;
}

item item_named(session& s, const resource_type& type, const std::string& name) {
  if (type.namespaced && s.scope().empty()) fail("a resource cannot be retrieved by name across all namespaces");
  if (name.empty()) fail("resource name may not be empty");
  return {type, type.namespaced ? s.ns() : "", name};
}

} // namespace

std::string item::path(std::string_view subresource) const {
  if (name.empty()) fail("resource name may not be empty");
  if (name == "." || name == "..") fail("invalid resource name {}: [may not be '{}']", quote(name), name);
  for (const auto* wrong : {"/", "%"})
    if (has(name, wrong)) fail("invalid resource name {}: [may not contain '{}']", quote(name), wrong);
  auto out = type.path(net::http::percent_encode(ns), net::http::percent_encode(name));
  return subresource.empty() ? out : out.append("/").append(subresource);
}

words texts_at(view list, std::string_view path) {
  words out;
  for (const auto each : list.items())
    out.push_back(each[path].text());
  return out;
}

resource_type builtin(std::string_view api_version, std::string_view kind, bool namespaced) {
  const auto [first, second] = cut(api_version, "/");
  const auto singular = lower(std::string(kind));
  const auto plural = singular == "endpoints" ? singular : singular + (singular.ends_with('s') ? "es" : "s");
  return {
      second.empty() ? "" : first, second.empty() ? first : second, plural, singular, std::string(kind), namespaced};
}

std::vector<manifest> read_named_files(session& s) {
  const bool kustomize = s.flags.given("kustomize");
  words files;
  for (const auto& name : s.flags.all("filename")) {
    const auto before = files.size();
    for (const auto& path : kustomize ? words(1, name) : expand_pattern(name)) {
      if (!kustomize && is_folder(path))
        add_manifest_files(files, path, s.flags.on("recursive"));
      else
        files.push_back(path);
    }
    if (files.size() == before) fail("error reading [{}]: recognized file extensions are [.json .yaml .yml]", name);
  }
  std::vector<manifest> out;
  for (const auto& file : files)
    s.attempt([&] {
      const auto source = file == "-" ? "STDIN" : file;
      const auto bytes = kustomize      ? build_kustomization(file)
                         : file == "-"  ? read_all(STDIN_FILENO)
                         : is_url(file) ? download(file)
                                        : read_file(file);
      try {
        for (auto& each : read_manifests(bytes))
          out.push_back({source, std::move(each)});
      } catch (const failure& why) {
        fail("error parsing {}: {}", source, why.message);
      }
    });
  return out;
}

std::vector<item> file_items(session& s) {
  const auto selector = api::label_selector::parse(s.flags.text("selector"));
  if (!selector) throw failure(selector.error().message);
  std::vector<item> out;
  for (auto& each : read_named_files(s))
    s.attempt([&] {
      check_metadata_types(each);
      const auto* labels = view(each.object)["metadata.labels"].value().if_object();
      if (selector->matches(labels != nullptr ? *labels : json::object()))
        out.push_back(item_of_manifest(s, std::move(each)));
    });
  return out;
}

std::vector<item> named_items(session& s, const words& operands, bool lists) {
  if (s.flags.given("filename")) {
    if (!operands.empty())
      fail("when paths, URLs, or stdin is provided as input, you may not specify a resource by arguments as well");
    if (s.flags.given("field-selector")) fail("--field-selector cannot be used with --filename");
    return file_items(s);
  }
  if (s.flags.on("local")) fail("you must specify resources by --filename when --local is set.");
  if (operands.empty())
    fail("You must provide one or more resources by argument or filename.\nExample resource specifications include:\n"
         "   '-f rsrc.yaml'\n   '--filename=rsrc.json'\n   '<resource> <name>'\n   '<resource>'");
  const bool selects =
      !s.flags.text("selector").empty() || !s.flags.text("field-selector").empty() || s.flags.on("all");
  const auto slashed = std::count_if(operands.begin(), operands.end(), [](auto& word) { return has(word, "/"); });
  if (slashed != 0 && static_cast<std::size_t>(slashed) != operands.size())
    fail(
        "there is no need to specify a resource type as a separate argument when passing arguments in resource/name "
        "form (e.g. 'kubectl get resource/<resource_name>' instead of 'kubectl get resource resource/<resource_name>'");
  if (selects && (slashed != 0 || operands.size() > 1)) fail("name cannot be provided when a selector is specified");
  std::vector<item> out;
  if (slashed != 0) {
    for (const auto& word : operands) {
      const auto parts = split(word, '/');
      if (parts.size() > 2) fail("arguments in resource/name form may not have more than one slash");
      if (parts[0].empty() || parts[1].empty())
        fail("arguments in resource/name form must have a single resource and name");
      out.push_back(item_named(s, s.type_named(parts[0]), parts[1]));
    }
    return out;
  }
  for (const auto& type : types_named(s, operands[0])) {
    if (operands.size() == 1 && !lists && !selects) fail("resource(s) were provided, but no name was specified");
    if (operands.size() == 1) out.push_back({type, type.namespaced ? s.scope() : ""});
    for (std::size_t i = 1; i < operands.size(); ++i)
      out.push_back(item_named(s, type, operands[i]));
  }
  return out;
}

std::vector<item> live_items(session& s, const words& operands, bool lists) {
  std::vector<item> out;
  for (auto& each : named_items(s, operands, lists))
    s.attempt([&] {
      if (each.name.empty() && each.source.empty()) {
        for (auto& found : list_items(s, each.type, list_path(s, each)))
          out.push_back(std::move(found));
        return;
      }
      if (!s.flags.on("local")) each.object = s.server().get(each.path(s.flags.text("subresource")));
      out.push_back(std::move(each));
    });
  return out;
}

std::vector<item> given_items(session& s, const words& operands) {
  return s.flags.given("filename") ? named_items(s, operands) : live_items(s, operands);
}

item one_item(session& s, const std::string& word) {
  const auto [type, name] = cut(word, "/");
  auto out = has(word, "/") ? item_named(s, s.type_named(type), name) : item_named(s, builtin("v1", "Pod"), word);
  out.object = s.server().get(out.path());
  return out;
}

std::string list_path(session& s, const item& list) {
  return with_query(with_query(list.type.path(list.ns), "labelSelector", s.flags.text("selector")), "fieldSelector",
                    s.flags.text("field-selector"));
}

json::value read_pages(session& s, const api_request& first) {
  const auto size = s.flags.integer("chunk-size", 500);
  const auto limited = with_query(first.path, "limit", size > 0 ? std::to_string(size) : "");
  json::value out;
  std::string next;
  do {
    auto page =
        s.server().ask({.method = "GET", .path = with_query(limited, "continue", next), .accept = first.accept});
    next = view(page)["metadata.continue"].text();
    const auto* member = view(page)["kind"] == "Table" ? "rows" : "items";
    if (out.is_null())
      out = std::move(page);
    else
      for (auto& each : array_place(page, member))
        array_place(out, member).push_back(std::move(each));
  } while (!next.empty());
  return out;
}

std::vector<item> list_items(session& s, const resource_type& type, const std::string& path) {
  auto list = read_pages(s, {"GET", path});
  std::vector<item> out;
  for (auto& each : array_place(list, "items")) {
    place(each, "kind") = type.kind;
    place(each, "apiVersion") = type.api_version();
    out.push_back(
        {type, view(each)["metadata.namespace"].text(), view(each)["metadata.name"].text(), "", std::move(each)});
  }
  return out;
}

std::vector<item> select_items(session& s, const resource_type& type, const std::string& ns, const std::string& labels,
                               const std::string& fields) {
  return list_items(s, type, with_query(with_query(type.path(ns), "labelSelector", labels), "fieldSelector", fields));
}

std::vector<item> owned_items(session& s, const item& owner, const resource_type& type) {
  auto out = select_items(s, type, owner.ns, selector_query(owner["spec.selector"]));
  std::erase_if(out, [&](const item& each) {
    return each["metadata.ownerReferences"].item_with("controller", "true")["uid"] != owner["metadata.uid"].text();
  });
  return out;
}

bool watch(session& s, const api_request& list, std::string revision, deadline until,
           const std::function<bool(const std::string&, view)>& take) {
  for (bool wanted = true;; std::this_thread::sleep_for(200ms)) {
    auto request = list;
    request.path = with_query(with_query(list.path, "watch", "true"), "resourceVersion", revision);
    std::string unread;
    const bool in_time = s.server().stream({request}, until, [&](std::size_t, std::string_view piece) {
      unread += piece;
      for (auto end = unread.find('\n'); wanted && end != unread.npos; end = unread.find('\n')) {
        const auto event = parse_json(std::string_view(unread).substr(0, end));
        unread.erase(0, end + 1);
        const auto object = view(event)["object"];
        if (view(event)["type"] == "ERROR")
          throw failure::of_answer(static_cast<int>(object["code"].number(500)), object.text());
        revision = object["metadata.resourceVersion"].text(revision);
        wanted = take(view(event)["type"].text(), object);
      }
      return wanted;
    });
    if (!in_time || !wanted) return in_time;
  }
}

bool wait_until(session& s, const item& what, deadline until, const std::function<bool(view)>& done) {
  const auto path = with_query(what.type.path(what.ns), "fieldSelector", "metadata.name=" + what.name);
  for (std::string reported;;) {
    try {
      const auto list = s.server().get(path);
      if (done(view(list)["items"].item(0))) return true;
      return watch(s, {"GET", path}, view(list)["metadata.resourceVersion"].text(), until,
                   [&](const std::string& event, view object) { return !done(event == "DELETED" ? view() : object); });
    } catch (const failure& why) {
      if (why.code == 410) continue;
      const bool is_unreachable = why.code == 0 && why.bare;
      if (!is_unreachable && why.code != 429 && why.code < 500) throw;
      if (std::exchange(reported, why.message) != why.message)
        remark("Warning: retrying after an error: {}\n", printable(why.message));
    }
    std::this_thread::sleep_until(std::min(until, in(1s)));
    if (std::chrono::steady_clock::now() >= until) return false;
  }
}

} // namespace troupe::tools::kubectl
