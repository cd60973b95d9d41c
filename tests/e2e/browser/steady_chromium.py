#!/usr/bin/env python3
"""Runs Chromium without netlink sockets.

With one it hears of each address that the host gains or loses, as from the clusters of other tests, and then fails the
requests that are under way (ERR_NETWORK_CHANGED), even those on loopback. It has no switch for that.
"""

import ctypes
import errno
import os
import socket
import sys

# From seccomp.h.
ALLOW, FAIL_WITH, EQUALS = 0x7FFF0000, 0x00050000, 4


class Comparison(ctypes.Structure):
    _fields_ = (("argument", ctypes.c_uint), ("operator", ctypes.c_int), ("a", ctypes.c_uint64), ("b", ctypes.c_uint64))


def main() -> None:
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(seccomp.seccomp_init(ALLOW))
    call = seccomp.seccomp_syscall_resolve_name(b"socket")
    of_netlink = ctypes.byref(Comparison(0, EQUALS, socket.AF_NETLINK, 0))
    if seccomp.seccomp_rule_add_array(rules, FAIL_WITH | errno.EAFNOSUPPORT, call, 1, of_netlink) or seccomp.seccomp_load(rules):
        sys.exit("the kernel takes no seccomp filter")
    os.execvp("chromium", ["chromium", *sys.argv[1:]])


if __name__ == "__main__":
    main()
