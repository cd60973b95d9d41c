#include "storage/restic/json_list.hpp"
#include "tests/storage/restic/fixture.hpp"

namespace troupe::storage::restic {
namespace {

std::vector<std::string> names_in(std::string_view document, std::size_t piece_bytes) {
  std::vector<std::string> names;
  json_list_reader reader(40, [&](const api::json::object& each) { names.emplace_back(api::string_at(each, {"n"})); });
  for (std::size_t at = 0; at < document.size(); at += piece_bytes)
    reader.add(document.substr(at, piece_bytes));
  reader.finish();
  return names;
}

TEST(restic_json_list, gives_the_same_elements_for_any_pieces) {
  constexpr std::string_view document = R"({"old":["{"],"list":[{"n":"}\"{"},{"n":"\\","in":[{}]},)"
                                        R"({"n":"this element has more than forty bytes"},{"n":"last"}]})";
  for (std::size_t size = 1; size <= document.size(); ++size)
    EXPECT_EQ(names_in(document, size), (std::vector<std::string>{"}\"{", "\\", "last"})) << size;
  for (std::size_t size = 0; size < document.size(); ++size)
    EXPECT_THROW(names_in(document.substr(0, size), 7), damaged_repository) << size;
}

TEST(restic_json_list, survives_random_input) {
  std::mt19937 random(1);
  int accepted = 0;
  for (int round = 0; round < 2000; ++round) {
    std::string document = R"({"list":[{"n":"a"},{"n":"b"}]})";
    document[random() % document.size()] = "{}[]\"\\,:x"[random() % 9];
    try {
      EXPECT_LE(names_in(document, (random() % 8) + 1).size(), 2U) << document;
      ++accepted;
    } catch (const damaged_repository&) {
      continue;
    }
  }
  EXPECT_GT(accepted, 0);
}

} // namespace
} // namespace troupe::storage::restic
