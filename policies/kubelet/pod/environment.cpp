#include "policies/kubelet/pod/environment.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/expansion.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>
#include <set>
#include <unordered_map>

namespace troupe::policies::node {

namespace {

constexpr std::string_view blanks = " \t";

std::string_view without_blanks(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(blanks), text.size()));
}

/// The lines of a file, with a number for complaints.
struct line_reader {
  std::string_view rest;
  int number = 0;

  std::optional<std::string_view> next() {
    if (rest.empty()) return std::nullopt;
    auto line = text::take_until(rest, '\n');
    ++number;
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line;
  }
  [[nodiscard]] tl::unexpected<error> complain(std::string_view what) const {
    return failure(fmt::format("invalid environment variable format at line {}: {}", number, what));
  }
};

/// From behind the opening quote to the closing one, which may be lines below.
error_or<std::string> read_quoted(line_reader& lines, std::string_view rest) {
  const int begun = lines.number;
  std::string value;
  for (;;) {
    auto end = rest.find('\'');
    value += rest.substr(0, end);
    if (end != std::string_view::npos) {
      auto behind = without_blanks(rest.substr(end + 1));
      if (!behind.empty() && !behind.starts_with('#')) return lines.complain("unexpected content after closing quote");
      return value;
    }
    value += '\n';
    auto more = lines.next();
    if (!more)
      return failure(
          fmt::format("invalid environment variable format starting at line {}: unclosed single quote", begun));
    rest = *more;
  }
}

} // namespace

std::vector<env_file> env_files_of(corev1::container container) {
  std::vector<env_file> out;
  std::set<env_file> seen;
  for (auto variable : container.env()) {
    const auto from = variable.value_from().file_key_ref();
    if (!from) continue;
    env_file file{std::string(from.volume_name()), std::string(from.path())};
    if (seen.insert(file).second) out.push_back(std::move(file));
  }
  return out;
}

error_or<std::optional<std::string>> value_in_env_file(std::string_view text, std::string_view key) {
  line_reader lines{text};
  while (auto next = lines.next()) {
    auto line = without_blanks(*next);
    if (line.empty() || line.starts_with('#')) continue;
    auto equals = line.find('=');
    if (equals == std::string_view::npos) return lines.complain("missing '='");
    auto name = line.substr(0, equals), value = line.substr(equals + 1);
    if (name.empty()) return lines.complain("empty variable name");
    if (blanks.find(name.back()) != std::string_view::npos)
      return lines.complain("whitespace before '=' is not allowed");
    // As a shell has it: a blank ends the value, which is empty then.
    if (value.empty() || blanks.find(value.front()) != std::string_view::npos) {
      if (name == key) return std::optional<std::string>(std::string());
      continue;
    }
    if (!value.starts_with('\'')) return lines.complain("value must be enclosed in single quotes");
    auto found = read_quoted(lines, value.substr(1));
    if (!found) return tl::unexpected(found.error());
    if (name == key) return std::optional(std::move(*found));
  }
  return std::optional<std::string>{};
}

error_or<std::optional<std::string>> value_of_file_key(corev1::file_key_selector reference,
                                                       const env_file_texts& files) {
  env_file file{std::string(reference.volume_name()), std::string(reference.path())};
  auto key = reference.key();
  const bool optional = reference.optional().value_or(false);
  auto found = files.find(file);
  std::optional<std::string> value;
  if (found != files.end() && found->second) {
    auto read = value_in_env_file(found->second.value(), key);
    if (!read) return failure("couldn't parse env file", read.error());
    value = std::move(*read);
  }
  if (!value && !optional)
    return failure(fmt::format("environment variable key \"{}\" not found in file \"{}\" of volume \"{}\"", key,
                               file.path, file.volume));
  return value;
}

