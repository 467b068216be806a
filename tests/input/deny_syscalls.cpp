// deny_syscalls ENOSYS|EPERM PROGRAM [ARGUMENT...]
//
// Runs a program without the system calls of Linux 5.1 and later that lockmark uses, as on an older
// kernel (ENOSYS) or in a container with an older seccomp profile (EPERM).
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <string_view>
#include <vector>

int main(int argc, char** argv) {
  if (argc < 3) return 125;
  const unsigned error = std::string_view(argv[1]) == "EPERM" ? EPERM : ENOSYS;
  std::vector<sock_filter> filter;
  filter.push_back({BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)});
  for (const int call :
       {SYS_epoll_pwait2, SYS_close_range, SYS_pidfd_open, SYS_pidfd_send_signal}) {
    filter.push_back({BPF_JMP | BPF_JEQ | BPF_K, 0, 1, static_cast<unsigned>(call)});
    filter.push_back({BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | error});
  }
  filter.push_back({BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW});
  const sock_fprog program{static_cast<unsigned short>(filter.size()), filter.data()};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
      prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0) {
    execv(argv[2], argv + 2);
  }
  std::perror("deny_syscalls");
  return 125;
}
