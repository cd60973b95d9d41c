// Runs one target under libFuzzer: troupe_fuzzer TARGET CORPUS_DIRECTORY|INPUT_FILE [-max_total_time=SECONDS]
#include "tests/fuzz/targets.hpp"
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iostream>

namespace {
bool (*selected)(std::string_view) = nullptr;
}

extern "C" int LLVMFuzzerInitialize(int* count, char*** arguments) {
  const auto all = troupe::fuzz::targets();
  const auto found = *count < 3 ? all.end() : all.find((*arguments)[1]);
  if (found == all.end()) {
    std::cerr << "usage: troupe_fuzzer TARGET CORPUS_DIRECTORY|INPUT_FILE [OPTION...]\nThe targets are:\n";
    for (const auto& [name, target] : all)
      std::cerr << "  " << name << '\n';
    std::exit(2);
  }
  selected = found->second.parse;
  if (const std::filesystem::path corpus = (*arguments)[2]; !is_regular_file(corpus)) {
    create_directories(corpus);
    for (int number = 0; const auto& seed : found->second.seeds)
      std::ofstream(corpus / ("seed-" + std::to_string(++number))) << seed;
  }
  // libFuzzer would take the name for a path.
  (*arguments)[1] = (*arguments)[0];
  ++*arguments, --*count;
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  selected({reinterpret_cast<const char*>(data), size});
  return 0;
}
