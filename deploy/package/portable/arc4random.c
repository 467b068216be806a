// arc4random (glibc 2.36) for the bundled libstdc++, whose std::random_device can call it. Every
// value comes from the kernel, so threads and forked processes never share a sequence.
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

uint32_t __wrap_arc4random(void) {
  for (;;) {
    uint32_t value;
    const ssize_t count = getrandom(&value, sizeof value, 0);
    if (count == (ssize_t)sizeof value) return value;
    if (count < 0 && errno != EINTR) {
      // arc4random cannot report an error, and must not return a predictable value.
      perror("lockmark: cannot get random numbers from the kernel");
      abort();
    }
  }
}
