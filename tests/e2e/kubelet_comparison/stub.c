// The process of every compared container. It ignores its arguments and logs the probes, hooks and signals that it
// receives.
//
// STUB_PORTS lists the ports on which it serves HTTP. The path /status/N responds with that status.
// SIGUSR1 makes it write STUB_MESSAGE to the termination log and exit with STUB_EXIT.
// Run as /bin/report, it is an exec probe or hook: it sends its arguments to the container's log, and fails if the
// first is "fail".
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { max_sockets = 32, max_text = 8192 };
static volatile sig_atomic_t received;

static void remember(int number) { received = number; }

static const char* variable(const char* name) { return getenv(name) ? getenv(name) : ""; }

// An abstract socket needs no writable directory.
static struct sockaddr_un report_address(void) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  strncpy(address.sun_path + 1, variable("DIFFERENTIAL_POD"), sizeof address.sun_path - 2);
  return address;
}

static int report(char** arguments) {
  struct sockaddr_un address = report_address();
  int fd = socket(AF_UNIX, SOCK_STREAM, 0);
  // A postStart hook can run before the main process listens.
  while (connect(fd, (struct sockaddr*)&address, sizeof address) != 0)
    usleep(10000);
  dprintf(fd, "exec as %u:%u in %s:", getuid(), getgid(), getcwd(NULL, 0));
  for (char** argument = arguments; *argument; ++argument)
    dprintf(fd, " [%.2000s]", *argument);
  shutdown(fd, SHUT_WR);
  char reply;
  recv(fd, &reply, 1, 0);
  puts("output of the command");
  return *arguments && strcmp(*arguments, "fail") == 0;
}

static struct pollfd listen_on(void* address, socklen_t size) {
  int fd = socket(((struct sockaddr*)address)->sa_family, SOCK_STREAM, 0), on = 1;
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (bind(fd, address, size) == 0 && listen(fd, max_sockets) == 0) return (struct pollfd){.fd = fd, .events = POLLIN};
  puts("cannot listen");
  return (struct pollfd){.fd = -1};
}

static void serve(int listener) {
  char text[max_text] = "";
  int fd = accept(listener, NULL, NULL), status = 200;
  ssize_t size = 0, count = 0;
  while (!strstr(text, "\r\n\r\n") && (count = read(fd, text + size, sizeof text - 1 - size)) > 0)
    size += count;
  sscanf(text, "GET /status/%d", &status);
  for (char* at = text; (at = strpbrk(at, "\r\n"));)
    *at = '\t';
  puts(size ? text : count < 0 ? "connection reset" : "connection");
  dprintf(fd, "HTTP/1.1 %d Status\r\nLocation: /moved\r\nConnection: close\r\nContent-Length: 4\r\n\r\nbody", status);
  close(fd);
}

int main(int count, char** arguments) {
  if (count > 0 && strcmp(arguments[0], "/bin/report") == 0) return report(arguments + 1);
  setlinebuf(stdout);
  signal(SIGPIPE, SIG_IGN);
  signal(SIGTERM, remember);
  signal(SIGUSR1, remember);
  struct sockaddr_un local = report_address();
  struct pollfd sockets[max_sockets] = {listen_on(&local, sizeof local)};
  int used = 1;
  for (char* port = strtok(strdup(variable("STUB_PORTS")), " "); port && used < max_sockets; port = strtok(NULL, " ")) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(port))};
    sockets[used++] = listen_on(&address, sizeof address);
  }
  puts("started");
  while (!received) {
    if (poll(sockets, used, 1000) <= 0) continue;
    for (int i = 0; i < used; ++i)
      if (sockets[i].revents) serve(sockets[i].fd);
  }
  printf("signal %d\n", received);
  FILE* log = fopen("/dev/termination-log", "w");
  if (log) fputs(variable("STUB_MESSAGE"), log);
  return atoi(variable("STUB_EXIT"));
}
