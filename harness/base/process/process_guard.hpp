// The guard that child_process::guarded() puts between this process and a program.
//
//   lockmark ---- socket ---- guard ---- the program (and what it starts, in its group)
//
// The guard is a fork of this process that only waits. When this process ends in whatever way, the
// kernel closes its end of the socket and the guard kills the whole group; if the guard dies, the
// kernel kills the program (PR_SET_PDEATHSIG, which is tied to a thread and therefore not used
// between lockmark and the guard). Makes only system calls, because the process that was forked may
// have had other threads.
#pragma once

#include <sys/types.h>

namespace lockmark {

// Prepares the calling process to be a guard, before it starts the program.
void become_guard();

// Waits for the program and ends with its status. Each byte from `socket` is a signal for the
// program's group, and the end of the stream is SIGKILL. Closes all other descriptors but `held`.
[[noreturn]] void guard_program(pid_t program, int socket, int held);

}  // namespace lockmark
