#pragma once
#include "net/firewall/traffic.hpp"

/// What "nft -a list table" shows of filters that others make, without what does not matter to pods.
namespace troupe::net::firewall {

inline const cluster_traffic usual_traffic{
    {{"10.244.0.0/16", "10.96.0.0/16", 0x0af40102, 0xc0000201}}, "tr-x", "eth0", 6443};

/// Of ufw on Debian 12, enabled with SSH allowed.
inline constexpr const char* ufw_table = R"(table ip filter { # handle 1
	chain ufw-before-input { # handle 7
		iifname "lo" counter packets 0 bytes 0 accept # handle 54
		ct state related,established counter packets 0 bytes 0 accept # handle 56
		ct state invalid counter packets 0 bytes 0 jump ufw-logging-deny # handle 59
		ct state invalid counter packets 0 bytes 0 drop # handle 60
		meta l4proto icmp icmp type echo-request counter packets 0 bytes 0 accept # handle 64
		udp sport 67 udp dport 68 counter packets 0 bytes 0 accept # handle 69
		counter packets 0 bytes 0 jump ufw-not-local # handle 70
		ip daddr 224.0.0.251 udp dport 5353 counter packets 0 bytes 0 accept # handle 76
		ip daddr 239.255.255.250 udp dport 1900 counter packets 0 bytes 0 accept # handle 77
		counter packets 0 bytes 0 jump ufw-user-input # handle 102
	}
	chain ufw-before-forward { # handle 9
		ct state related,established counter packets 0 bytes 0 accept # handle 58
		meta l4proto icmp icmp type echo-request counter packets 0 bytes 0 accept # handle 68
		counter packets 0 bytes 0 jump ufw-user-forward # handle 104
	}
	chain ufw-after-input { # handle 10
		udp dport 137 counter packets 0 bytes 0 jump ufw-skip-to-policy-input # handle 78
		fib daddr type broadcast counter packets 0 bytes 0 jump ufw-skip-to-policy-input # handle 84
	}
	chain ufw-after-logging-input { # handle 13
		limit rate 3/minute burst 10 packets counter packets 0 bytes 0 log prefix "[UFW BLOCK] " # handle 108
	}
	chain ufw-reject-input { # handle 16
	}
	chain ufw-reject-forward { # handle 18
	}
	chain ufw-track-input { # handle 19
	}
	chain INPUT { # handle 22
		type filter hook input priority filter; policy drop;
		counter packets 0 bytes 0 jump ufw-before-input # handle 24
		counter packets 0 bytes 0 jump ufw-after-input # handle 25
		counter packets 0 bytes 0 jump ufw-after-logging-input # handle 26
		counter packets 0 bytes 0 jump ufw-reject-input # handle 27
		counter packets 0 bytes 0 jump ufw-track-input # handle 28
	}
	chain OUTPUT { # handle 29
		type filter hook output priority filter; policy accept;
	}
	chain FORWARD { # handle 36
		type filter hook forward priority filter; policy drop;
		counter packets 0 bytes 0 jump ufw-before-forward # handle 38
		counter packets 0 bytes 0 jump ufw-reject-forward # handle 41
	}
	chain ufw-logging-deny { # handle 45
		ct state invalid limit rate 3/minute burst 10 packets counter packets 0 bytes 0 return # handle 110
		limit rate 3/minute burst 10 packets counter packets 0 bytes 0 log prefix "[UFW BLOCK] " # handle 111
	}
	chain ufw-skip-to-policy-input { # handle 47
		counter packets 0 bytes 0 drop # handle 50
	}
	chain ufw-not-local { # handle 53
		fib daddr type local counter packets 0 bytes 0 return # handle 71
		fib daddr type multicast counter packets 0 bytes 0 return # handle 72
		fib daddr type broadcast counter packets 0 bytes 0 return # handle 73
		limit rate 3/minute burst 10 packets counter packets 0 bytes 0 jump ufw-logging-deny # handle 74
		counter packets 0 bytes 0 drop # handle 75
	}
	chain ufw-user-input { # handle 85
		tcp dport 22 counter packets 0 bytes 0 accept # handle 93
	}
	chain ufw-user-forward { # handle 87
	}
}
)";

/// Of firewalld on Debian 12 as it is after its installation.
inline constexpr const char* firewalld_table = R"(table inet firewalld { # handle 1
	chain filter_PREROUTING { # handle 21
		type filter hook prerouting priority filter + 10; policy accept;
		meta nfproto ipv6 fib saddr . mark . iif oif missing drop # handle 52
	}
	chain filter_INPUT { # handle 22
		type filter hook input priority filter + 10; policy accept;
		ct state { established, related } accept # handle 26
		ct status dnat accept # handle 27
		iifname "lo" accept # handle 28
		ct state invalid drop # handle 29
		jump filter_INPUT_ZONES # handle 33
		reject with icmpx admin-prohibited # handle 34
	}
	chain filter_FORWARD { # handle 23
		type filter hook forward priority filter + 10; policy accept;
		ct state { established, related } accept # handle 36
		ct status dnat accept # handle 37
		iifname "lo" accept # handle 38
		ct state invalid drop # handle 39
		jump filter_FORWARD_ZONES # handle 42
		reject with icmpx admin-prohibited # handle 44
	}
	chain filter_OUTPUT { # handle 24
		type filter hook output priority filter + 10; policy accept;
		ct state { established, related } accept # handle 46
		oifname "lo" accept # handle 47
		jump filter_OUTPUT_POLICIES_pre # handle 49
		jump filter_OUTPUT_POLICIES_post # handle 51
	}
	chain filter_INPUT_POLICIES_pre { # handle 30
	}
	chain filter_INPUT_ZONES { # handle 31
		goto filter_IN_public # handle 130
	}
	chain filter_INPUT_POLICIES_post { # handle 32
	}
	chain filter_FORWARD_POLICIES_pre { # handle 40
	}
	chain filter_FORWARD_ZONES { # handle 41
		goto filter_FWD_public # handle 132
	}
	chain filter_FORWARD_POLICIES_post { # handle 43
	}
	chain filter_OUTPUT_POLICIES_pre { # handle 48
	}
	chain filter_OUTPUT_POLICIES_post { # handle 50
	}
	chain filter_IN_public { # handle 59
		jump filter_INPUT_POLICIES_pre # handle 65
		jump filter_IN_public_allow # handle 69
		jump filter_INPUT_POLICIES_post # handle 71
		meta l4proto { icmp, ipv6-icmp } accept # handle 129
		reject with icmpx admin-prohibited # handle 72
	}
	chain filter_IN_public_allow { # handle 63
		tcp dport 22 accept # handle 73
		ip6 daddr fe80::/64 udp dport 546 accept # handle 74
	}
	chain filter_FWD_public { # handle 88
		jump filter_FORWARD_POLICIES_pre # handle 94
		jump filter_FORWARD_POLICIES_post # handle 100
		reject with icmpx admin-prohibited # handle 101
	}
}
)";

} // namespace troupe::net::firewall
