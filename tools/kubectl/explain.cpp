#include "tools/kubectl/verbs.hpp"

namespace troupe::tools::kubectl {

namespace {

/// Broken between words at `width`, then indented.
std::string paragraph(const std::string& text, std::size_t width, std::size_t indent) {
  words lines;
  for (const auto& source : split(text, '\n')) {
    lines.emplace_back();
    for (std::size_t at = 0; at < source.size();) {
      const auto begin = std::min(source.find_first_not_of(" \t", at), source.size());
      const auto end = std::min(source.find_first_of(" \t", begin), source.size());
      // A word that is too long for any line still begins a new one, unless it starts at the margin.
      const auto used = lines.back().size() + begin - at;
      if (end > begin && used + std::min(end - begin, width - 1) > width)
        lines.push_back(source.substr(begin, end - begin));
      else if (end > begin || used <= width)
        lines.back() += source.substr(at, end - at);
      at = end;
    }
  }
  const std::string pad(indent, ' ');
  return pad + join(lines, "\n" + pad) + "\n";
}

/// The schemas of an OpenAPI v3 document, told as text.
struct schema_explainer {
  view schemas;
  bool recursive;

  [[nodiscard]] view resolved(view schema) const {
    const auto reference = schema["$ref"].text();
    return reference.empty() ? schema : schemas.member(reference.substr(reference.rfind('/') + 1));
  }

  /// What a schema is made of: all of which it is, its items, the values of its map.
  [[nodiscard]] static std::vector<view> parts(view schema) {
    auto out = schema["allOf"].items();
    for (const auto* name : {"items", "additionalProperties"})
      if (schema[name].value().is_object()) out.push_back(schema[name]);
    return out;
  }

  [[nodiscard]] std::string type_name(view schema) const {
    if (schema["items"]) return "[]" + type_name(schema["items"]);
    if (schema["additionalProperties"].value().is_object())
      return "map[string]" + type_name(schema["additionalProperties"]);
    if (schema["allOf"].size() == 1 && !schema["properties"]) return type_name(schema["allOf"].item(0));
    const auto type = resolved(schema)["type"].text("object");
    return type != "object" ? type : schema["$ref"] ? split(schema["$ref"].text(), '.').back() : "Object";
  }

  [[nodiscard]] std::string description(view schema) const {
    const auto own = resolved(schema)["description"].text();
    auto out = own.empty() ? "" : own + "\n";
    for (const auto each : parts(resolved(schema)))
      out += description(each);
    return out;
  }

  [[nodiscard]] static words choices(view schema) {
    words out;
    for (const auto each : schema["enum"].items())
      out.push_back(each.text("\"\""));
    return out;
  }

  [[nodiscard]] std::string fields(view schema, std::size_t indent, words seen) const {
    if (contains(seen, schema["$ref"].text())) return "";
    if (schema["$ref"]) seen.push_back(schema["$ref"].text());
    schema = resolved(schema);
    std::string out;
    const std::string pad(indent, ' ');
    for (const auto& [name, field] : schema["properties"].members()) {
      out += fmt::format("{}{}\t<{}>{}\n", pad, name, type_name(field),
                         contains(schema["required"].texts(), name) ? " -required-" : "");
      auto allowed = choices(field);
      if (allowed.size() > 4) {
        allowed.resize(5);
        allowed.back() = "....";
      }
      if (!allowed.empty()) out += pad + "enum: " + join(allowed, ", ") + "\n";
      out += recursive ? fields(field, indent + 2, seen)
                       : paragraph(field["description"].text("<no description>"), 78 - indent, indent + 2) + "\n";
    }
    for (const auto each : parts(schema))
      out += fields(each, indent, seen);
    return out;
  }

  [[nodiscard]] view field(view schema, const std::string& name, int depth = 0) const {
    if (const auto own = resolved(schema)["properties"].member(name)) return own;
    for (const auto each : parts(resolved(schema)))
      if (const auto found = depth < 16 ? field(each, name, depth + 1) : view()) return found;
    return {};
  }
};

/// The type that the first words name; they are taken off.
resource_type type_to_explain(session& s, words& path) {
  for (auto count = path.size(); count > 1; --count) {
    const auto name = join({path.begin(), path.begin() + static_cast<std::ptrdiff_t>(count)}, ".");
    if (const auto* found = find_resource(s.types(), name); found != nullptr && name.ends_with("." + found->group)) {
      path.erase(path.begin(), path.begin() + static_cast<std::ptrdiff_t>(count));
      return *found;
    }
  }
  auto out = s.type_named(path.at(0));
  path.erase(path.begin());
  return out;
}

void run_explain(session& s) {
  if (s.flags.operands.empty() || s.flags.operands[0].empty())
    fail("You must specify the type of resource to explain. Use \"kubectl api-resources\" for a complete list of "
         "supported resources.");
  if (s.flags.operands.size() > 1) fail("We accept only this format: explain RESOURCE");
  auto path = split(s.flags.operands[0], '.');
  std::erase(path, "");
  auto type = type_to_explain(s, path);
  if (const auto version = s.flags.text("api-version"); !version.empty()) {
    const auto other = s.type_of(version, type.kind);
    if (!other) fail("couldn't find resource for {}", quote(version + ", Resource=" + type.plural));
    type = *other;
  }
  const auto document =
      s.server().get((type.group.empty() ? "/openapi/v3/api/" : "/openapi/v3/apis/") + type.api_version());
  const schema_explainer explainer{view(document)["components.schemas"], s.flags.on("recursive")};
  view schema;
  for (const auto& each : explainer.schemas.members())
    for (const auto named : each.second["x-kubernetes-group-version-kind"].items())
      if (named["group"] == type.group && named["version"] == type.version && named["kind"] == type.kind)
        schema = each.second;
  if (!schema) fail("{} is not in the server's OpenAPI schema", type.kind);
  say("{}KIND:       {}\nVERSION:    {}\n\n", type.group.empty() ? "" : "GROUP:      " + type.group + "\n", type.kind,
      type.version);
  for (const auto& name : path) {
    schema = explainer.field(schema, name);
    if (!schema) fail("field {} does not exist", quote(path.back()));
  }
  if (const auto allowed = schema_explainer::choices(schema); !path.empty())
    say("FIELD: {} <{}>\n{}\n\n", path.back(), explainer.type_name(schema),
        allowed.empty() ? "" : "ENUM:\n    " + join(allowed, "\n    "));
  const auto fields = explainer.fields(schema, 2, {});
  say("DESCRIPTION:\n{}{}\n", paragraph(or_else(explainer.description(schema), "<empty>"), 76, 4),
      fields.empty() ? "" : "FIELDS:\n" + fields);
}

} // namespace

void add_explain(commands& to) {
  to.push_back({"explain", "TYPE[.FIELD...]", "Describe the fields of a resource type",
                "pods\ndeploy.spec.strategy --recursive", "api-version recursive#fields", run_explain});
}

} // namespace troupe::tools::kubectl
