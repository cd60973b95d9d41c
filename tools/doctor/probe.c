/* The test pod of `troupe doctor`. It uses no C library, so it fits into a ConfigMap and runs in any image.

   probe             Echoes UDP packets.
   probe ADDRESS...  Sends small and full-size packets to each echo pod. Prints one line for each address, with the size
                     of the largest IP packet that returned and the MTU of the path. */
#include "net/process/system_call.h"
#include <errno.h>
#include <netinet/in.h>
#include <sys/syscall.h>
#include <time.h>

#if defined(__x86_64__)
__asm__(".text\n.globl _start\n_start: mov %rsp, %rdi; call run");
#else
__asm__(".text\n.globl _start\n_start: mov x0, sp; bl run");
#endif
#define CALL_PADDED(name, a, b, c, d, e, f, ...) \
  system_call(SYS_##name, (long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f))
#define CALL(...) CALL_PADDED(__VA_ARGS__, 0, 0, 0, 0, 0, 0)

enum { port = 7007, attempts = 50, interval_ns = 100 * 1000 * 1000 };
static char packet[65535];

struct peer {
  long socket;
  int is_ipv6, returned, mtu;
};

union address {
  struct sockaddr_in v4;
  struct sockaddr_in6 v6;
};

static void parse_ipv4(const char* text, unsigned char* bytes) {
  for (int i = 0; *text && i < 4; ++text)
    if (*text == '.')
      ++i;
    else
      bytes[i] = bytes[i] * 10 + (*text - '0');
}

static int colons_in(const char* text) {
  int count = 0;
  for (; *text; ++text) count += *text == ':';
  return count;
}

/* Expects the canonical form. After "::", the remaining colons determine the group. */
static void parse_ipv6(const char* text, unsigned short* groups) {
  for (int i = 0; *text && i >= 0 && i < 8; ++text)
    if (*text != ':')
      groups[i] = htons(ntohs(groups[i]) * 16 + (*text <= '9' ? *text - '0' : *text - 'a' + 10));
    else if (text[1] == ':')
      i = 7 - colons_in(++text + 1);
    else
      ++i;
}

static void parse_address(const char* text, union address* out) {
  *out = (union address){.v6 = {.sin6_family = colons_in(text) > 0 ? AF_INET6 : AF_INET, .sin6_port = htons(port)}};
  if (out->v6.sin6_family == AF_INET6)
    parse_ipv6(text, (unsigned short*)&out->v6.sin6_addr);
  else
    parse_ipv4(text, (unsigned char*)&out->v4.sin_addr);
}

/* An IPv6 socket also receives IPv4 packets, but the kernel may lack IPv6. */
static int echo(void) {
  union address address;
  socklen_t size = sizeof address;
  long socket = CALL(socket, AF_INET6, SOCK_DGRAM);
  parse_address(socket >= 0 ? "::" : "0.0.0.0", &address);
  if (socket < 0) socket = CALL(socket, AF_INET, SOCK_DGRAM);
  if (CALL(bind, socket, &address, size) != 0) return 1;
  for (;;) {
    const long received = CALL(recvfrom, socket, packet, sizeof packet, 0, &address, &size);
    if (received >= 0) CALL(sendto, socket, packet, received, 0, &address, size);
  }
}

/* Returns 1 when a full-size packet has returned. The MTU is read each time, because path MTU discovery can lower it. */
static int exchange(struct peer* peer) {
  socklen_t size = sizeof peer->mtu;
  const int header_bytes = peer->is_ipv6 ? 48 : 28, level = peer->is_ipv6 ? IPPROTO_IPV6 : IPPROTO_IP;
  if (CALL(getsockopt, peer->socket, level, peer->is_ipv6 ? IPV6_MTU : IP_MTU, &peer->mtu, &size) != 0) return 0;
  /* Other errors stem from ICMP messages, and each is reported once. */
  for (long received; (received = CALL(read, peer->socket, packet, sizeof packet)) != -EAGAIN;)
    if (received > 0 && received + header_bytes > peer->returned) peer->returned = received + header_bytes;
  if (peer->returned >= peer->mtu) return 1;
  CALL(write, peer->socket, packet, 1);
  CALL(write, peer->socket, packet, peer->mtu - header_bytes);
  return 0;
}

static void print(int number, char separator) {
  char text[16];
  char* first = text + sizeof text;
  *--first = separator;
  do *--first = '0' + number % 10;
  while (number /= 10);
  CALL(write, 1, first, text + sizeof text - first);
}

static int send_to_all(long count, char** addresses) {
  struct peer peers[count];
  for (long i = 0; i < count; ++i) {
    union address address;
    parse_address(addresses[i], &address);
    const int is_ipv6 = address.v6.sin6_family == AF_INET6, never_fragment = IP_PMTUDISC_DO;
    peers[i] = (struct peer){CALL(socket, address.v6.sin6_family, SOCK_DGRAM | SOCK_NONBLOCK), is_ipv6, 0, 0};
    if (CALL(setsockopt, peers[i].socket, is_ipv6 ? IPPROTO_IPV6 : IPPROTO_IP,
             is_ipv6 ? IPV6_MTU_DISCOVER : IP_MTU_DISCOVER, &never_fragment, sizeof(int)) != 0)
      return 1;
    CALL(connect, peers[i].socket, &address, sizeof address);
  }
  for (long attempt = 0, done = 0; attempt < attempts && done < count; ++attempt) {
    done = 0;
    for (long i = 0; i < count; ++i) done += exchange(&peers[i]);
    const struct timespec interval = {0, interval_ns};
    CALL(nanosleep, &interval);
  }
  for (long i = 0; i < count; ++i) {
    print(peers[i].returned, ' ');
    print(peers[i].mtu, '\n');
  }
  return 0;
}

/* At the start of a process, the stack has the number of arguments and then the arguments. */
void run(long* stack) { CALL(exit_group, stack[0] > 1 ? send_to_all(stack[0] - 1, (char**)stack + 2) : echo()); }
