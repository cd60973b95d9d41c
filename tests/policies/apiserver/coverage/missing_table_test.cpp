// Keeps the list in docs/reference/differences.md equal to the table. TROUPE_REWRITE=1 regenerates it.
#include "policies/api/schema/registry.hpp"
#include "policies/apiserver/interface/missing.hpp"
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <gtest/gtest.h>
#include <iterator>

namespace troupe::policies::coverage {
namespace {

const schema::descriptor* type_of(std::string_view kind) {
  for (auto& d : schema::registry::builtin().all())
    if (d.storage_kind.kind == kind && d.storage_kind == d.gvk) return &d;
  return nullptr;
}

/// Whether objects of the type can have something at the path. Free text keys end it.
bool exists(const schema::type_info* type, std::string_view path) {
  schema::value_info at{schema::value_kind::object, type, nullptr, {}, {}};
  while (!path.empty()) {
    if (path.starts_with("[]")) {
      if (at.kind != schema::value_kind::array) return false;
      at = *at.element;
      path.remove_prefix(2);
    } else if (path.starts_with('.')) {
      path.remove_prefix(1);
    } else {
      if (at.kind == schema::value_kind::map) return true;
      auto end = std::min(path.find_first_of(".["), path.size());
      auto* field = at.type ? at.type->find(path.substr(0, end)) : nullptr;
      if (!field) return false;
      at = field->value;
      path.remove_prefix(end);
    }
  }
  return true;
}

TEST(missing_table, every_row_is_about_a_field_that_the_api_has) {
  for (auto& m : all_missing()) {
    auto* type = type_of(m.kind);
    ASSERT_TRUE(type) << m.kind;
    EXPECT_TRUE(exists(type->type, m.path)) << m.kind << " " << m.path;
    EXPECT_FALSE(m.here.empty() || m.there.empty()) << m.kind << " " << m.path;
  }
}

std::string rows() {
  std::string out = "| Kind | Field | Troupe | Kubernetes |\n|---|---|---|---|\n";
  for (auto& m : all_missing()) {
    auto field = fmt::format("`{}`", m.path);
    if (!m.only.empty()) field += fmt::format("{}{}", field.empty() ? "" : ": ", m.only);
    out += fmt::format("| {} | {} | {} | {} |\n", m.kind, field, m.here, m.there);
  }
  return out;
}

TEST(missing_table, page_is_current) {
  constexpr std::string_view begin = "<!-- from policies/apiserver/interface/missing_table.cpp -->\n";
  constexpr std::string_view end = "<!-- end -->\n";
  auto path = std::filesystem::path(TROUPE_TEST_DATA) / "../../docs/reference/differences.md";
  std::ifstream in(path);
  std::string page{std::istreambuf_iterator<char>(in), {}};
  auto from = page.find(begin), to = page.find(end);
  ASSERT_TRUE(from < to && to != page.npos) << path;
  from += begin.size();
  if (std::getenv("TROUPE_REWRITE")) {
    page.replace(from, to - from, rows());
    std::ofstream(path) << page;
    to = from + rows().size();
  }
  EXPECT_EQ(page.substr(from, to - from), rows()) << "run this test with TROUPE_REWRITE=1";
}

} // namespace
} // namespace troupe::policies::coverage
