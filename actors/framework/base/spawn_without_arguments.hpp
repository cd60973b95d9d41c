#pragma once
#include <caf/behavior.hpp>
#include <caf/detail/init_fun_factory.hpp>
#include <memory>
#include <tuple>

// The build includes this header in every file that uses CAF.
namespace caf::detail {

/// When an actor function has no arguments, CAF 0.17 dereferences a null pointer to their empty tuple. That aborts the
/// process under _GLIBCXX_ASSERTIONS.
template <class Base, class Function, bool ReturnsBehavior, bool HasSelf>
class init_fun_factory_helper<Base, Function, std::shared_ptr<std::tuple<>>, ReturnsBehavior, HasSelf> final
    : public init_fun_factory_helper_base {
public:
  init_fun_factory_helper(Function function, const std::shared_ptr<std::tuple<>>&) : function_(std::move(function)) {}

  behavior operator()(local_actor* self) final {
    if (hook_ != nullptr) hook_(self);
    if constexpr (ReturnsBehavior) {
      auto result = call(self);
      return std::move(result.unbox());
    } else {
      call(self);
      return {};
    }
  }

private:
  auto call([[maybe_unused]] local_actor* self) {
    if constexpr (HasSelf)
      return function_(static_cast<Base*>(self));
    else
      return function_();
  }

  Function function_;
};

} // namespace caf::detail
