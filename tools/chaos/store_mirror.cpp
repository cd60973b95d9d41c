#include "tools/chaos/store_mirror.hpp"
#include <fmt/format.h>

namespace troupe::tools::chaos {

const json::object* store_mirror::document(const std::string& key, const std::string* text) const {
  if (!text) return nullptr;
  auto& [from, value] = documents_[key];
  if (from != text) {
    boost::system::error_code error;
    value = json::parse(*text, error);
    from = text;
  }
  return value.if_object();
}

const json::object* store_mirror::stored(std::string_view type, std::string_view name) const {
  auto* last = history_.last(fmt::format("/registry/{}/default/{}", type, name));
  return last ? document(last->key, last->value.get()) : nullptr;
}

std::vector<const json::object*> store_mirror::objects(const std::string& type) const {
  std::vector<const json::object*> out;
  for (auto* c : history_.below("/registry/" + type + "/"))
    if (auto* o = document(c->key, c->value.get())) out.push_back(o);
  return out;
}

} // namespace troupe::tools::chaos