namespace {

using variables = std::vector<std::pair<std::string, std::string>>;

/// Any printable ASCII but '=' (RelaxedEnvironmentVariableValidation, on since 1.32).
bool is_variable_name(std::string_view name) {
  return !name.empty() &&
         std::all_of(name.begin(), name.end(), [](char c) { return c >= ' ' && c <= '~' && c != '='; });
}

api::string_map data_of(const api::object& from, bool secret) {
  return secret ? corev1::secret(from).data() : corev1::config_map(from).data();
}

/// All pairs of a ConfigMap or Secret in order of their keys.
std::map<std::string, std::string> pairs_of(const api::object& from, bool secret) {
  std::map<std::string, std::string> out;
  for (auto [key, text] : data_of(from, secret))
    if (!secret)
      out.emplace(key, text);
    else if (auto bytes = text::decode_base64(text))
      out.emplace(key, std::move(*bytes));
  return out;
}

struct builder {
  corev1::pod pod;
  corev1::container container;
  const object_source& source;
  const pod_facts& facts;
  container_environment out;
  variables services;
  variable_lookup service_value = {};
  std::unordered_map<std::string, std::size_t> positions = {}; ///< in `out.variables`
  /// Values that are overwritten later count too, so that the limit also bounds the work.
  std::size_t bytes_left = expansion_limit(pod);

  tl::unexpected<error> too_large(std::string_view name) const {
    return failure(fmt::format("the environment is larger than the limit of {} bytes at variable \"{}\"",
                               expansion_limit(pod), name));
  }

  error_or<> set(std::string_view name, std::string value) {
    // crun cuts such a value too. runc would fail, and quote the value, which may be a Secret's, in its error.
    if (const auto end = value.find('\0'); end != std::string::npos) {
      value.resize(end);
      if (out.complaints.size() < 10)
        out.complaints.push_back(fmt::format("The value of {} was cut at its first NUL byte.", name));
    }
    const auto bytes = name.size() + value.size() + expansion_overhead_bytes;
    if (bytes > bytes_left) return too_large(name);
    bytes_left -= bytes;
    const auto [position, fresh] = positions.emplace(name, out.variables.size());
    if (fresh) out.variables.emplace_back(name, std::string());
    out.variables[position->second].second = std::move(value);
    return {};
  }

  error_or<api::object_ptr> find(bool secret, std::string_view name, bool optional) const {
    auto& get = secret ? source.secret : source.config_map;
    auto found = get ? get(name) : nullptr;
    if (!found && !optional) return failure(fmt::format("{} \"{}\" not found", secret ? "secret" : "configmap", name));
    return found;
  }

  template <class Source> error_or<> add_all(Source ref, std::string_view prefix, bool secret) {
    if (!ref) return {};
    auto object = find(secret, ref.name(), ref.optional().value_or(false));
    if (!object) return tl::unexpected(object.error());
    if (!*object) return {};
    std::vector<std::string> skipped;
    for (auto& [key, value] : pairs_of(**object, secret)) {
      auto variable = std::string(prefix) + key;
      if (!is_variable_name(variable))
        skipped.push_back(key);
      else if (auto done = set(variable, value); !done)
        return done;
    }
    if (!skipped.empty())
      out.complaints.push_back(fmt::format("Keys [{}] from the EnvFrom {} {}/{} were skipped since they are considered "
                                           "invalid environment variable names.",
                                           fmt::join(skipped, ", "), secret ? "secret" : "configMap", pod.ns(),
                                           ref.name()));
    return {};
  }

  template <class Selector> error_or<std::optional<std::string>> value_of_key(Selector ref, bool secret) const {
    const bool optional = ref.optional().value_or(false);
    auto object = find(secret, ref.name(), optional);
    if (!object) return tl::unexpected(object.error());
    std::optional<std::string> bytes;
    if (!*object) return bytes;
    // A variable cannot contain a NUL byte.
    if (const auto text = data_of(**object, secret).find(ref.key()))
      bytes = secret ? text::decode_base64(*text) : std::string(text->substr(0, text->find('\0')));
    if (bytes || optional) return bytes;
    return failure(fmt::format("couldn't find key {} in {} {}/{}", ref.key(), secret ? "Secret" : "ConfigMap", pod.ns(),
                               ref.name()));
  }

  /// Empty: an optional reference to something that is not there, so no variable.
  error_or<std::optional<std::string>> referenced(corev1::env_var_source from) const {
    if (const auto field = from.field_ref()) return field_value(pod, field.field_path(), facts);
    if (const auto resource = from.resource_field_ref()) {
      const auto name = resource.container_name();
      const auto other = name.empty() ? container : container_named(pod, name).spec;
      if (!other) return failure(fmt::format("container {} not found", name));
      return resource_value(other, resource.resource(), resource.divisor(), facts, pod.spec().resources().limits());
    }
    if (const auto file = from.file_key_ref()) return value_of_file_key(file, source.files);
    if (const auto key = from.config_map_key_ref()) return value_of_key(key, false);
    if (const auto key = from.secret_key_ref()) return value_of_key(key, true);
    return std::optional<std::string>(std::string());
  }

