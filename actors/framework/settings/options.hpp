#pragma once
#include <any>
#include <map>
#include <typeindex>

namespace troupe::actors::settings {

/// The values of all settings of a process, as one struct of each type. The type is the key, so that a table can bind
/// to an actor's own config struct, and no other component has to include or copy it.
class options {
public:
  /// Returns the struct's defaults if it has never been edited.
  template <class T> [[nodiscard]] const T& get() const {
    static const T defaults{};
    const auto found = structs_.find(typeid(T));
    return found == structs_.end() ? defaults : std::any_cast<const T&>(found->second);
  }

  /// The reference is valid until this object is assigned to or destroyed.
  template <class T> [[nodiscard]] T& edit() {
    auto& slot = structs_[typeid(T)];
    return slot.has_value() ? std::any_cast<T&>(slot) : slot.emplace<T>();
  }

private:
  std::map<std::type_index, std::any> structs_;
};

} // namespace troupe::actors::settings
