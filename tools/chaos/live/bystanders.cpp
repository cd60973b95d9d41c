#include "tools/chaos/live/bystanders.hpp"

namespace troupe::tools::chaos::live {

namespace {

// The route is for a documentation network (RFC 5737), which no run uses.
constexpr const char* create_bystanders = R"sh(set -e
mkdir -p "$1/mount"
cd "$1"
mount -t tmpfs -o size=64k bystander mount
echo intact | tee file >mount/file
chmod 640 file
ip route replace blackhole 198.51.100.0/24
nft 'add table inet bystander; add chain inet bystander intact'
cd /
sleep 2147483647 </dev/null >/dev/null 2>&1 &
echo $! >/run/bystander.pid)sh";

constexpr const char* check_bystanders = R"sh(
harmed=
harm() { harmed="${harmed:+$harmed, }$1"; }
grep -qs '^State:.[RSD]' "/proc/$(cat /run/bystander.pid)/status" || harm process
[ "$(cat "$1/file"; stat -c '%a %u' "$1/file")" = "intact
640 0" ] || harm file
[ "$(cat "$1/mount/file")" = intact ] || harm mount
[ -n "$(ip route show type blackhole 198.51.100.0/24)" ] || harm route
nft list chain inet bystander intact >/dev/null || harm 'nftables table'
printf %s "$harmed")sh";

} // namespace

std::vector<std::string> create_bystanders_command(const std::string& directory) {
  return {"sh", "-c", create_bystanders, "sh", directory};
}

std::vector<std::string> check_bystanders_command(const std::string& directory) {
  return {"sh", "-c", check_bystanders, "sh", directory};
}

} // namespace troupe::tools::chaos::live
