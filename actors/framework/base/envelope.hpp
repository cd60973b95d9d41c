#pragma once
#include <caf/deep_to_string.hpp>
#include <caf/make_message.hpp>
#include <caf/message.hpp>
#include <caf/rtti_pair.hpp>
#include <caf/serializer.hpp>
#include <caf/type_nr.hpp>
#include <cstddef>
#include <new>
#include <span>
#include <string>
#include <typeinfo>
#include <utility>

// CAF generates several classes for each combination of field types that is sent. An envelope is one class for all of
// them. Handlers and remote hosts cannot tell the difference (docs/internals/decisions.md#envelopes).
namespace troupe::actors {

/// The operations that an envelope needs on the type of one field.
struct field_type {
  caf::rtti_pair rtti;
  std::size_t size;
  void (*copy)(void* to, const void* from);
  void (*destroy)(void* value);
  caf::error (*save)(const void* value, caf::serializer& sink);
  std::string (*to_string)(const void* value); ///< Null unless the type is built into CAF.
};

inline constexpr std::size_t field_alignment = alignof(void*);

namespace internal {

template <class T> struct field_operations {
  static_assert(caf::is_serializable_or_whitelisted<T>::value, "a message field needs an inspect() function");
  static_assert(alignof(T) <= field_alignment);

  static void copy(void* to, const void* from) { new (to) T(*static_cast<const T*>(from)); }
  static void destroy(void* value) { static_cast<T*>(value)->~T(); }
  static caf::error save(const void* value, caf::serializer& sink) {
    return sink(*static_cast<T*>(const_cast<void*>(value))); // CAF takes mutable references even to save.
  }
  static std::string to_string(const void* value) { return caf::deep_to_string(*static_cast<const T*>(value)); }

  static constexpr field_type describe() {
    if constexpr (caf::type_nr<T>::value == 0)
      return {{0, &typeid(T)}, sizeof(T), copy, destroy, save, nullptr};
    else
      return {{caf::type_nr<T>::value, nullptr}, sizeof(T), copy, destroy, save, to_string};
  }
};

template <class T> inline constexpr field_type field_type_of = field_operations<T>::describe();

/// The type that stores an argument: a string literal becomes a std::string, an actor pointer a handle, and so on.
template <class T> using field_t = typename caf::unbox_message_element<caf::detail::strip_and_convert_t<T>>::type;

class envelope;

/// Fills an envelope field by field. If a constructor throws, only the completed fields are destroyed.
class envelope_builder {
public:
  explicit envelope_builder(std::span<const field_type* const> types);
  ~envelope_builder();
  envelope_builder(const envelope_builder&) = delete;
  envelope_builder& operator=(const envelope_builder&) = delete;

  [[nodiscard]] void* next_field() const;
  void field_constructed();
  [[nodiscard]] caf::message finish();

private:
  envelope* envelope_;
};

} // namespace internal

/// Returns a message with the given fields, as `caf::make_message` does.
template <class... Ts> [[nodiscard]] caf::message make_envelope(Ts&&... fields) {
  if constexpr (sizeof...(Ts) == 1 && (std::is_same_v<std::decay_t<Ts>, caf::message> && ...)) {
    return caf::message(std::forward<Ts>(fields)...);
  } else {
    static constexpr const field_type* types[] = {&internal::field_type_of<internal::field_t<Ts>>...};
    internal::envelope_builder builder(types);
    ((new (builder.next_field()) internal::field_t<Ts>(std::forward<Ts>(fields)), builder.field_constructed()), ...);
    return builder.finish();
  }
}

} // namespace troupe::actors