  error_or<> add_one(corev1::env_var entry) {
    auto name = entry.name();
    if (const auto from = entry.value_from()) {
      auto value = referenced(from);
      if (!value) return tl::unexpected(value.error());
      return *value ? set(name, std::move(value->value())) : error_or<>();
    }
    auto lookup = [&](std::string_view wanted) -> std::optional<std::string_view> {
      const auto found = positions.find(std::string(wanted));
      if (found == positions.end()) return service_value(wanted);
      return out.variables[found->second].second;
    };
    auto value = expand(entry.value(), lookup, bytes_left);
    if (!value) return too_large(name);
    return set(name, std::move(*value));
  }
};

} // namespace

error_or<container_environment> environment_of(corev1::pod pod, corev1::container container,
                                               const object_source& source, const pod_facts& facts) {
  builder b{pod, container, source, facts, {}, {}};
  b.services = service_variables(source.services, pod.ns(), pod.spec().enable_service_links().value_or(true));
  b.service_value = lookup_in(b.services);
  for (auto from : container.env_from()) {
    auto done = b.add_all(from.config_map_ref(), from.prefix(), false);
    if (done) done = b.add_all(from.secret_ref(), from.prefix(), true);
    if (!done) return tl::unexpected(done.error());
  }
  for (auto variable : container.env())
    if (auto done = b.add_one(variable); !done) return tl::unexpected(done.error());
  for (auto& [name, value] : b.services)
    if (b.positions.emplace(name, b.out.variables.size()).second) b.out.variables.emplace_back(name, value);
  return std::move(b.out);
}

namespace {

std::string variable_name(std::string_view name) { return text::upper(text::replace_all(name, "-", "_")); }

void add_service(corev1::service service, std::vector<std::pair<std::string, std::string>>& out) {
  auto name = variable_name(service.name());
  std::string ip(service.spec().cluster_ip());
  const auto ports = service.spec().ports();
  if (ports.empty()) return;
  auto first = std::to_string(ports[0].port());
  out.emplace_back(name + "_SERVICE_HOST", ip);
  out.emplace_back(name + "_SERVICE_PORT", first);
  for (auto p : ports)
    if (auto port_name = p.name(); !port_name.empty())
      out.emplace_back(fmt::format("{}_SERVICE_PORT_{}", name, variable_name(port_name)), std::to_string(p.port()));
  bool is_first = true;
  for (auto p : ports) {
    auto number = p.port();
    auto upper = std::string(p.protocol().empty() ? "TCP" : p.protocol());
    const auto lower = text::lower(upper);
    auto url = fmt::format("{}://{}", lower, text::join_host_port(ip, number));
    if (is_first) out.emplace_back(name + "_PORT", url);
    is_first = false;
    auto prefix = fmt::format("{}_PORT_{}_{}", name, number, upper);
    out.emplace_back(prefix, url);
    out.emplace_back(prefix + "_PROTO", lower);
    out.emplace_back(prefix + "_PORT", std::to_string(number));
    out.emplace_back(prefix + "_ADDR", ip);
  }
}

} // namespace

std::vector<std::pair<std::string, std::string>> service_variables(const std::vector<api::object_ptr>& services,
                                                                   std::string_view ns, bool links) {
  // A service of the pod's namespace hides default/kubernetes where it has the same name.
  std::map<std::string_view, api::object_ptr> chosen;
  for (auto& s : services) {
    auto ip = corev1::service(*s).spec().cluster_ip();
    if (ip.empty() || ip == "None") continue;
    if (links && s->ns() == ns) chosen.insert_or_assign(s->name(), s);
    if (s->ns() == "default" && s->name() == "kubernetes") chosen.emplace(s->name(), s);
  }
  std::vector<std::pair<std::string, std::string>> out;
  for (auto& [name, service] : chosen)
    add_service(*service, out);
  return out;
}

} // namespace troupe::policies::node
