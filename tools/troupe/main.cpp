#include "tools/troupe/subcommands.hpp"

int main(int argc, char** argv) { return troupe::tools::run_troupe(argc, argv); }
