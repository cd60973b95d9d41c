#include "policies/api/schema/embedded_tables.hpp"

// The assembler copies the files as they are: nothing to generate, and nothing for the compiler to parse.
// The labels are local, so they are declared hidden. On arm64, access through the GOT would lose their offsets.
#define TROUPE_EMBED_FILE(NAME, FILE)                                                                                  \
  asm(".pushsection .rodata\n"                                                                                         \
      "troupe_schema_" #NAME ":\n.incbin \"" TROUPE_SCHEMA_TABLES "/" FILE "\"\n"                                      \
      "troupe_schema_" #NAME "_end:\n.byte 0\n.popsection\n");                                                         \
  extern "C" [[gnu::visibility("hidden")]] const char troupe_schema_##NAME[];                                          \
  extern "C" [[gnu::visibility("hidden")]] const char troupe_schema_##NAME##_end[];
#define TROUPE_EMBED(NAME) TROUPE_EMBED_FILE(NAME, #NAME ".json")
#define TROUPE_EMBED_DESCRIPTIONS(NAME) TROUPE_EMBED_FILE(NAME##_descriptions, "descriptions/" #NAME ".txt")

#define TROUPE_EMBEDDED(NAME)                                                                                          \
  std::string_view(troupe_schema_##NAME, static_cast<std::size_t>(troupe_schema_##NAME##_end - troupe_schema_##NAME))

// clang-format off
#define TROUPE_TYPE_TABLES(X) \
  X(meta) X(core) X(admissionregistration) X(apiextensions) X(apiregistration) X(apps) X(authentication) \
  X(authorization) X(autoscaling) X(batch) X(certificates) X(coordination) X(discovery) X(events) X(flowcontrol) \
  X(metrics) X(networking) X(node) X(policy) X(rbac) X(resource) X(scheduling) X(storage) X(storagemigration)
// clang-format on
#define TROUPE_TABLE_ENTRY(NAME) {#NAME, TROUPE_EMBEDDED(NAME)},
#define TROUPE_DESCRIPTIONS_ENTRY(NAME) {#NAME, TROUPE_EMBEDDED(NAME##_descriptions)},

TROUPE_TYPE_TABLES(TROUPE_EMBED)
TROUPE_EMBED(off)
TROUPE_EMBED(resources)
TROUPE_TYPE_TABLES(TROUPE_EMBED_DESCRIPTIONS)
TROUPE_EMBED_DESCRIPTIONS(common)

namespace troupe::policies::schema {

std::span<const embedded_table> type_tables() noexcept {
  static const embedded_table all[] = {TROUPE_TYPE_TABLES(TROUPE_TABLE_ENTRY)};
  return all;
}

std::span<const embedded_table> description_tables() noexcept {
  static const embedded_table all[] = {
      TROUPE_TYPE_TABLES(TROUPE_DESCRIPTIONS_ENTRY){"", TROUPE_EMBEDDED(common_descriptions)}};
  return all;
}

std::string_view disabled_table() noexcept { return TROUPE_EMBEDDED(off); }
std::string_view resource_table() noexcept { return TROUPE_EMBEDDED(resources); }
std::string_view tables_checksum() noexcept { return TROUPE_EMBEDDED_SUM; }

} // namespace troupe::policies::schema
