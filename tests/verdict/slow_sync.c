// A disk whose syncs take 30 ms while the file SLOW_SYNC_FLAG exists, and otherwise no time.
#include <unistd.h>

#ifndef SLOW_SYNC_FLAG
#define SLOW_SYNC_FLAG "slow"
#endif

int fsync(int fd) {
  return fd >= 0 && access(SLOW_SYNC_FLAG, F_OK) == 0 ? usleep(30000) : 0;
}
int fdatasync(int fd) {
  return fsync(fd);
}
