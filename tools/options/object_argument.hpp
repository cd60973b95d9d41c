#pragma once
#include <string>

namespace CLI {
class App;
class Option;
} // namespace CLI

/// Arguments that name an API object. As in kubectl, "TYPE NAME" and "TYPE/NAME" are the same.
namespace troupe::tools {

/// Declares an argument or a flag for an object of any type, and stores it as TYPE/NAME.
CLI::Option* declare_object(CLI::App& command, const std::string& name, std::string& to, const std::string& help);
/// Declares the argument "pvc", whose type is optional, and stores only the name.
CLI::Option* declare_pvc(CLI::App& command, std::string& to, const std::string& help);
/// Removes the type from "node/NAME", which `kubectl get nodes -o name` prints.
[[nodiscard]] std::string bare_node_name(const std::string& object);

} // namespace troupe::tools
