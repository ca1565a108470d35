// Loaded with LD_PRELOAD in front of a program, to give it the memory limit and the disk of a pod.
//
// BENCH_CGROUP: a folder of the memory controller. The process makes a cgroup in it, writes
// BENCH_LIMIT to the file BENCH_LIMIT_FILE there, and joins it before Node sizes its heap.
// BENCH_SYNCS: a folder. While it has a file named after the process's id, each sync takes as many
// milliseconds longer as that file says.
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { PATH_BYTES = 4096, STEP_MS = 10 };

static void put(const char *folder, const char *name, const char *text) {
  char path[2 * PATH_BYTES];
  snprintf(path, sizeof path, "%s/%s", folder, name);
  FILE *file = fopen(path, "w");
  if (file != NULL && fputs(text, file) >= 0 && fclose(file) == 0) return;
  perror(path);
  _exit(1);
}

__attribute__((constructor)) static void join_cgroup(void) {
  const char *parent = getenv("BENCH_CGROUP");
  if (parent == NULL) return;
  char own[PATH_BYTES];
  snprintf(own, sizeof own, "%s/%d", parent, getpid());
  mkdir(own, 0755);
  put(own, getenv("BENCH_LIMIT_FILE"), getenv("BENCH_LIMIT"));
  put(own, "cgroup.procs", "0");
  // Children share the limit of their pod.
  unsetenv("BENCH_CGROUP");
}

static int added_ms(void) {
  char path[PATH_BYTES];
  snprintf(path, sizeof path, "%s/%d", getenv("BENCH_SYNCS"), getpid());
  FILE *file = fopen(path, "r");
  if (file == NULL) return 0;
  int ms;
  if (fscanf(file, "%d", &ms) != 1) ms = 0;
  fclose(file);
  return ms;
}

static int sync_slowly(long call, int fd) {
  for (int ms = 0; ms < added_ms(); ms += STEP_MS) usleep(STEP_MS * 1000);
  return syscall(call, fd);
}

int fsync(int fd) { return sync_slowly(SYS_fsync, fd); }

int fdatasync(int fd) { return sync_slowly(SYS_fdatasync, fd); }
