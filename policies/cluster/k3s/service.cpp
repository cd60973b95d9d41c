#include "policies/cluster/k3s/service.hpp"
#include "policies/api/cli/failure.hpp"
#include <algorithm>
#include <map>
#include <utility>

namespace troupe::policies::k3s {

namespace {

/// Unlike in a shell, a backslash also escapes inside single quotes.
words unit_words(std::string_view line) {
  words out;
  char open_quote = 0;
  bool in_word = false;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (open_quote == 0 && (c == ' ' || c == '\t')) {
      in_word = false;
      continue;
    }
    if (!std::exchange(in_word, true)) out.emplace_back();
    if (c == open_quote)
      open_quote = 0;
    else if (open_quote == 0 && (c == '\'' || c == '"'))
      open_quote = c;
    else
      out.back() += c == '\\' && i + 1 < line.size() ? line[++i] : c;
  }
  return out;
}

/// Joins continued lines and drops comments.
std::vector<std::pair<std::string, std::string>> unit_assignments(const std::string& content) {
  std::vector<std::pair<std::string, std::string>> out;
  std::string joined;
  for (const auto& raw : kubectl::split(content + "\n\n", '\n')) {
    const auto line = kubectl::trim(raw);
    if (line.starts_with('#') || line.starts_with(';')) continue;
    joined += line;
    if (line.ends_with('\\')) {
      joined.back() = ' ';
      continue;
    }
    const auto [key, value] = kubectl::cut(joined, "=");
    if (kubectl::has(joined, "=")) out.emplace_back(kubectl::trim(key), value);
    joined.clear();
  }
  return out;
}

std::string long_setting_name(const std::string& name) {
  static const std::map<std::string, std::string> aliases{{"c", "config"},
                                                          {"config-file", "config"},
                                                          {"d", "data-dir"},
                                                          {"i", "node-ip"},
                                                          {"o", "write-kubeconfig"},
                                                          {"s", "server"},
                                                          {"t", "token"},
                                                          {"url", "server"},
                                                          {"kubeconfig-mode", "write-kubeconfig-mode"},
                                                          {"kubeconfig-output", "write-kubeconfig"}};
  return aliases.contains(name) ? aliases.at(name) : name;
}

void merge_flags(json::object& config, const words& command, std::vector<translation>& skipped) {
  const words lists{"disable", "no-deploy", "tls-san", "node-label", "node-taint"};
  const words per_family{"node-ip", "node-external-ip", "cluster-cidr", "service-cidr"};
  auto word = std::ranges::find_if(command, [](const auto& each) { return each == "server" || each == "agent"; });
  if (word == command.end()) kubectl::fail("its ExecStart does not run 'k3s server' or 'k3s agent'");
  words seen;
  while (++word != command.end()) {
    if (!word->starts_with('-')) {
      skipped.push_back({.source = fmt::format("ExecStart argument {}", word - command.begin()),
                         .note = "it is not a flag, and variables are not expanded"});
      continue;
    }
    auto [name, value] = kubectl::cut(*word, "=");
    name = long_setting_name(name.erase(0, name.find_first_not_of('-')));
    if (!kubectl::has(*word, "=")) value = word + 1 == command.end() || word[1].starts_with('-') ? "true" : *++word;
    if (value == "true" && name.ends_with("-arg") && word + 1 != command.end()) value = *++word;
    if (value.starts_with('$') || kubectl::has(value, "${")) {
      skipped.push_back({.source = name, .note = "variables in ExecStart are not expanded"});
      continue;
    }
    const bool extends = name.ends_with("-arg") || kubectl::contains(lists, name) ||
                         (kubectl::contains(per_family, name) && kubectl::contains(seen, name));
    merge_config(config, json::object{{extends ? name + "+" : name, kubectl::replace_all(value, "%%", "%")}});
    seen.push_back(name);
  }
}

} // namespace

std::vector<translation> merge_service(json::object& config, const std::string& unit,
                                       const std::string& environment_file) {
  words command;
  std::map<std::string, std::string> variables;
  for (const auto& [key, value] : unit_assignments(unit)) {
    if (key == "ExecStart") command = unit_words(value);
    for (const auto& each : key == "Environment" ? unit_words(value) : words())
      variables[kubectl::cut(each, "=").first] = kubectl::cut(each, "=").second;
  }
  for (const auto& [key, value] : unit_assignments(environment_file))
    variables[key] = kubectl::join(unit_words(value), " ");
  std::vector<translation> skipped;
  merge_flags(config, command, skipped);
  for (const auto& [key, value] : variables) {
    if (value.empty()) continue;
    if (key.starts_with("K3S_"))
      config.emplace(long_setting_name(kubectl::replace_all(kubectl::lower(key.substr(4)), "_", "-")), value);
    else if (key == "AWS_ACCESS_KEY_ID" || key == "AWS_SECRET_ACCESS_KEY")
      config.emplace(key == "AWS_ACCESS_KEY_ID" ? "etcd-s3-access-key" : "etcd-s3-secret-key", value);
    else
      skipped.push_back({.source = key, .note = "if Troupe needs this variable, add it to /etc/default/troupe"});
  }
  return skipped;
}

} // namespace troupe::policies::k3s
