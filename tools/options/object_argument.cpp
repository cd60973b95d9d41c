#include "tools/options/object_argument.hpp"
#include "policies/text/strings.hpp"
#include <CLI/CLI.hpp>

namespace troupe::tools {

namespace {

std::string without_object_type(const std::string& object, const std::string& kind, const std::string& short_name) {
  const auto slash = object.find('/');
  if (slash == std::string::npos) return object;
  const auto type = text::lower(object.substr(0, slash));
  // An empty name would select all objects.
  if ((type != kind && type != kind + "s" && type != short_name) || slash + 1 == object.size())
    throw CLI::ValidationError("\"" + object + "\" is not NAME or " + kind + "/NAME");
  return object.substr(slash + 1);
}

CLI::Option* declare_object_words(CLI::App& command, const std::string& name, const std::string& help,
                                  const std::function<void(const std::string&)>& store) {
  const auto parse = [name, store](const std::vector<std::string>& parts) {
    if (parts.size() > 1 && parts.front().find('/') != std::string::npos)
      throw CLI::ValidationError(name, "give one object, as TYPE/NAME or TYPE NAME");
    store(text::join(parts, "/"));
  };
  return command.add_option_function<std::vector<std::string>>(name, parse, help)->expected(1, 2)->allow_extra_args();
}

} // namespace

CLI::Option* declare_object(CLI::App& command, const std::string& name, std::string& to, const std::string& help) {
  return declare_object_words(command, name, help, [&to](const std::string& object) { to = object; });
}

CLI::Option* declare_pvc(CLI::App& command, std::string& to, const std::string& help) {
  return declare_object_words(command, "pvc", help, [&to](const std::string& object) {
    to = without_object_type(object, "persistentvolumeclaim", "pvc");
  });
}

std::string bare_node_name(const std::string& object) { return without_object_type(object, "node", "no"); }

} // namespace troupe::tools
