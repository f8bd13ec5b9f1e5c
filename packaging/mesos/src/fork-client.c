// mesos-docker-executor and agent-inspect: lets the agent's fork server run the program of this name.
//
// This process stands for the forked one. It has the arguments, the environment and the exit status, and each ends with
// the other. services/agent/executor/fork_server.py is the other side. Without a server, it becomes the program itself.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#ifndef SOCKETS
#define SOCKETS "/run/utopia-forks"
#endif
#define PROGRAMS "agent-programs"
#define ANSWER_MILLISECONDS 20000

// A server hands on the limits, groups and mounts of its first client. So only children of one agent share it.
static bool isAgent(pid_t pid) {
  char path[32], name[32] = "";
  snprintf(path, sizeof(path), "/proc/%d/comm", pid);
  const int file = open(path, O_RDONLY | O_CLOEXEC);
  const bool found = file >= 0 && read(file, name, sizeof(name) - 1) > 0 && strcmp(name, "mesos-agent\n") == 0;
  close(file);
  return found;
}

// The server gets no variable and no file of this task. It leaves our tree of processes, which the agent may kill.
static void startServer(const char* programs, const struct sockaddr_un* address) {
  const int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  unlink(address->sun_path);
  if (bind(listener, address, sizeof(*address)) == 0 && listen(listener, SOMAXCONN) == 0) {
    const pid_t child = fork();
    if (child == 0) {
      const int nothing = open("/dev/null", O_WRONLY);
      if (setsid() > 0 && fork() == 0 && chdir("/") == 0 && dup2(listener, 0) == 0 && dup2(nothing, 1) == 1 &&
          dup2(nothing, 2) == 2) {
        closefrom(3);
        execle(programs, programs, "fork-server", NULL, (char*[]){NULL});
      }
      _exit(0);
    }
    if (child > 0) {
      waitpid(child, NULL, 0);
    }
  }
  close(listener);
}

static bool reach(int server, const char* programs, pid_t agent) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  snprintf(address.sun_path, sizeof(address.sun_path), SOCKETS "/%d", agent);
  mkdir(SOCKETS, 0700);
  const int folder = open(SOCKETS, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  struct stat found;
  bool connected = false;
  if (fstat(folder, &found) == 0 && found.st_uid == geteuid() && (found.st_mode & 077) == 0 &&
      flock(folder, LOCK_EX) == 0) {
    connected = connect(server, &address, sizeof(address)) == 0;
    if (!connected) {
      startServer(programs, &address);
      connected = connect(server, &address, sizeof(address)) == 0;
    }
  }
  close(folder);
  return connected;
}

// Sends our standard streams. Returns whether a process has taken over. Before its answer, it has done nothing.
static bool handOver(int server) {
  const int streams[] = {0, 1, 2};
  _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(streams))] = {0};
  char byte = 0;
  struct iovec data = {&byte, 1};
  struct msghdr message = {.msg_iov = &data, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof(control)};
  struct cmsghdr* head = CMSG_FIRSTHDR(&message);
  *head = (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof(streams)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
  memcpy(CMSG_DATA(head), streams, sizeof(streams));
  if (sendmsg(server, &message, MSG_NOSIGNAL) != 1) {
    return false;
  }
  if (poll(&(struct pollfd){.fd = server, .events = POLLIN}, 1, ANSWER_MILLISECONDS) != 1) {
    shutdown(server, SHUT_RD);  // a later answer fails, so the program never runs twice
  }
  return read(server, &byte, 1) == 1;
}

int main(int argc, char** argv) {
  char programs[PATH_MAX + sizeof(PROGRAMS)] = "";
  if (readlink("/proc/self/exe", programs, PATH_MAX) < 0) {
    perror("/proc/self/exe");
    return 1;
  }
  strcpy(strrchr(programs, '/') + 1, PROGRAMS);

  const pid_t parent = getppid();
  const int server = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (server > 2 && isAgent(parent)) {
    if (reach(server, programs, parent) && handOver(server)) {
      unsigned char status = 1;
      if (TEMP_FAILURE_RETRY(read(server, &status, 1)) != 1) {
        fprintf(stderr, "%s: its forked process was killed\n", argv[0]);
      }
      return status;
    }
    fprintf(stderr, "%s: no fork server answers in " SOCKETS "; going on without it\n", argv[0]);
  }

  char* words[argc + 2];
  words[0] = programs;
  memcpy(words + 1, argv, (argc + 1) * sizeof(char*));
  execv(programs, words);
  perror(programs);
  return 1;
}
