#pragma once
#include "net/nftables/client.hpp"
#include "net/nftables/syntax.hpp"
#include "net/process/process.hpp"
#include <functional>
#include <gtest/gtest.h>
#include <regex>
#include <sched.h>
#include <thread>

/// Tests of nftables in network namespaces of their own, with the real `nft` as the peer.
namespace troupe::tests {

inline void in_scratch_network(const std::function<void()>& work) {
  std::thread([&] {
    if (::unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "needs root: creates a network namespace";
    work();
  }).join();
}

/// Runs a shell script that must succeed, and returns its output.
inline std::string script_output(const std::string& script, std::string_view input = {}) {
  const auto done =
      net::process::run({.argv = net::process::command_line::trusted({"sh", "-ec", script}), .input = input});
  EXPECT_TRUE(done.ok()) << script << "\n" << input << "\n" << done.err;
  return done.out;
}

inline std::string run_nft(std::string_view commands) { return script_output("nft -f -", commands); }

inline std::string listed_ruleset() {
  return std::regex_replace(run_nft("list ruleset\n"), std::regex(R"( expires \w+)"), "");
}

inline void expect_commit(const net::nftables::transaction& changes) {
  const auto done = commit(changes);
  EXPECT_TRUE(done) << done.error();
}

/// Our encoding must give the ruleset that `nft` makes of the same commands, and its listing must load again.
inline void expect_same_as_nft(const std::vector<net::nftables::transaction>& steps) {
  in_scratch_network([&] {
    for (const auto& each : steps)
      expect_commit(each);
    const auto ours = listed_ruleset();
    EXPECT_NE(ours, "");
    run_nft("flush ruleset\n");
    for (const auto& each : steps)
      run_nft(to_text(each));
    EXPECT_EQ(ours, listed_ruleset());
    run_nft("flush ruleset\n" + ours);
    EXPECT_EQ(ours, listed_ruleset());
  });
}

} // namespace troupe::tests
